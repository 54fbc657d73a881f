// redis-semaphore: a mutex and a semaphore shared by clients of several nodes.
import assert from "node:assert/strict";

import { Redis } from "ioredis";
import { Mutex, Semaphore } from "redis-semaphore";

import { each, peakConcurrency } from "./promises.js";

async function holding(lock, task) {
  await lock.acquire();
  await task();
  await lock.release();
}

export async function scenario(...urls) {
  const clients = urls.map((url) => new Redis(url));
  const client = (i) => clients[i % clients.length];
  assert.equal(await peakConcurrency(9, (i, task) => holding(new Mutex(client(i), "mutex"), task)), 1);
  assert.ok((await peakConcurrency(18, (i, task) => holding(new Semaphore(client(i), "pool", 3), task))) <= 3);

  const acquired = await each(9, (i) => new Semaphore(client(i), "seats", 3, { acquireAttemptsLimit: 1 }).tryAcquire());
  assert.equal(acquired.filter(Boolean).length, 3);
}
