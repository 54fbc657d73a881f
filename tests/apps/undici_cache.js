// undici-cache-redis: every store drops its local copy of a page that another store deletes.
import { once } from "node:events";
import { createServer } from "node:http";

import { Agent, interceptors } from "undici";
import { RedisCacheStore } from "undici-cache-redis";

import { repeat } from "./rounds.js";

/** Opens two connections. With three nodes in turn, one of three stores avoids any given node. */
async function openCache(port) {
  const cache = { hasReconnected: false };
  // The default delays. The library does not enable tracking again, so the store must be replaced.
  const retryStrategy = (attempt) => {
    cache.hasReconnected = true;
    return Math.min(attempt * 50, 2000);
  };
  cache.store = new RedisCacheStore({ clientOpts: { host: "127.0.0.1", port: Number(port), retryStrategy } });
  cache.agent = new Agent().compose(interceptors.cache({ store: cache.store }));
  await cache.store.get({ origin: "none", method: "GET", path: "/" });
  return cache;
}

export async function rounds(_mode, port) {
  let version = 0;
  let requests = 0;
  const http = createServer((_, response) => {
    ++requests;
    response.setHeader("cache-control", "public, max-age=3600").end(`${version}`);
  }).listen(0, "127.0.0.1");
  await once(http, "listening");
  const page = { origin: `http://127.0.0.1:${http.address().port}`, method: "GET", path: "/page" };

  async function hasCurrentPage({ agent }) {
    const before = requests;
    const text = await (await agent.request(page)).body.text();
    return text === `${version}` && requests === before;
  }

  const caches = [await openCache(port), await openCache(port), await openCache(port)];
  await repeat(async (n, until) => {
    for (const [i, cache] of caches.entries())
      if (cache.hasReconnected) {
        cache.store.close();
        caches[i] = await openCache(port);
      }
    version = n;
    await caches[n % caches.length].store.deleteKeys([page]);
    for (const cache of caches) await until(() => hasCurrentPage(cache));
  });
}
