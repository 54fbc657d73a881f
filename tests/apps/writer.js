// ioredis and node-redis append numbers to a list. See tests/harness/apps.py.
import { writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

import { Cluster, Redis } from "ioredis";
import { createClient, createCluster, createSentinel, ErrorReply } from "redis";

const at = (ports) => ports.map((port) => ({ host: "127.0.0.1", port: Number(port) }));
const log = (error) => console.error(`event: ${error}`);

export async function writeNumbers(push) {
  for (let n = 0; ; ++n) {
    try {
      await push(`${n}`);
      writeSync(1, `acknowledged ${n}\n`);
    } catch (error) {
      const replied = error.name === "ReplyError" || error instanceof ErrorReply;
      writeSync(1, `${replied ? "error reply" : "no reply"}: ${error}\n`);
    }
    await sleep(50);
  }
}

export async function ioredis(key, mode, ...ports) {
  const nodes = at(ports);
  const client = {
    proxy: () => new Redis(nodes[0]),
    sentinel: () => new Redis({ name: "mymaster", sentinels: nodes }),
    cluster: () => new Cluster(nodes),
    "sentinel+timeouts": () =>
      new Redis({ name: "mymaster", sentinels: nodes, socketTimeout: 1000, sentinelCommandTimeout: 1000 }),
    "cluster+timeouts": () => new Cluster(nodes, { redisOptions: { socketTimeout: 1000 } }),
  }[mode]();
  client.on("error", log);
  await writeNumbers((value) => client.rpush(key, value));
}

export async function nodeRedis(key, mode, ...ports) {
  const nodes = at(ports);
  const rootNodes = nodes.map((socket) => ({ socket }));
  const timeouts = { pingInterval: 500, socket: { socketTimeout: 1000, reconnectStrategy: 100 } };
  const client = {
    proxy: () => createClient({ socket: nodes[0] }),
    sentinel: () => createSentinel({ name: "mymaster", sentinelRootNodes: nodes }),
    cluster: () => createCluster({ rootNodes }),
    "sentinel+timeouts": () =>
      createSentinel({
        name: "mymaster",
        sentinelRootNodes: nodes,
        nodeClientOptions: timeouts,
        sentinelClientOptions: timeouts,
      }),
    "cluster+timeouts": () =>
      createCluster({ rootNodes, defaults: timeouts, topologyRefreshOnReconnectionAttemptStrategy: 500 }),
  }[mode]();
  await client.on("error", log).connect();
  await writeNumbers((value) => client.rPush(key, value));
}
