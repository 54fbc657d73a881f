// redis-rank: a leaderboard that is updated and read through different nodes.
import assert from "node:assert/strict";

import { Redis } from "ioredis";
import { Leaderboard } from "redis-rank";

import { each, range } from "./promises.js";

export async function scenario(...urls) {
  const options = { sortPolicy: "high-to-low", updatePolicy: "aggregate" };
  const boards = urls.map((url) => new Leaderboard(new Redis(url), "scores", options));
  const [first, second, third] = boards;
  const ids = (entries) => entries.map((entry) => entry.id);

  await each(3, (i) => boards[i].update(range(100).map((n) => ({ id: `p${n}`, value: n }))));
  assert.equal(await first.count(), 100);
  assert.deepEqual(await second.find("p90"), { id: "p90", score: 270, rank: 10 });
  assert.deepEqual(ids(await third.around("p50", 1)), ["p51", "p50", "p49"]);
  assert.deepEqual(ids(await first.listByScore(3, 6)), ["p2", "p1"]);

  assert.equal(await first.updateOne("p0", 1000, "best"), 1000);
  assert.equal(await second.updateOne("p0", 5, "best"), 1000);
  await second.remove("p99");
  assert.deepEqual(ids(await third.top(3)), ["p0", "p98", "p97"]);
}
