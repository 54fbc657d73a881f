// socket.io: three servers count and reach each other, with each adapter and client library.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";

import { createAdapter, createShardedAdapter } from "@socket.io/redis-adapter";
import { Cluster, Redis } from "ioredis";
import { createClient, createCluster } from "redis";
import { Server } from "socket.io";
import { io } from "socket.io-client";

import { each } from "./promises.js";
import { repeat } from "./rounds.js";

const SERVERS = 3;
const log = (error) => console.error(`event: ${error}`);

async function connect(library, adapter, mode, nodes) {
  if (library === "ioredis") {
    // Without this option, ioredis sends SSUBSCRIBE to any one node of a cluster.
    const options = { shardedSubscribers: adapter === "sharded" };
    return (mode === "cluster" ? new Cluster(nodes, options) : new Redis(nodes[0])).on("error", log);
  }
  const rootNodes = nodes.map((socket) => ({ socket }));
  const client = mode === "cluster" ? createCluster({ rootNodes }) : createClient(rootNodes[0]);
  await client.on("error", log).connect();
  return client;
}

async function serverWithClient(adapter, namespace, index) {
  const http = createServer().listen(0, "127.0.0.1");
  await once(http, "listening");
  const server = new Server(http, { adapter }).of(namespace);
  server.on("connection", (socket) => socket.join(`room${index}`));
  const client = io(`http://127.0.0.1:${http.address().port}${namespace}`);
  const received = [];
  client.on("news", (...message) => received.push(message)).on("index", (reply) => reply(index));
  await once(client, "connect");
  return { server, received };
}

export async function rounds(library, adapter, mode, ...ports) {
  // The adapter does not handle a failed PUBLISH, which would end the process.
  process.on("unhandledRejection", log);
  const nodes = ports.map((port) => ({ host: "127.0.0.1", port: Number(port) }));
  const create = adapter === "sharded" ? createShardedAdapter : createAdapter;
  const sites = await each(SERVERS, async (i) => {
    const clients = await each(2, () => connect(library, adapter, mode, nodes));
    return serverWithClient(create(...clients), `/${library}-${adapter}`, i);
  });

  await repeat(async (n, until) => {
    for (const { server } of sites) await until(async () => (await server.adapter.serverCount()) === SERVERS);
    const { server } = sites[n % SERVERS];
    assert.equal((await server.fetchSockets()).length, SERVERS);
    assert.deepEqual((await server.timeout(30_000).emitWithAck("index")).sort(), [0, 1, 2]);

    const addressee = (n + 1) % SERVERS;
    server.to(`room${addressee}`).emit("news", n, "room");
    server.emit("news", n, "all");
    const heard = () => sites.map((site) => site.received.filter((x) => x[0] === n).map((x) => x[1]).sort());
    await until(() => heard().flat().length > SERVERS);
    assert.deepEqual(heard(), sites.map((_, i) => (i === addressee ? ["all", "room"] : ["all"])));
  });
}
