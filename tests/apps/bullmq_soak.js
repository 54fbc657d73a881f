// A BullMQ producer and worker for tests/soak/job_queue.py.
import { readFileSync, writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

import { Queue, Worker } from "bullmq";

const print = (line) => void writeSync(1, `${line}\n`);

/** Enqueues numbered jobs from `first` on, and runs the jobs of all producers. */
export async function run(port, caFile, password, first, keepSeconds) {
  // Each new connection reads the file, because the CA is replaced while the application runs.
  const tls = { get ca() { return readFileSync(caFile); } };
  const connection = { host: "127.0.0.1", port: Number(port), username: "jobs", password, tls, retryStrategy: () => 500 };
  // Otherwise a worker marks its job as failed after 20 attempts to reconnect.
  connection.maxRetriesPerRequest = null;
  // Successive faults can stall the same job.
  const options = { connection, concurrency: 4, maxStalledCount: 100, removeOnComplete: { age: Number(keepSeconds) } };
  new Worker("soak", async (job) => print(`ran ${job.data.n}`), options)
    .on("completed", (job) => print(`completed ${job.data.n}`))
    .on("failed", (job, error) => print(`failed ${job?.data.n} ${error}`))
    .on("error", print);
  const queue = new Queue("soak", { connection }).on("error", print);
  for (let n = Number(first); ; ++n) {
    print(`started ${n} ${Date.now() / 1000}`);
    // The ID makes a retry safe. A worker counts an error reply to a job's completion as a failed attempt.
    const add = () => queue.add("job", { n }, { jobId: `job${n}`, attempts: 100, delay: n % 5 ? 0 : 1000 });
    while (!(await add().catch(print))) await sleep(400);
    print(`enqueued ${n} ${(Date.now() + 1) / 1000}`);
    await sleep(400);
  }
}
