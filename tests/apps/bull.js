// Bull: results, delayed jobs, retries and events from a worker on another node.
import assert from "node:assert/strict";

import Queue from "bull";

import { each, range, until } from "./promises.js";

export async function scenario(first, second, third) {
  const [queue, worker, observer] = [first, second, third].map((url) => new Queue("main", url));
  const completed = new Set();
  observer.on("global:completed", (id) => completed.add(id));
  await new Promise((resolve) => observer.once("registered:global:completed", resolve));
  worker.process(async (job) => {
    if (job.attemptsMade < (job.data.failures ?? 0)) throw new Error("not yet");
    return { square: job.data.n ** 2, time: Date.now() };
  });
  const result = async (data, options) => (await queue.add(data, options)).finished();

  const squares = await each(8, async (n) => (await result({ n })).square);
  assert.deepEqual(squares, range(8).map((n) => n * n));

  const start = Date.now();
  assert.ok((await result({ n: 1 }, { delay: 500 })).time >= start + 500);
  assert.equal((await result({ n: 3, failures: 2 }, { attempts: 3, backoff: 50, priority: 1 })).square, 9);
  await assert.rejects(result({ failures: 1 }), /not yet/);

  await until(() => completed.size === 10);
  const counts = { waiting: 0, active: 0, completed: 10, failed: 1, delayed: 0, paused: 0 };
  assert.deepEqual(await observer.getJobCounts(), counts);
  assert.equal((await queue.clean(0, "completed")).length, 10);
}
