// socket.io: three servers, each on its own node, broadcast to each other's clients.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";

import { createAdapter } from "@socket.io/redis-adapter";
import { Redis } from "ioredis";
import { Server } from "socket.io";
import { io } from "socket.io-client";

import { range, until } from "./promises.js";

async function serverWithClient(url, index) {
  const http = createServer().listen(0, "127.0.0.1");
  await once(http, "listening");
  const server = new Server(http, { adapter: createAdapter(new Redis(url), new Redis(url)) });
  server.on("connection", (socket) => socket.join(`room${index}`));
  const client = io(`http://127.0.0.1:${http.address().port}`);
  const received = [];
  client.on("news", (message) => received.push(message)).on("index", (reply) => reply(index));
  await once(client, "connect");
  return { server, received };
}

export async function scenario(...urls) {
  const sites = await Promise.all(urls.map(serverWithClient));
  const [first, second, third] = sites.map((site) => site.server);
  for (const { server } of sites) await until(async () => (await server.of("/").adapter.serverCount()) === 3);

  for (const n of range(50)) first.emit("news", n);
  first.to("room2").emit("news", "private");
  first.emit("news", "end");
  await until(() => sites.every((site) => site.received.includes("end")));
  const common = [...range(50), "end"];
  assert.deepEqual(sites.map((site) => site.received), [common, common, [...range(50), "private", "end"]]);

  assert.equal((await second.fetchSockets()).length, 3);
  assert.deepEqual((await third.timeout(30_000).emitWithAck("index")).sort(), [0, 1, 2]);
}
