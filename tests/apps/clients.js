// The clients ioredis and redis, in standalone and in cluster mode.
import assert from "node:assert/strict";

import { Cluster, Redis } from "ioredis";
import { createClient, createCluster } from "redis";

import { each } from "./promises.js";

async function useIoredis(client, name) {
  assert.equal(await client.set(`${name}-a`, "1", "EX", 100), "OK");
  assert.equal(await client.incr(`${name}-a`), 2);
  assert.equal(await client.set(`${name}-a`, "x", "NX"), null);
  const values = await each(200, async (i) => {
    await client.set(`${name}-${i}`, i);
    return client.get(`${name}-${i}`);
  });
  assert.deepEqual(values, Array.from({ length: 200 }, (_, i) => `${i}`));
  const [[, set], [, counted]] = await client.multi().set(`${name}-t`, 5).incr(`${name}-t`).exec();
  assert.deepEqual([set, counted], ["OK", 6]);
  await client.quit();
}

async function useRedis(client, name) {
  client.on("error", (error) => console.error(`${name}: ${error}`));
  await client.connect();
  assert.equal(await client.set(`${name}-a`, "1", { EX: 100 }), "OK");
  assert.equal(await client.incr(`${name}-a`), 2);
  assert.equal(await client.get(`${name}-none`), null);
  await each(200, (i) => client.set(`${name}-${i}`, `${i}`));
  assert.equal(await client.get(`${name}-150`), "150");
  assert.deepEqual(await client.multi().set(`${name}-t`, "5").incr(`${name}-t`).exec(), ["OK", 6]);
  await client.close();
}

export async function scenario(url) {
  await useIoredis(new Redis(url), "ioredis");
  await useIoredis(new Cluster([url]), "ioredis-cluster");
  await useRedis(createClient({ url }), "redis");
  await useRedis(createClient({ url, RESP: 3 }), "redis-resp3");
  await useRedis(createCluster({ rootNodes: [{ url }] }), "redis-cluster");
}
