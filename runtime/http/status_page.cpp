#include "covey/runtime/http/status_page.hpp"

namespace covey::runtime {

// Names come from users: the script puts every one on the page as text, never
// as HTML.
const char* const status_page = R"html(<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; connect-src 'self'; img-src data:">
<link rel="icon" href="data:,">
<title>covey</title>
<style>
:root { color-scheme: light dark; --line: #8884; --soft: #888; --bad: #c0392b; --a: #2980b9; --b: #e67e22; }
body { font: 15px/1.45 system-ui, sans-serif; max-width: 70rem; margin: 0 auto; padding: 1rem; }
h1 { font-size: 1.5rem; margin: 0; }
h2 { font-size: 1.1rem; margin: 1.8rem 0 .4rem; }
p { margin: .2rem 0; }
.soft { color: var(--soft); }
.bad { color: var(--bad); font-weight: 600; }
.scroll { overflow-x: auto; }
table { border-collapse: collapse; width: 100%; }
th, td { text-align: left; padding: .25rem 1.3rem .25rem 0; border-bottom: 1px solid var(--line); white-space: nowrap; }
th { font-weight: 600; color: var(--soft); }
.number { text-align: right; font-variant-numeric: tabular-nums; }
#charts { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(24rem, 100%), 1fr)); gap: 1rem 2rem; margin-top: 1rem; }
figure { margin: 0; }
figcaption { display: flex; gap: 0 .8rem; flex-wrap: wrap; }
figcaption span { white-space: nowrap; }
svg { width: 100%; }
line { stroke: var(--line); }
text { fill: var(--soft); font-size: 11px; text-anchor: middle; }
text.end { text-anchor: end; }
path { fill: none; stroke-width: 1.5; stroke-linecap: round; stroke-linejoin: round; }
.a { stroke: var(--a); color: var(--a); }
.b { stroke: var(--b); color: var(--b); }
</style>
<h1 id="cluster">covey</h1>
<p id="node" class="soft"></p>
<p id="trouble" class="bad" role="status"></p>
<h2>Last ten minutes on this node</h2>
<div id="charts"></div>
<h2>Members</h2>
<div class="scroll"><table id="members"></table></div>
<div class="scroll"><table id="centres"></table></div>
<div id="changes"></div>
<section id="linearizable" hidden>
<h2>Linearizable keyspaces on this node</h2>
<div class="scroll"><table id="partitions"></table></div>
<p id="raft" class="soft"></p>
</section>
<h2>Requests to this node since it started</h2>
<div class="scroll"><table id="requests"></table></div>
<p class="soft">Percentiles are the upper bounds of histogram buckets, measured inside the node.</p>
<h2>Workers</h2>
<div class="scroll"><table id="workers"></table></div>
<h2>This node</h2>
<div class="scroll"><table id="state"></table></div>
<noscript><p>This page needs JavaScript. You can also run <code>covey status</code> and <code>covey members</code>.</p></noscript>
<script>
"use strict";
const period_ms = 5000;
const verbs = ["put", "get", "scan"];
const outcomes = ["ok", "invalid", "refused", "timed out", "failed"];
const at = id => document.getElementById(id);

function element(name, text, style) {
  const result = document.createElement(name);
  result.textContent = text;
  if (style) result.className = style;
  return result;
}

function scaled(x, units, step) {
  let i = 0;
  while (x >= step && i + 1 < units.length) { x /= step; ++i; }
  return (x >= 100 || Number.isInteger(x) ? Math.round(x) : x.toPrecision(2)) + units[i];
}
const count = x => scaled(x, ["", " k", " M", " G"], 1000);
const bytes = x => scaled(x, [" B", " KB", " MB", " GB", " TB"], 1024);
const micros = x => !x ? "unknown" : x < 1e6 ? scaled(x, [" µs", " ms"], 1000) : seconds(x / 1e6);
function seconds(x) {
  if (x < 120) return (x < 10 ? +x.toFixed(1) : Math.round(x)) + " s";
  if (x < 7200) return Math.round(x / 60) + " min";
  return x < 172800 ? Math.round(x / 3600) + " h" : Math.round(x / 86400) + " days";
}

/* A cell is a text, or [text, style]. */
function fill(table, head, rows) {
  const line = (cells, name) => {
    const row = document.createElement("tr");
    for (const cell of cells)
      row.append(Array.isArray(cell) ? element(name, ...cell) : element(name, cell));
    return row;
  };
  table.replaceChildren(...(head ? [line(head, "th")] : []), ...rows.map(x => line(x, "td")));
}

function shape(name, attributes, text = "") {
  const result = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) result.setAttribute(key, value);
  result.textContent = text;
  return result;
}

/* Round values from 0 to at least `peak`. */
function axis_ticks(peak, min_step) {
  const needed = Math.max(peak / 4, min_step);
  const power = 10 ** Math.floor(Math.log10(needed));
  const step = [1, 2, 5, 10].find(x => x * power >= needed) * power;
  return Array.from({length: Math.max(1, Math.ceil(peak / step)) + 1}, (_, i) => i * step);
}

/* `series` maps names to points {age_min, value}. A null value leaves a gap. */
function chart(title, unit, series, min_step = 1) {
  const left = 58, right = 425, top = 8, bottom = 108, minutes = 10;
  const peak = Math.max(0, ...Object.values(series).flat().map(p => p.value));
  const ticks = axis_ticks(peak, min_step);
  const x = age_min => right - age_min / minutes * (right - left);
  const y = value => bottom - value / ticks.at(-1) * (bottom - top);
  const label = value => value < 1000 ? +value.toPrecision(3) : count(value);
  const svg = shape("svg", {viewBox: "0 0 440 144", role: "img", "aria-label": `${title}, peak ${label(peak)} ${unit}`});
  for (const tick of ticks)
    svg.append(shape("line", {x1: left, x2: right, y1: y(tick), y2: y(tick)}),
      shape("text", {x: left - 6, y: y(tick) + 4, class: "end"}, label(tick)));
  for (let age = 0; age <= minutes; age += 2)
    svg.append(shape("line", {x1: x(age), x2: x(age), y1: top, y2: bottom + 4}),
      shape("text", {x: x(age), y: bottom + 16}, age || "now"));
  svg.append(shape("text", {x: (left + right) / 2, y: bottom + 31}, "minutes ago"),
    shape("text", {transform: `translate(11 ${(top + bottom) / 2}) rotate(-90)`}, unit));
  const caption = element("figcaption", title);
  Object.entries(series).forEach(([name, all_points], i) => {
    const points = all_points.filter(p => p.age_min <= minutes);
    const d = points.map((p, n) => p.value === null ? "" :
      `${n && points[n - 1].value !== null ? "L" : "M"}${x(p.age_min)},${y(p.value)}h0`).join("");
    svg.append(shape("path", {d, class: "ab"[i]}));
    const latest = points.at(-1)?.value ?? null;
    caption.append(element("span", `${name}: ${latest === null ? "no data" : label(latest)}`, "ab"[i]));
  });
  const figure = document.createElement("figure");
  figure.append(caption, svg);
  return figure;
}

function show_charts(history) {
  const points = value_of => history.slice(1).map((sample, i) =>
    ({age_min: (history.at(-1).at_ms - sample.at_ms) / 60000, value: value_of(sample, history[i])}));
  const rate = name => points((sample, previous) =>
    Math.max(0, sample[name] - previous[name]) * 1000 / Math.max(1, sample.at_ms - previous.at_ms));
  at("charts").replaceChildren(
    chart("Throughput", "requests/s", {puts: rate("puts"), gets: rate("gets")}),
    chart("Errors", "errors/s", {failed: rate("failed"), refused: rate("refused")}),
    chart("Latency (ms)", "milliseconds", {p99: points(x => x.p99_us ? x.p99_us / 1000 : null)}, 0.1),
    chart("Requests in flight", "requests", {now: points(x => x.in_flight)}));
}

function state_of(m) {
  const words = [m.health];
  if (m.membership !== "member") words.push(m.membership);
  if (m.stalled) words.push("disk stalled");
  if (m.disk_full) words.push("disk full");
  if (m.catching_up) words.push("catching up");
  if (m.clock_off)
    words.push("clock " + seconds(Math.abs(m.clock_ahead_us) / 1e6) + (m.clock_ahead_us > 0 ? " ahead" : " behind"));
  const sound = m.health === "up" && !m.stalled && !m.disk_full && !m.clock_off;
  return [words.join(", "), sound ? "" : "bad"];
}

function show_members(s) {
  const hints = m => s.statistics["hints.pending." + m.name] || 0;
  const compared = m => s.statistics["repair.compared_s_ago." + m.name];
  fill(at("members"),
    ["Member", "Address", "Data centre", "Rack", ["Slots", "number"], "State", ["Time in state", "number"],
     ["Round trip", "number"], ["Pending hints", "number"], ["Last repair", "number"]],
    s.members.map(m => [m.name, m.address, m.data_centre, m.rack, [m.slots, "number"], state_of(m),
      [m.since_us ? seconds(Math.max(0, s.clock_us - m.since_us) / 1e6) : "", "number"],
      [m.name !== s.node && m.connected ? micros(m.round_trip_us) : "", "number"],
      [count(hints(m)), "number"],
      [compared(m) === undefined ? "" : seconds(compared(m)) + " ago", "number"]]));
}

/* One alone is what the members above are. */
function show_centres(s) {
  const names = [...new Set(s.members.map(m => m.data_centre))].sort();
  const x = name => s.statistics[name] || 0;
  fill(at("centres"), null, []);
  if (names.length > 1)
    fill(at("centres"), ["Data centre", "Up", "Not up", ["Pending hints", "number"], ["Oldest hint (at most)", "number"]],
      names.map(name => {
        const members = s.members.filter(m => m.data_centre === name);
        const away = members.filter(m => m.health !== "up").map(m => m.name);
        const oldest = Math.max(...members.map(m => x("hints.waiting_s." + m.name)));
        return [name, (members.length - away.length) + " of " + members.length, [away.join(" "), "bad"],
          [count(members.reduce((n, m) => n + x("hints.pending." + m.name), 0)), "number"],
          [oldest ? seconds(oldest) : "", "number"]];
      }));
}

function describe_change(x) {
  return {
    "joins": `Adding ${x.member}`,
    "leaves": `Decommissioning ${x.member}`,
    "is removed": `Removing ${x.member}`,
    "takes the place of": `Replacing ${x.other} with ${x.member}`,
    "gets the weight": `Changing the weight of ${x.member} to ${x.weight}`,
    "was given up by force": `Recovering from the forced removal of ${x.member}`,
    "gets replication": `Changing the replication of ${x.member} to ${x.replication}`,
  }[x.kind] || `Changing ${x.member}`;
}

function show_changes(s) {
  const sum = name => s.members.reduce((n, m) => n + m[name], 0);
  at("changes").replaceChildren(...s.changes.map((x, i) => element("p", describe_change(x) + ": " +
    (i ? "queued" : sum("slots_copied") + " of " + sum("slots_to_copy") + " slots copied, " + bytes(sum("bytes_copied"))))));
}

function show_partitions(s) {
  at("linearizable").hidden = !s.linearizable.length;
  fill(at("partitions"),
    ["Keyspace", ["Partitions", "number"], ["Replicas here", "number"], ["No leader", "number"],
     ["Follower lag (entries)", "number"], "Leaders"],
    s.linearizable.map(k => [k.keyspace, [k.partitions, "number"], [k.replicas, "number"],
      [k.leaderless, k.leaderless ? "number bad" : "number"], [s.node in k.leaders ? count(k.max_lag) : "", "number"],
      Object.entries(k.leaders).map(([name, n]) => `${name}: ${n}`).join(", ")]));
  const x = name => s.statistics["raft." + name];
  at("raft").textContent = `Partitions led by this node: ${x("leaders")}, of which degraded: ${x("degraded")}. ` +
    `Elections started: ${count(x("elections"))}. Snapshots sent: ${bytes(x("snapshot_bytes"))}.`;
}

function show_requests(s) {
  const below = (counts, share) => {
    const total = counts.reduce((a, b) => a + b, 0);
    let seen = 0;
    const i = counts.findIndex(n => (seen += n) >= total * share);
    return i < s.bounds_us.length ? "≤ " + micros(s.bounds_us[i]) : "> " + micros(s.bounds_us[i - 1]);
  };
  const rows = [];
  for (const keyspace of s.latencies)
    keyspace.verbs.forEach((by_outcome, v) => by_outcome.forEach((counts, o) => {
      const total = counts.reduce((a, b) => a + b, 0);
      if (total)
        rows.push([keyspace.keyspace, verbs[v], [outcomes[o], o ? "bad" : ""], [count(total), "number"],
          [below(counts, 0.5), "number"], [below(counts, 0.99), "number"]]);
    }));
  fill(at("requests"), ["Keyspace", "Request", "Outcome", ["Count", "number"], ["p50 latency", "number"],
    ["p99 latency", "number"]], rows.length ? rows : [[["No requests yet", "soft"]]]);
}

function show_workers(s) {
  const x = (name, worker) => s.statistics[`workers.${name}.${worker}`];
  fill(at("workers"),
    ["Worker", ["Utilisation", "number"], ["Requests coordinated", "number"], ["Client connections", "number"]],
    Array.from({length: s.statistics["workers.count"]}, (_, i) => [i,
      [Math.round(x("utilisation", i) / 10) + " %", "number"], [count(x("requests", i)), "number"],
      [count(x("connections", i)), "number"]]));
}

function show_state(s) {
  const x = name => s.statistics[name] || 0;
  fill(at("state"), null, [
    ["Disk", bytes(x("engine.table_bytes")) + " of data, " + bytes(x("engine.disk_free_bytes")) + " free"],
    ["Storage shards", count(x("workers.shards"))],
    ["Storage cache", bytes(x("engine.cache_bytes")) + " of " + bytes(x("engine.cache_max_bytes"))],
    ["Native clients", count(x("clients"))],
    ["Clock", x("clock.ahead_ms") ? seconds(x("clock.ahead_ms") / 1000) + " ahead of the cluster"
      : x("clock.behind_ms") ? seconds(x("clock.behind_ms") / 1000) + " behind the cluster" : "in sync"],
    ["Pending hints", x("hints.pending") ? count(x("hints.pending")) + ", " + bytes(x("hints.bytes")) : "none"],
    ["Anti-entropy repair", x("repair.never_compared_peers") ? "first pass pending with " + x("repair.never_compared_peers") + " of the members"
      : s.members.length > 1 ? "completed with all members " + seconds(x("repair.compared_s_ago")) + " ago" : "no other members"],
    ["Rebalancing", x("moves.slots") ? x("moves.slots_done") + " of " + x("moves.slots") + " slots copied to this node" : "idle"],
    ["Actor restarts", count(x("supervisor.restarts"))]]);
}

function show(s) {
  document.title = s.node + " (" + s.cluster + ") - covey";
  at("cluster").textContent = "Cluster " + s.cluster;
  at("node").textContent = "Node " + s.node + ", covey " + s.version + ", uptime " + seconds(s.uptime_s) +
    ", durability " + s.durability + ", epoch " + s.epoch;
  show_charts(s.history);
  show_members(s);
  show_centres(s);
  show_changes(s);
  show_partitions(s);
  show_requests(s);
  show_workers(s);
  show_state(s);
}

async function refresh() {
  try {
    const answer = await fetch("status.json", {cache: "no-store"});
    if (!answer.ok) throw new Error(await answer.text());
    show(await answer.json());
    at("trouble").textContent = "";
  } catch (error) {
    at("trouble").textContent = "No status received since " + (refresh.last || "this page was opened") + ": " + error.message;
    return;
  } finally {
    setTimeout(refresh, period_ms);
  }
  refresh.last = new Date().toLocaleTimeString();
}
refresh();
</script>
</html>
)html";

} // namespace covey::runtime
