// BullMQ: results, priorities, delayed jobs, retries and flows.
import assert from "node:assert/strict";
import { writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

import { FlowProducer, Queue, QueueEvents, Worker } from "bullmq";

import { each, range } from "./promises.js";
import { writeNumbers } from "./writer.js";

const at = (url) => ({ connection: { url } });

const processors = {
  square: (job) => job.data.n ** 2,
  now: () => Date.now(),
  flaky: (job) => {
    if (job.attemptsMade < 2) throw new Error("not yet");
    return job.attemptsMade;
  },
  sum: async (job) => Object.values(await job.getChildrenValues()).reduce((a, b) => a + b),
};

async function priorities(first, second) {
  const queue = new Queue("priorities", at(first));
  for (const priority of [3, 1, 2]) await queue.add("job", {}, { priority });
  const worker = new Worker("priorities", null, at(second));
  for (const priority of [1, 2, 3]) assert.equal((await worker.getNextJob("token")).opts.priority, priority);
}

export async function scenario(first, second, third) {
  const queue = new Queue("main", at(first));
  const events = new QueueEvents("main", at(third));
  await events.waitUntilReady();
  const run = (job) => processors[job.name](job);
  new Worker("main", run, at(second));
  new Worker("main", run, at(third));
  new Worker("parts", run, at(first));
  const result = async (...job) => (await queue.add(...job)).waitUntilFinished(events);

  assert.deepEqual(await each(20, (n) => result("square", { n })), range(20).map((n) => n * n));

  const start = Date.now();
  assert.ok((await result("now", {}, { delay: 500 })) >= start + 500);

  assert.equal(await result("flaky", {}, { attempts: 3, backoff: { type: "exponential", delay: 50 } }), 2);
  await assert.rejects(result("flaky", {}, { attempts: 2 }), /not yet/);

  const children = [1, 2, 3].map((n) => ({ name: "square", queueName: "parts", data: { n } }));
  const flow = await new FlowProducer(at(second)).add({ name: "sum", queueName: "main", children });
  assert.equal(await flow.job.waitUntilFinished(events), 14);

  assert.deepEqual(await queue.getJobCounts("completed", "failed", "active"), { completed: 23, failed: 1, active: 0 });
  assert.equal((await queue.clean(0, 100, "failed")).length, 1);
  await queue.obliterate();
  assert.equal(await queue.getCompletedCount(), 0);
  await priorities(first, second);
}

export async function work(url, concurrency = 1) {
  const run = async (job) => {
    if (job.data.seconds) await sleep(1000 * job.data.seconds);
    writeSync(1, `ran ${job.data.n}\n`);
  };
  await new Worker("numbered", run, { ...at(url), concurrency: Number(concurrency), autorun: false })
    .on("error", (error) => console.error(`${error}`))
    .run();
}

export async function enqueue(url, first, end, seconds = 0) {
  const queue = new Queue("numbered", at(url)).on("error", (error) => console.error(`${error}`));
  for (let n = Number(first); n < Number(end); ) {
    try {
      await queue.add("job", { n, seconds: Number(seconds) });
      writeSync(1, `acknowledged ${n++}\n`);
    } catch (error) {
      console.error(`${error}`);
      await sleep(100);
    }
  }
}

function through(mode, ports) {
  const nodes = ports.map((port) => ({ host: "127.0.0.1", port: Number(port) }));
  return { connection: mode === "sentinel" ? { name: "mymaster", sentinels: nodes } : nodes[0] };
}

export async function write(name, mode, ...ports) {
  const queue = new Queue(name, through(mode, ports)).on("error", (error) => console.error(`event: ${error}`));
  await writeNumbers((n) => queue.add("job", { n }));
}

export async function consume(name, mode, ...ports) {
  const run = async (job) => void writeSync(1, `ran ${job.data.n}\n`);
  await new Worker(name, run, { ...through(mode, ports), autorun: false })
    .on("error", (error) => console.error(`event: ${error}`))
    .run();
}
