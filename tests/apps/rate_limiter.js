// rate-limiter-flexible: one limit, counted through several nodes.
import assert from "node:assert/strict";

import { Redis } from "ioredis";
import { RateLimiterRedis } from "rate-limiter-flexible";

import { each } from "./promises.js";

/** 50 of 200 requests may pass, whichever node counts them. */
export async function limits(stores, step = () => {}) {
  const limiters = stores.map(
    (storeClient) => new RateLimiterRedis({ storeClient, points: 50, duration: 600, keyPrefix: "limit" }),
  );
  let passed = 0;
  await each(10, async (i) => {
    for (let n = 0; n < 20; ++n) {
      await limiters[i % limiters.length].consume("user").then(
        () => ++passed,
        (refused) => assert.ok(refused.msBeforeNext > 0, refused),
      );
      step();
    }
  });
  assert.equal(passed, 50);
}

export async function scenario(...urls) {
  await limits(urls.map((url) => new Redis(url)));
}
