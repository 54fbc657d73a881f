// bee-queue: results, progress and retries, reported by a worker on another node.
import assert from "node:assert/strict";
import { once } from "node:events";

import Queue from "bee-queue";

import { each, range } from "./promises.js";

export async function scenario(first, second) {
  const [queue, worker] = [first, second].map((url) => new Queue("main", { redis: { url } }));
  await Promise.all([queue.ready(), worker.ready()]);
  let failures = 2;
  worker.process(async (job) => {
    if (job.data.flaky && failures-- > 0) throw new Error("not yet");
    job.reportProgress(50);
    return job.data.n ** 2;
  });
  const results = new Map();
  let reports = 0;
  queue.on("job progress", () => ++reports).on("job succeeded", (id, result) => results.set(id, result));

  const jobs = await each(20, (n) => queue.createJob({ n }).save());
  jobs.push(await queue.createJob({ n: 20, flaky: true }).retries(2).save());
  while (results.size < jobs.length) await once(queue, "job succeeded");

  assert.deepEqual(jobs.map((job) => results.get(job.id)), range(21).map((n) => n * n));
  assert.equal(reports, 21);
  const { waiting, active, succeeded, failed } = await queue.checkHealth();
  assert.deepEqual([waiting, active, succeeded, failed], [0, 0, 21, 0]);
}
