// Redlock: mutual exclusion between clients of several nodes.
import assert from "node:assert/strict";

import { Redis } from "ioredis";
import redlock from "redlock";

import { each } from "./promises.js";

const Redlock = redlock.default ?? redlock;

/** A number that is read, and written a moment later: only a lock keeps it right. */
export async function locks(stores, resources, step = () => {}) {
  const options = { retryCount: -1, retryDelay: 10, retryJitter: 10 };
  await each(4, async (i) => {
    const client = stores[i % stores.length];
    const lock = new Redlock([client], options);
    for (let n = 0; n < 25; ++n) {
      await lock.using(resources, 30_000, async () => {
        const number = Number(await client.get("number"));
        await client.set("number", number + 1);
      });
      step();
    }
  });
  assert.equal(await stores[0].get("number"), "100");
}

export async function scenario(...urls) {
  await locks(urls.map((url) => new Redis(url)), ["account:1", "account:2"]);
}
