// Draws the console from cluster.json and status.json. Text from the node only ever becomes a text node or a title.
"use strict";

const period_ms = 5000;
const fetch_timeout_ms = 9000;
const max_partition_rows = 100;
const max_top_rows = 5;
const severities = ["notice", "warning", "critical"];
const partition_styles = {"without a leader": "critical", degraded: "warning", unknown: "unknown", reconfiguring: "notice", healthy: "good"};

// Numbers and times.

function scaled(x, units, step) {
  let i = 0;
  while (x >= step && i + 1 < units.length) { x /= step; ++i; }
  return (x >= 100 ? Math.round(x) : +x.toFixed(1)) + units[i];
}
const count = x => scaled(x, ["", " k", " M", " G"], 1000);
const bytes = x => scaled(x, [" B", " KB", " MB", " GB", " TB"], 1024);
const micros = x => x < 1e6 ? scaled(x, [" µs", " ms"], 1000) : seconds(x / 1e6);
const percent = permille => Math.round(permille / 10) + "%";
const plural = (n, noun) => `${n.toLocaleString("en")} ${noun}${n === 1 ? "" : "s"}`;
const sum = (items, value_of) => items.reduce((total, x) => total + value_of(x), 0);
const by_name = new Intl.Collator("en", {numeric: true}).compare;

function seconds(x) {
  if (x < 120) return (x < 10 ? +x.toFixed(1) : Math.round(x)) + " s";
  if (x < 7200) return Math.round(x / 60) + " min";
  return x < 172800 ? Math.round(x / 3600) + " h" : Math.round(x / 86400) + " days";
}

// By the node's clock, because the browser's may differ.
const age = (cluster, date_ms) => seconds(Math.round(Math.max(0, cluster.date_ms - date_ms) / 1000));

// Elements.

const at = id => document.getElementById(id);

// Children are elements or strings.
function element(name, style, ...children) {
  const result = document.createElement(name);
  if (style) result.className = style;
  result.append(...children);
  return result;
}
const span = (style, ...children) => element("span", style, ...children);
const titled = (title, x) => Object.assign(x, {title});
const short_name = text => titled(text, span("name", text));
const argument = text => element("code", "argument", text);
const time_ago = (cluster, date_ms) => titled(new Date(date_ms).toLocaleString(), span("soft", age(cluster, date_ms) + " ago"));

function member_list(names) {
  const sorted = [...names].sort(by_name);
  return titled(sorted.join(", "), span("", sorted.length > 3 ? plural(sorted.length, "node") : sorted.join(", ")));
}

function meter(share, style) {
  const bar = span(style);
  bar.style.width = Math.min(100, 100 * share) + "%";
  return span("meter", bar);
}

// A column is [heading, cell of an item, style]. `if_empty` stands in for a table without items.
function fill(id, columns, items, if_empty) {
  const head = element("tr", "", ...columns.map(([heading, , style]) => element("th", style, heading)));
  const rows = items.map(x => element("tr", "", ...columns.map(([, cell, style]) => element("td", style, cell(x) ?? ""))));
  if (!rows.length)
    at(id).replaceChildren(element("tr", "", element("td", "soft wide", if_empty)));
  else
    at(id).replaceChildren(...(columns.some(([heading]) => heading) ? [head] : []), ...rows);
}

function grouped(items, key_of) {
  const groups = new Map();
  for (const x of items)
    (groups.get(key_of(x)) ?? groups.set(key_of(x), []).get(key_of(x))).push(x);
  return [...groups].sort(([x], [y]) => by_name(x, y));
}

const group = (title, summary, ...children) =>
  element("div", "group", element("h3", "", title, span("soft", summary)), ...children);

// Whether one of `words` begins with each word in the filter box.
function passes(filter_id, words) {
  const own = words.join(" ").toLowerCase().split(/[\s,]+/);
  return at(filter_id).value.toLowerCase().split(/\s+/).every(x => own.some(word => word.startsWith(x)));
}

// What several views share.

const is_up = m => m.connected && m.health === "up";

function member_state(m) {
  const faults = [];
  if (m.health === "down") return {text: "down", style: "critical"};
  if (!is_up(m) || m.report === "none") faults.push("not responding");
  if (m.disk_full) faults.push("disk full");
  if (m.sickness) faults.push(`sick (${m.sickness})`);
  if (m.stalled) faults.push("disk stalled");
  if (m.clock_off) faults.push(`clock ${seconds(Math.abs(m.clock_ahead_us) / 1e6)} ${m.clock_ahead_us > 0 ? "ahead" : "behind"}`);
  const phases = [m.membership !== "member" && m.membership, m.catching_up && "catching up", m.on_probation && "on probation"].filter(Boolean);
  return {
    text: [...faults, ...phases].join(", ") || "up",
    style: m.disk_full ? "critical" : faults.length ? "warning" : phases.length ? "notice" : "good",
  };
}

const partitions_of = ({keyspace, rows}) =>
  rows.map(([id, state, leader, term, lag, problem, better_centre, cost_us, size, locked_keys, oldest_lock_ms, aborts, split_wait]) =>
    ({keyspace, id, state, leader, term, lag, problem, better_centre, cost_us, size, locked_keys, oldest_lock_ms, aborts, split_wait}));
const all_partitions = cluster => cluster.partitions.flatMap(partitions_of);
const sorted_members = cluster => [...cluster.members].sort((x, y) => by_name(x.data_centre, y.data_centre) || by_name(x.name, y.name));

const event_columns = cluster => [
  ["When", x => time_ago(cluster, x.date_ms)],
  ["What", x => span("dot " + severities[x.severity], x.text), "wide"],
  ["Seen by", x => member_list(x.members)]];

function show_header({overview: cluster, viewer}) {
  const worst = Math.max(0, ...cluster.findings.map(x => x.severity));
  const verdict = ["Healthy", "Needs attention", "Critical"][worst];
  document.title = `${cluster.cluster}: ${verdict} - covey`;
  at("cluster").textContent = cluster.cluster;
  at("verdict").textContent = verdict;
  at("verdict").className = "badge " + (worst ? severities[worst] : "good");
  at("source").textContent = [`Seen from ${cluster.node}`, `covey ${cluster.version}`, `epoch ${cluster.epoch}`, viewer.name]
    .filter(Boolean).join(" · ");
  const names = sorted_members(cluster).filter(m => m.report === "none").map(m => m.name);
  at("gaps").hidden = !names.length;
  at("gaps").textContent = `No response from ${names.slice(0, 12).join(", ")}${names.length > 12 ? ` and ${names.length - 12} more` : ""}.`
    + " Charts, rankings, slow commands and events cover only the other nodes.";
}

// Overview.

function show_tiles(cluster) {
  const tile = (title, value, detail, style) =>
    element("div", "tile", span("soft", title), element("strong", style, value), span("soft", detail));
  const up = cluster.members.filter(is_up);
  const partitions = all_partitions(cluster);
  const in_state = state => partitions.filter(x => x.state === state).length;
  const odd_state = Object.keys(partition_styles).find(x => x !== "healthy" && in_state(x));
  const backup = cluster.backup;
  at("tiles").replaceChildren(
    tile("Nodes up", `${up.length} of ${cluster.members.length}`, plural(cluster.data_centres.length, "data centre"),
      up.length < cluster.members.length ? "warning" : ""),
    tile("Requests per second", count(sum(cluster.keyspaces, x => x.usage.requests_per_second)),
      plural(sum(up, m => m.clients ?? 0), "client connection")),
    tile("Data", bytes(sum(cluster.keyspaces, x => x.usage.bytes)),
      `${count(sum(cluster.keyspaces, x => x.usage.keys))} keys in ${plural(cluster.keyspaces.length, "keyspace")}`),
    tile("Healthy partitions", partitions.length ? `${in_state("healthy")} of ${partitions.length}` : "None",
      odd_state ? `${in_state(odd_state)} ${odd_state}` : plural(cluster.partitions.length, "linearizable keyspace"),
      partition_styles[odd_state]),
    cluster.newest_point_ms
      ? tile("Newest restore point", age(cluster, cluster.newest_point_ms) + " ago",
        cluster.oldest_point_ms ? `the oldest ${age(cluster, cluster.oldest_point_ms)} ago` : "applied to this standby")
      : backup
      ? titled(`${backup.id}: ${bytes(backup.bytes)} written`, tile("Last backup", age(cluster, backup.date_ms) + " ago",
        `${count(backup.keys)} keys, ${backup.incremental ? "incremental" : "full"}`))
      : tile("Last backup", "None", "of all keyspaces"));
}

function show_findings(cluster) {
  const item = (badge, style, title, ...advice) => element("li", "", span("badge " + style, badge),
    element("div", "", element("strong", "", title), element("p", "", ...advice)));
  // Advice has its commands between backticks.
  const advice = text => text.split("`").map((part, i) => i % 2 ? element("code", "", part) : part);
  const items = cluster.findings.map(x => item(["Notice", "Warning", "Critical"][x.severity], severities[x.severity],
    x.problem, ...advice(x.action), " ", span("soft page", `See docs/how-to/${x.page}`)));
  if (!cluster.findings.some(x => x.severity))
    items.unshift(item("Healthy", "good", "All nodes are up, and no check has found a fault"));
  at("findings").replaceChildren(...items);
}

function describe_change(x) {
  return {
    "joins": `Adding ${x.member}`,
    "leaves": `Decommissioning ${x.member}`,
    "is removed": `Removing ${x.member}`,
    "takes the place of": `Replacing ${x.other} with ${x.member}`,
    "gets the weight": `Changing the weight of ${x.member} to ${x.weight}`,
    "makes room": "Moving slots to disks with more room",
    "was given up by force": `Recovering from the forced removal of ${x.member}`,
    "gets replication": `Changing the replication of ${x.member} to ${x.replication}`,
  }[x.kind] ?? `Changing ${x.member}`;
}

function describe_keyspace_change(x) {
  return {
    split: `Splitting partition ${x.source} of ${x.keyspace}`,
    merge: `Merging partition ${x.source} of ${x.keyspace} into partition ${x.target}`,
    emptied: `Emptying keyspace ${x.keyspace}`,
    removed: `Removing keyspace ${x.keyspace}`,
  }[x.kind];
}

function show_changes(cluster) {
  const item = (title, state = "", ...rest) => element("li", "", element("strong", "", title), span("soft", " " + state), ...rest);
  const [done, slots, size] = ["slots_copied", "slots_to_copy", "bytes_copied"].map(name => sum(cluster.members, m => m[name]));
  const items = cluster.changes.map((x, i) => {
    if (x.held) return item(describe_change(x), "held");
    if (i > 0) return item(describe_change(x), "queued");
    if (x.waiting) return item(describe_change(x), "waiting for all new nodes to be up");
    return item(describe_change(x), `${done} of ${slots} slots copied, ${bytes(size)}`, meter(slots && done / slots, "notice"));
  });
  const wait = x => all_partitions(cluster).find(p => p.keyspace === x.keyspace && p.id === x.source)?.split_wait;
  items.push(...cluster.keyspace_changes.map(x => item(describe_keyspace_change(x), wait(x))));
  if (cluster.joins_held) items.push(item("Joins are held", "until 'covey joins start'"));
  at("changes").replaceChildren(...items);
  at("changes").parentElement.hidden = !items.length;
}

function quota_use(used, limit, format, evicts) {
  if (!limit) return span("soft", "none");
  const share = used / limit;
  return span("", `${Math.round(100 * share)}% of ${format(limit)}`, meter(share, share >= 1 ? "critical" : share >= 0.8 && !evicts ? "warning" : "notice"));
}

// Of keyspaces and tables.
const name_with_state = x => span("", short_name(x.name), " ", x.usage.over_quota ? span("badge critical", "over quota") : "",
  x.usage.throttled ? span("badge warning", "throttled") : "", x.read_only ? span("badge unknown", "read-only") : "");
const largest_first = (x, y) => y.usage.bytes - x.usage.bytes || by_name(x.name, y.name);

function usage_columns(keys_heading) {
  const counted = (x, text) => x.usage.complete ? text : titled("Some data is not counted yet", span("", "≥ " + text));
  return [
    [keys_heading, x => counted(x, count(x.usage.keys)), "number"],
    ["Size", x => counted(x, bytes(x.usage.bytes)), "number"],
    ["Size quota", x => quota_use(x.usage.bytes, x.quota.max_mb * 2 ** 20, bytes, (x.eviction ?? "noeviction") !== "noeviction")],
    ["Requests/s", x => count(x.usage.requests_per_second), "number"],
    ["Rate quota", x => quota_use(x.usage.requests_per_second, x.quota.max_rate, n => count(n) + "/s")]];
}

// Such as "db1 to db4, db6".
function database_ranges(names) {
  const numbers = new Set(names.map(x => +x.slice(2)));
  return [...numbers].filter(n => !numbers.has(n - 1)).sort((x, y) => x - y).map(first => {
    let last = first;
    while (numbers.has(last + 1)) ++last;
    return `db${first}` + (last > first ? ` to db${last}` : "");
  }).join(", ");
}

function show_keyspaces(cluster) {
  fill("keyspaces", [["Keyspace", name_with_state], ["Policy", x => x.policy], ["Replicas", x => x.replication], ...usage_columns("Keys")],
    cluster.keyspaces.filter(x => !cluster.idle_databases.includes(x.name)).sort(largest_first), "No other keyspaces.");
  at("idle-databases").hidden = !cluster.idle_databases.length;
  at("idle-databases").textContent = `${cluster.idle_databases.length} unused Redis databases: ${database_ranges(cluster.idle_databases)}.`;
}

function show_tables(cluster, top) {
  const max_rows = 20;
  const is_limited = x => x.usage.over_quota || x.usage.throttled || x.usage.stream_trimmed;
  // The last minute also finds a table whose requests are few but slow, or come in bursts.
  const execution_us = x => top.tables.find(row => row.table === x.name && row.keyspace === x.keyspace)?.execution_us ?? 0;
  const busiest_first = (x, y) => execution_us(y) - execution_us(x) || y.usage.requests_per_second - x.usage.requests_per_second;
  const all = cluster.keyspaces.flatMap(({name, tables = []}) => tables.map(x => ({...x, keyspace: name})));
  const shown = all.filter(x => passes("table-filter", [x.name, x.keyspace]))
    .sort((x, y) => is_limited(y) - is_limited(x) || busiest_first(x, y) || largest_first(x, y)).slice(0, max_rows);
  fill("tables", [["Table", name_with_state], ["Keyspace", x => short_name(x.keyspace)], ...usage_columns("Items"),
    ["Streams", x => span("", x.usage.stream_trimmed ? span("badge warning", "trimmed") : "", " ", bytes(x.usage.stream_bytes)), "number"]], shown, "No table matches.");
  at("table-count").textContent = `${shown.length} of ${plural(all.length, "table")}, the busiest first. Sizes include indexes, but not streams.`;
  at("table-count").parentElement.hidden = !all.length;
}

function show_triggers(cluster) {
  const state = x => titled(x.problem, !x.running ? span("dot warning", "not running") : x.problem ? span("dot warning", "failing") : span("dot good", "running"));
  fill("triggers", [["Table", x => short_name(x.table)], ["Trigger", x => short_name(x.name)], ["State", state],
    ["Lag", x => seconds(x.lag_ms / 1000), "number"], ["Delivered", x => count(x.delivered), "number"],
    ["Set aside", x => span(x.set_aside ? "warning" : "soft", count(x.set_aside)), "number"]], cluster.triggers, "No triggers.");
  at("triggers").closest("section").hidden = !cluster.triggers.length;
}

function show_last_hour(cluster) {
  const {period_ms: step_ms, rows} = cluster.last_hour;
  const periods = rows.map(([end_ms, requests, errors, execution_us, waiting_us, p99_us]) =>
    ({end_ms, requests, errors, execution_us, waiting_us, p99_us}));
  const points = value_of => periods.map(x => ({age_min: (cluster.date_ms - x.end_ms) / 60000, value: value_of(x)}));
  const rate = name => points(x => x[name] * 1000 / step_ms);
  const mean_ms = name => points(x => x.requests ? x[name] / x.requests / 1000 : null);
  // A young cluster gets a shorter axis.
  const minutes = [5, 15, 30].find(x => periods.length * step_ms < x * 60000) ?? 60;
  at("hour-charts").replaceChildren(
    chart("Requests", "requests/s", {all: rate("requests")}, 1, minutes),
    chart("Latency", "milliseconds", {execution: mean_ms("execution_us"), waiting: mean_ms("waiting_us"),
      p99: points(x => x.p99_us ? x.p99_us / 1000 : null)}, 0.1, minutes),
    chart("Errors", "errors/s", {all: rate("errors")}, 0.1, minutes));
}

// As `covey top`.
function why_keys_are_hidden(viewer, for_users) {
  return viewer.anonymous ? " Beyond loopback, keys and arguments need a login. The command covey top shows the keys." : for_users;
}

function show_top(viewer) {
  const top = viewer.top;
  const order = at("top-order").value;
  const groups = [
    ["users", "User", x => x.user || "(none)", () => []],
    ["clients", "Client", x => x.name || x.client, x => [x.name && x.client, x.user, x.protocol]],
    ["commands", "Command", x => x.command, x => [x.protocol]],
    ["scripts", "Script", x => x.sha, x => [x.keyspace]],
    ["tables", "Table or keyspace", x => x.table || x.keyspace, x => [x.table && x.keyspace]],
    ["keys", "Key", x => x.key, x => [x.table, x.keyspace]]];
  const time = name => x => titled(`${micros(x[name] / Math.max(1, x.requests))} per request`, span("", micros(x[name])));
  for (const [name, heading, subject_of, details_of] of groups) {
    const subject = x => {
      const details = details_of(x).filter(Boolean).join(" · ");
      return titled(`${subject_of(x)} ${details}`, span("", argument(subject_of(x)), span("soft", details)));
    };
    fill("top-" + name, [
      [heading, subject, "subject"],
      ["Requests", x => count(x.requests), "number"],
      ["Errors", x => span(x.errors ? "warning" : "soft", count(x.errors)), "number"],
      ["Execution", time("execution_us"), "number"],
      ["Waiting", time("waiting_us"), "number"],
    ], [...top[name]].sort((x, y) => y[order] - x[order] || y.requests - x.requests).slice(0, max_top_rows), `No ${name}.`);
  }
  at("top-note").textContent = `Sums over the last ${top.window_s} s, estimated from samples. Waiting is for other requests, the network and the disks.`
    + (top.redacted ? why_keys_are_hidden(viewer, " You see only the keys and scripts that you may read.") : "");
}

function show_overview({overview: cluster, viewer}) {
  show_tiles(cluster);
  show_findings(cluster);
  show_changes(cluster);
  show_last_hour(cluster);
  show_top(viewer);
  show_keyspaces(cluster);
  show_tables(cluster, viewer.top);
  show_triggers(cluster);
  const chip = m => {
    const {text, style} = member_state(m);
    return titled(m.address, span("dot " + style, text === "up" ? m.name : `${m.name}: ${text}`));
  };
  at("node-map").replaceChildren(...grouped(sorted_members(cluster), m => m.data_centre).map(([name, members]) =>
    group(name, `${members.filter(is_up).length} of ${members.length} up`, element("div", "chips", ...members.map(chip)))));
  fill("latest-events", event_columns(cluster).slice(0, 2).map(([, ...rest]) => ["", ...rest]), cluster.events.slice(0, 6), "No events.");
}

// Nodes.

function show_nodes({overview: cluster}) {
  const members = sorted_members(cluster);
  // What a member last gossiped is out of date while it is down.
  const load = (m, value_of) => is_up(m) && m.load ? value_of(m.load) : null;
  const total = (centre, name) => sum(members.filter(m => m.data_centre === centre.name), m => load(m, x => x[name]) ?? 0);
  fill("centres", [
    ["Data centre", x => x.name],
    ["Nodes up", x => span("dot " + (x.up === x.members ? "good" : x.up ? "warning" : "critical"), `${x.up} of ${x.members}`)],
    ["Requests/s", x => count(total(x, "requests_per_s")), "number"],
    ["Disk used", x => bytes(total(x, "disk_used")), "number"],
    ["Disk free", x => bytes(total(x, "disk_free")), "number"],
    ["Hints pending for it", x => count(x.hints), "number"],
    ["Oldest hint, at most", x => x.hints ? seconds(x.oldest_hint_s) : null, "number"],
  ], cluster.data_centres);
  const leads = new Map(grouped(all_partitions(cluster), x => x.leader));
  const state = m => span("dot " + member_state(m).style, member_state(m).text,
    m.health === "down" && m.since_us ? ` for ${age(cluster, m.since_us / 1000)}` : "");
  fill("members", [
    ["Node", m => short_name(m.name)],
    ["State", state],
    ["Address", m => short_name(m.address)],
    ["Data centre, rack", m => `${m.data_centre}, ${m.rack}`],
    ["Slots", m => m.slots, "number"],
    ["Leads", m => leads.get(m.name)?.length ?? 0, "number"],
    ["Busy", m => load(m, x => percent(x.busy_permille)), "number"],
    ["Req/s", m => load(m, x => count(x.requests_per_s)), "number"],
    ["p99", m => load(m, x => x.p99_us ? micros(x.p99_us) : null), "number"],
    ["Disk used", m => load(m, x => bytes(x.disk_used)), "number"],
    ["Free", m => load(m, x => bytes(x.disk_free)), "number"],
    ["Uptime", m => m.report === "received" ? seconds(m.uptime_s) : null, "number"],
    ["Version", m => span("", m.build)],
  ], members.filter(m => passes("member-filter", [m.name, m.address, m.data_centre, m.rack, member_state(m).text])), "No node matches.");
}

// Partitions.

function leaders_by_centre(cluster, partitions) {
  if (cluster.data_centres.length < 2) return [];
  const centres = new Map(cluster.members.map(m => [m.name, m.data_centre]));
  const misplaced = partitions.filter(x => x.better_centre).length;
  return [element("div", "chips",
    ...grouped(partitions.filter(x => centres.has(x.leader)), x => centres.get(x.leader))
      .map(([name, list]) => span("", `${plural(list.length, "leader")} in ${name}`)),
    misplaced ? span("dot notice", `${misplaced} misplaced`) : "")];
}

function partition_map(cluster, keyspace) {
  const partitions = partitions_of(keyspace);
  const cell = x => titled(`Partition ${x.id}: ${x.state}${x.leader && ", led by " + x.leader}`, span(partition_styles[x.state]));
  const states = grouped(partitions, x => x.state).map(([state, list]) => span("dot " + partition_styles[state], `${list.length} ${state}`));
  const leaders = grouped(partitions.filter(x => x.leader), x => x.leader);
  const counts = leaders.map(([, list]) => list.length);
  const balance = leaders.length > 12
    ? [`${leaders.length} leaders, with ${Math.min(...counts)} to ${Math.max(...counts)} partitions each`]
    : leaders.map(([name, list]) => `${name} leads ${list.length}`);
  return group(keyspace.keyspace, plural(partitions.length, "partition"), element("div", "cells", ...partitions.map(cell)),
    element("div", "chips", ...states, ...balance.map(text => span("soft", text))), ...leaders_by_centre(cluster, partitions));
}

function show_partitions({overview: cluster}) {
  const is_idle = x => cluster.idle_databases.includes(x.keyspace);
  const idle = {keyspace: `Unused Redis databases: ${database_ranges(cluster.idle_databases)}`,
    rows: cluster.partitions.filter(is_idle).flatMap(x => x.rows)};
  at("partition-maps").replaceChildren(...[...cluster.partitions.filter(x => !is_idle(x)), ...idle.rows.length ? [idle] : []]
    .map(x => partition_map(cluster, x)));
  at("partition-count").parentElement.hidden = !cluster.partitions.length;
  if (!cluster.partitions.length)
    at("partition-maps").append(span("soft", "The cluster has none. Only linearizable keyspaces have partitions and leaders."));
  const order = Object.keys(partition_styles);
  const found = all_partitions(cluster).filter(x => passes("partition-filter", [x.keyspace, x.id, x.state, x.leader]))
    .sort((x, y) => order.indexOf(x.state) - order.indexOf(y.state) || is_idle(x) - is_idle(y) || !x.problem - !y.problem
      || y.cost_us - x.cost_us);
  const from_leader = value_of => x => x.leader && x.state !== "unknown" ? value_of(x) : null;
  fill("partition-list", [
    ["Keyspace", x => short_name(x.keyspace)],
    ["Partition", x => x.id, "number"],
    ["State", x => span("dot " + partition_styles[x.state], x.state)],
    ["Leader", x => x.leader],
    ["Term", x => x.term, "number"],
    ["Follower lag", from_leader(x => count(x.lag)), "number"],
    ["Cost", from_leader(x => micros(x.cost_us) + "/s"), "number"],
    ["Size", from_leader(x => bytes(x.size)), "number"],
    ["Locked keys", from_leader(x => count(x.locked_keys)), "number"],
    ["Oldest lock", from_leader(x => x.oldest_lock_ms ? micros(x.oldest_lock_ms * 1000) : null), "number"],
    ["Aborts", from_leader(x => count(x.aborts)), "number"],
    ["Problem", x => x.problem, "wide"],
  ], found.slice(0, max_partition_rows), "No partition matches.");
  at("partition-count").textContent = found.length > max_partition_rows
    ? `The first ${max_partition_rows} of ${plural(found.length, "partition")}, problems first, then by cost. Filter to see others.` : "";
}

// Hot keys, slow commands and events.

function show_traffic({overview: cluster, viewer}) {
  fill("hot-keys", [
    ["Key", x => argument(x.key), "wide"],
    ["Keyspace", x => short_name(x.keyspace)],
    ["Share", x => span("", percent(x.permille), meter(x.permille / 1000, "notice"))],
    ["Hot on", x => member_list(x.members)],
  ], viewer.hot_keys, "No hot keys.");
  at("hot-keys-note").textContent = "A key's share is of one node's requests in the last minute, on the node where it is highest."
    + (viewer.reads_all ? "" : why_keys_are_hidden(viewer, " You see keys and arguments only of the keyspaces that you may read."));
  fill("slow-commands", [
    ["When", x => time_ago(cluster, x.date_ms)],
    ["Execution", x => micros(x.duration_us), "number"],
    ["Command", x => span("", ...x.line.map(argument), x.redacted ? span("soft", "(redacted)") : ""), "wide"],
    ["Keyspace", x => short_name(x.keyspace)],
    ["Node", x => x.member],
    ["Client", x => span("", short_name(x.client_name), " ", span("soft", x.client_address))],
  ], viewer.slow_commands, "No slow commands.");
}

function show_events({overview: cluster, viewer}) {
  fill("event-list", event_columns(cluster), cluster.events, "No events.");
  fill("warnings", event_columns(cluster), viewer.warnings ?? [],
    viewer.warnings ? "No warnings." : "Log lines can name users and keys, so they need the role admin.");
}

// This node.

function shape(name, attributes, text = "") {
  const result = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) result.setAttribute(key, value);
  result.textContent = text;
  return result;
}

// Round values from 0 to at least `peak`.
function axis_ticks(peak, min_step) {
  const needed = Math.max(peak / 4, min_step);
  const power = 10 ** Math.floor(Math.log10(needed));
  const step = [1, 2, 5, 10].find(x => x * power >= needed) * power;
  return Array.from({length: Math.max(1, Math.ceil(peak / step)) + 1}, (_, i) => i * step);
}

// `series` maps names to points {age_min, value}. A null value leaves a gap.
function chart(title, unit, series, min_step = 1, minutes = 10) {
  const left = 58, right = 425, top = 8, bottom = 108;
  const peak = Math.max(0, ...Object.values(series).flat().map(p => p.value));
  const ticks = axis_ticks(peak, min_step);
  const x = age_min => right - age_min / minutes * (right - left);
  const y = value => bottom - value / ticks.at(-1) * (bottom - top);
  const label = value => value < 1000 ? +value.toPrecision(3) : count(value);
  const svg = shape("svg", {viewBox: "0 0 440 144", role: "img", "aria-label": `${title}, peak ${label(peak)} ${unit}`});
  for (const tick of ticks)
    svg.append(shape("line", {x1: left, x2: right, y1: y(tick), y2: y(tick)}),
      shape("text", {x: left - 6, y: y(tick) + 4, class: "end"}, label(tick)));
  for (let age = 0; age <= minutes; age += minutes / 5)
    svg.append(shape("line", {x1: x(age), x2: x(age), y1: top, y2: bottom + 4}),
      shape("text", {x: x(age), y: bottom + 16}, age || "now"));
  svg.append(shape("text", {x: (left + right) / 2, y: bottom + 31}, "minutes ago"),
    shape("text", {transform: `translate(11 ${(top + bottom) / 2}) rotate(-90)`}, unit));
  const caption = element("figcaption", "", element("strong", "", title));
  Object.entries(series).forEach(([name, all_points], i) => {
    const points = all_points.filter(p => p.age_min <= minutes);
    const d = points.map((p, n) => p.value === null ? "" :
      `${n && points[n - 1].value !== null ? "L" : "M"}${x(p.age_min)},${y(p.value)}h0`).join("");
    svg.append(shape("path", {d, class: "abc"[i]}));
    const last = points.at(-1)?.value ?? null;
    caption.append(span("abc"[i], `${name}: ${last === null ? "no data" : label(last)}`));
  });
  return element("figure", "", caption, svg);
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

function show_requests(s) {
  const verbs = ["put", "get", "scan"];
  const outcomes = ["ok", "invalid", "refused", "timed out", "failed"];
  const rows = s.latencies.flatMap(({keyspace, verbs: by_verb}) => by_verb.flatMap((by_outcome, verb) =>
    by_outcome.map((counts, outcome) => ({keyspace, verb, outcome, counts, total: sum(counts, n => n)}))));
  const below = share => ({counts, total}) => {
    let seen = 0;
    const i = counts.findIndex(n => (seen += n) >= total * share);
    return i < s.bounds_us.length ? "≤ " + micros(s.bounds_us[i]) : "> " + micros(s.bounds_us[i - 1]);
  };
  fill("requests", [
    ["Keyspace", x => short_name(x.keyspace)],
    ["Request", x => verbs[x.verb]],
    ["Outcome", x => span(x.outcome ? "warning" : "", outcomes[x.outcome])],
    ["Count", x => count(x.total), "number"],
    ["p50 latency", below(0.5), "number"],
    ["p99 latency", below(0.99), "number"],
  ], rows.filter(x => x.total), "No requests yet.");
}

function show_peers(s) {
  const repair_age_s = m => s.statistics["repair.compared_s_ago." + m.name];
  fill("peers", [
    ["Peer", m => short_name(m.name)],
    ["Round trip", m => m.connected ? micros(m.round_trip_us) : span("critical", "not connected"), "number"],
    ["Pending hints", m => count(s.statistics["hints.pending." + m.name] ?? 0), "number"],
    ["Last repair", m => repair_age_s(m) === undefined ? null : seconds(repair_age_s(m)) + " ago", "number"],
  ], sorted_members(s).filter(m => m.name !== s.node), "No other members.");
}

function show_workers(s) {
  const x = (name, worker) => s.statistics[`workers.${name}.${worker}`];
  fill("workers", [
    ["Worker", i => i],
    ["Utilisation", i => percent(x("utilisation", i)), "number"],
    ["Requests coordinated", i => count(x("requests", i)), "number"],
    ["Client connections", i => count(x("connections", i)), "number"],
  ], Array.from({length: s.statistics["workers.count"]}, (_, i) => i));
}

function show_state(s) {
  const x = name => s.statistics[name] ?? 0;
  fill("state", [["", row => row[0], "soft"], ["", row => row[1], "wide"]], [
    ["Node", `${s.node}, up for ${seconds(s.uptime_s)}, durability ${s.durability}`],
    ["Disk", `${bytes(x("engine.table_bytes"))} of data, ${bytes(x("engine.disk_free_bytes"))} free`],
    ["Storage shards", count(x("workers.shards"))],
    ["Storage cache", `${bytes(x("engine.cache_bytes"))} of ${bytes(x("engine.cache_max_bytes"))}`],
    ["Clock", x("clock.ahead_ms") ? `${seconds(x("clock.ahead_ms") / 1000)} ahead of the cluster`
      : x("clock.behind_ms") ? `${seconds(x("clock.behind_ms") / 1000)} behind the cluster` : "in sync"],
    ["Pending hints", x("hints.pending") ? `${count(x("hints.pending"))}, ${bytes(x("hints.bytes"))}` : "none"],
    ["Anti-entropy repair", x("repair.never_compared_peers") ? `first pass pending with ${plural(x("repair.never_compared_peers"), "member")}`
      : s.members.length > 1 ? `completed with all members ${seconds(x("repair.compared_s_ago"))} ago` : "no other members"],
    ["Rebalancing", x("moves.slots") ? `${x("moves.slots_done")} of ${x("moves.slots")} slots copied to this node` : "idle"],
    ["Raft", `${plural(x("raft.replicas"), "replica")}, ${plural(x("raft.elections"), "election")} started, ${bytes(x("raft.snapshot_bytes"))} of snapshots sent`],
    ["Actor restarts", count(x("supervisor.restarts"))]]);
}

function show_this_node({status}) {
  if (!status) return;
  show_charts(status.history);
  show_requests(status);
  show_state(status);
  show_workers(status);
  show_peers(status);
}

// Loading.

const views = new Map([["overview", show_overview], ["nodes", show_nodes], ["partitions", show_partitions],
  ["traffic", show_traffic], ["events", show_events], ["this-node", show_this_node]]);
const current_view = () => views.has(location.hash.slice(1)) ? location.hash.slice(1) : "overview";
// The responses that the page shows, and when they arrived.
let latest = null;
let latest_time = null;
let timer = null;

function draw() {
  for (const link of document.querySelectorAll("nav a"))
    link.ariaCurrent = link.hash === "#" + current_view() ? "page" : null;
  if (!latest) return;
  for (const view of document.querySelectorAll("[data-view]"))
    view.hidden = view.dataset.view !== current_view();
  show_header(latest);
  views.get(current_view())(latest);
}

async function load(path) {
  // `fetch` rejects the credentials that the page's own URL may have.
  const url = new URL(path, location.origin + location.pathname);
  const response = await fetch(url, {signal: AbortSignal.timeout(fetch_timeout_ms)});
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

async function refresh() {
  let trouble = "";
  try {
    const [cluster, status] = await Promise.all([load("cluster.json"), current_view() === "this-node" ? load("status.json") : null]);
    latest = {...cluster, status};
    latest_time = new Date().toLocaleTimeString();
    if (getSelection().isCollapsed) {
      draw();
    } else {
      // Drawing would clear the selection before the user can copy it.
      show_header(latest);
      at("source").prepend("Paused while text is selected · ");
    }
  } catch (error) {
    trouble = `No data ${latest ? "since " + latest_time : "yet"} (${error.message.trim()}). If this node is down, open another node's console.`;
  }
  at("trouble").textContent = trouble;
  at("trouble").hidden = !trouble;
  document.body.classList.toggle("stale", trouble !== "");
  clearTimeout(timer);
  // A tab in the background costs the cluster nothing.
  if (!document.hidden) timer = setTimeout(refresh, period_ms);
}

addEventListener("hashchange", () => {
  getSelection().removeAllRanges();
  draw();
  if (current_view() === "this-node") refresh();
});
addEventListener("input", draw);
document.addEventListener("visibilitychange", () => document.hidden || refresh());
draw();
refresh();
