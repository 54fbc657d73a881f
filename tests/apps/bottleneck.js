// Bottleneck: limiters on three nodes share a concurrency limit, a reservoir and messages.
import assert from "node:assert/strict";

import Bottleneck from "bottleneck";

import { peakConcurrency, until } from "./promises.js";

export async function scenario(...urls) {
  const limiters = [];
  for (const clientOptions of urls) {
    const limiter = new Bottleneck({ id: "api", maxConcurrent: 2, reservoir: 100, datastore: "ioredis", clientOptions });
    limiter.on("error", assert.fail);
    await limiter.ready();
    limiters.push(limiter);
  }
  assert.ok((await peakConcurrency(30, (i, task) => limiters[i % limiters.length].schedule(task))) <= 2);
  assert.equal(await limiters[0].currentReservoir(), 70);
  await until(async () => (await limiters[1].done()) === 30);

  const message = new Promise((resolve) => limiters[2].on("message", resolve));
  await limiters[0].publish("hello");
  assert.equal(await message, "hello");
}
