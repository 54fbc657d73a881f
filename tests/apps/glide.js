// Valkey GLIDE: counts, scans, messages, scripts, functions and expiring fields.
import assert from "node:assert/strict";

import { ClusterScanCursor, GlideClient, GlideClusterClient, Script, TimeoutError, TimeUnit } from "@valkey/valkey-glide";

import { each, range } from "./promises.js";
import { repeat } from "./rounds.js";

const KEYS = range(30).map((i) => `key${i}`);
const LIBRARY = `#!lua name=counters
redis.register_function('add', function(keys, args) return redis.call('INCRBY', keys[1], args[1]) end)
redis.register_function{function_name = 'read', flags = {'no-writes'},
  callback = function(keys) return redis.call('GET', keys[1]) end}`;

/** A busy machine can exceed GLIDE's default timeout of 250 ms. */
async function retryTimeouts(action) {
  for (;;) {
    try {
      return await action();
    } catch (error) {
      if (!(error instanceof TimeoutError)) throw error;
    }
  }
}

async function scan(client) {
  const isCluster = client instanceof GlideClusterClient;
  const found = [];
  let cursor = isCluster ? new ClusterScanCursor() : "0";
  do {
    const [next, keys] = await client.scan(cursor);
    found.push(...keys);
    cursor = next;
  } while (isCluster ? !cursor.isFinished() : cursor !== "0");
  return found;
}

export async function rounds(mode, ...ports) {
  const isCluster = mode === "cluster";
  const addresses = ports.map((port) => ({ host: "127.0.0.1", port: Number(port) }));
  const kind = isCluster ? GlideClusterClient : GlideClient;
  const [client, ...listeners] = await each(3, () => kind.createClient({ addresses }));
  for (const listener of listeners) {
    await retryTimeouts(() => listener.subscribe(["news"], 0));
    if (isCluster) await retryTimeouts(() => listener.ssubscribe(["orders"], 0));
  }
  // Loaded once, so that it must survive the failure.
  assert.equal(await retryTimeouts(() => client.functionLoad(LIBRARY, { replace: true })), "counters");
  const script = new Script("return redis.call('GET', KEYS[1])");

  async function checkKeys(n) {
    await client.mset(Object.fromEntries(KEYS.map((key) => [key, `${n}`])));
    assert.deepEqual(await client.mget(KEYS), KEYS.map(() => `${n}`));
    const expiry = { type: TimeUnit.Seconds, count: 1000 };
    assert.equal(await client.hsetex("session", { token: "x" }, { expiry }), 1);
    assert.ok((await client.httl("session", ["token"]))[0] > 0);
    assert.equal(await client.dbsize(), KEYS.length + 1);
    assert.deepEqual((await scan(client)).sort(), [...KEYS, "session"].sort());
  }

  async function checkFunctions(n) {
    for (const key of KEYS.slice(0, 6)) {
      assert.equal(await client.fcall("add", [key], ["2"]), n + 2);
      assert.equal(await listeners[0].fcallReadonly("read", [key], []), `${n + 2}`);
      assert.equal(await client.invokeScript(script, { keys: [key] }), `${n + 2}`);
    }
    await client.functionLoad(LIBRARY.replace(/counters|add|read/g, "spare_$&"), { replace: true });
    assert.equal(await client.functionDelete("spare_counters"), "OK");
    assert.deepEqual((await client.functionList()).map((x) => x.library_name), ["counters"]);
  }

  async function checkMessages(n, until, channel, isSharded) {
    const count = () => (isSharded ? client.pubsubShardNumSub([channel]) : client.pubsubNumSub([channel]));
    await until(async () => (await count())[0].numSub === listeners.length);
    const receivers = await (isSharded ? client.publish(`${n}`, channel, true) : client.publish(`${n}`, channel));
    // As in Redis, PUBLISH in a cluster counts only the subscribers of one node.
    if (isSharded || !isCluster) assert.equal(receivers, listeners.length);
    for (const listener of listeners)
      await until(() => {
        const next = listener.tryGetPubSubMessage();
        return next?.channel === channel && next.message === `${n}`;
      });
  }

  await repeat(async (n, until) => {
    await checkKeys(n);
    await checkFunctions(n);
    await checkMessages(n, until, "news", false);
    if (isCluster) await checkMessages(n, until, "orders", true);
  });
}
