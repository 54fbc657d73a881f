// Sessions, rate limits and locks at once. Prints "half" when half of the work is done.
import assert from "node:assert/strict";

import { RedisStore } from "connect-redis";
import express from "express";
import session from "express-session";
import { Redis } from "ioredis";
import { createClient } from "redis";

import { each } from "./promises.js";
import { limits } from "./rate_limiter.js";
import { locks } from "./redlock.js";

const host = "127.0.0.1";

let steps = 0;
const all = 20 * 20 + 200 + 100;
const step = () => {
  if (++steps === all / 2) console.log("half");
};

/** A web application that counts the visits of each of 20 browsers. */
async function sessions(client) {
  const app = express();
  app.use(session({ store: new RedisStore({ client }), secret: "s", resave: false, saveUninitialized: false }));
  app.get("/", (request, answer) => {
    request.session.visits = (request.session.visits ?? 0) + 1;
    answer.send(`${request.session.visits}`);
  });
  const server = await new Promise((resolve) => {
    const started = app.listen(0, host, () => resolve(started));
  });
  await each(20, async () => {
    const headers = {};
    for (let visit = 1; visit <= 20; ++visit) {
      const answer = await fetch(`http://${host}:${server.address().port}/`, { headers });
      assert.equal(await answer.text(), `${visit}`);
      headers.cookie ??= answer.headers.get("set-cookie").split(";")[0];
      step();
    }
  });
  server.closeAllConnections();
  server.close();
}

export async function scenario(...urls) {
  const stores = urls.map((url) => new Redis(url));
  const client = await createClient({ url: urls[0] }).connect();
  await Promise.all([sessions(client), limits(stores, step), locks(stores, ["lock"], step)]);
}
