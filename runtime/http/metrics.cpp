#include "covey/runtime/http/metrics.hpp"

#include "covey/actors/admin/statistics.hpp"
#include "covey/messages/status/data_centres.hpp"
#include "covey/messages/status/partition_geography.hpp"

#include <algorithm>
#include <map>
#include <sstream>
#include <utility>
#include <vector>

namespace covey::runtime {

namespace {

struct metric_family {
  /// Without the prefix `covey_`.
  std::string_view name;
  std::string_view type;
  /// For the reference page.
  std::string_view labels;
  std::string_view help;
};

/// Limits the series with the label `partition`, as their help texts say.
constexpr size_t max_partition_series = 16;

/// The metrics that do not correspond to one declared statistic.
constexpr metric_family derived_metrics[] = {
  {"node_info", "gauge", "cluster,node,version",
   "Identifies the node by its labels. Always 1."},
  {"uptime_seconds", "gauge", "",
   "Time since the node started serving requests."},
  {"member_up", "gauge", "member",
   "1 for this node and for each member it is connected to, otherwise 0."},
  {"member_slots", "gauge", "member",
   "Slots of the first keyspace for which a member is a replica."},
  {"data_centre_members", "gauge", "data_centre", "Members in a data centre."},
  {"data_centre_members_up", "gauge", "data_centre",
   "Members in a data centre that this node is connected to, counting itself."},
  {"data_centre_hints_pending", "gauge", "data_centre",
   "Hints stored on this node for members in a data centre."},
  {"data_centre_hints_bytes", "gauge", "data_centre",
   "Size of the hints stored on this node for a data centre."},
  {"data_centre_hints_waiting_seconds", "gauge", "data_centre",
   "Upper bound on the age of this node's oldest hint for a data centre."},
  {"keyspace_keys", "gauge", "keyspace",
   "Keys of a keyspace in the whole cluster."},
  {"keyspace_bytes", "gauge", "keyspace",
   "Size of one uncompressed copy of its data."},
  {"keyspace_requests_per_second", "gauge", "keyspace",
   "Its admitted requests in the whole cluster."},
  {"keyspace_quota_bytes", "gauge", "keyspace", "Its size quota, or 0."},
  {"keyspace_quota_requests_per_second", "gauge", "keyspace",
   "Its rate quota, or 0."},
  {"keyspace_stream_bytes", "gauge", "keyspace",
   "Size of the streams of its DynamoDB tables, including deleted tables. It "
   "is "
   "outside `keyspace_bytes` and the quota."},
  {"keyspace_stream_trimmed", "gauge", "keyspace",
   "1 if one of those has lost records before 24 hours within the last hour."},
  {"keyspace_evicts", "gauge", "keyspace",
   "1 if it evicts keys at its size quota."},
  {"keyspace_quota_rejections_total", "counter", "keyspace,quota",
   "Requests that this node has refused or delayed for the `size` or `rate` "
   "quota."},
  {"table_keys", "gauge", "keyspace,table", "Items of a DynamoDB table."},
  {"table_bytes", "gauge", "keyspace,table",
   "Its size, with indexes and without streams."},
  {"table_stream_bytes", "gauge", "keyspace,table", "Size of its streams."},
  {"table_stream_trimmed", "gauge", "keyspace,table",
   "1 if a stream has lost records before 24 hours within the last hour."},
  {"table_requests_per_second", "gauge", "keyspace,table",
   "As for a keyspace."},
  {"table_quota_bytes", "gauge", "keyspace,table", "Its size quota, or 0."},
  {"table_quota_requests_per_second", "gauge", "keyspace,table",
   "Its rate quota, or 0."},
  {"table_quota_rejections_total", "counter", "keyspace,table,quota",
   "As for a keyspace."},
  {"trigger_lag_seconds", "gauge", "keyspace,table,trigger",
   "Age of the oldest stream record that `covey trigger` has not delivered. It "
   "keeps growing while no copy of the trigger runs."},
  {"trigger_up", "gauge", "keyspace,table,trigger",
   "1 if the trigger has reported within 30 s, otherwise 0."},
  {"trigger_failing", "gauge", "keyspace,table,trigger",
   "1 if its last report has an error, otherwise 0."},
  {"trigger_delivered_records_total", "counter", "keyspace,table,trigger",
   "Records that it has delivered since it was created."},
  {"trigger_set_aside_records_total", "counter", "keyspace,table,trigger",
   "Records that it has set aside since it was created."},
  {"balancing_paused", "gauge", "",
   "1 after `covey balance pause`, otherwise 0."},
  {"old_data_directories", "gauge", "",
   "Data directories that this node has moved aside, and that still exist."},
  {"keyspace_leaders", "gauge", "keyspace,data_centre",
   "Partitions of a linearizable keyspace that this node leads, with the "
   "node's data centre."},
  {"keyspace_misplaced_leaders", "gauge", "keyspace",
   "Partitions that this node leads although another data centre should."},
  {"keyspace_cost_ratio", "gauge", "keyspace",
   "Execution time per second of this node's leaders. 1 is a whole worker."},
  {"keyspace_locked_keys", "gauge", "keyspace",
   "Keys that transactions across partitions have locked at this node's "
   "leaders."},
  {"keyspace_oldest_lock_seconds", "gauge", "keyspace",
   "Age of the oldest lock at this node's leaders."},
  {"keyspace_waiting_splits", "gauge", "keyspace,reason",
   "Splits and merges at this node's leaders that wait for `locks` or "
   "`snapshots`, or have an `obstacle` that `covey status` names."},
  {"partition_cost_ratio", "gauge", "keyspace,partition",
   "Execution time per second of the 16 busiest partitions that this node "
   "leads."},
  {"partition_bytes", "gauge", "keyspace,partition",
   "Size of the 16 largest partitions that this node leads."},
  {"request_duration_seconds", "histogram", "keyspace,verb,outcome",
   "Latency of client requests inside this node, from admission to response."},
  {"port_request_duration_seconds", "histogram", "protocol,verb,outcome",
   "The same requests by port: `native`, `redis`, `memcached` or `dynamodb`."},
  {"dynamodb_request_duration_seconds", "histogram", "operation,outcome",
   "Latency of DynamoDB requests inside this node. The outcome is `ok` or the "
   "type of the error."},
  {"user_requests_total", "counter", "user",
   "Requests of a user on all ports of this node. The label is empty for "
   "clients without a user, and `(others)` after the first 100 users."},
  {"user_errors_total", "counter", "user",
   "Requests of a user that were refused or have failed."},
  {"user_execution_seconds_total", "counter", "user",
   "Time for which the requests of a user have executed, on any node."},
  {"user_waiting_seconds_total", "counter", "user",
   "Time for which the requests of a user have waited for other requests, the "
   "network and the disks."},
  {"statistic", "untyped", "name",
   "A statistic that has no metric of its own. Normally absent."},
};

const metric_family& derived_metric(std::string_view name) {
  const auto* found
    = std::find_if(std::begin(derived_metrics), std::end(derived_metrics),
                   [name](const auto& x) {
                     return x.name == name;
                   });
  COVEY_CHECK(found != std::end(derived_metrics));
  return *found;
}

metric_family family_of(const statistic_info& info) {
  return {info.metric, info.kind == metric_kind::counter ? "counter" : "gauge",
          info.label(), info.help};
}

/// Exact, unlike a floating-point number.
std::string number(uint64_t x, statistic_unit unit) {
  x *= unit.factor;
  auto result = std::to_string(x / unit.divisor);
  if (x % unit.divisor == 0)
    return result;
  // The divisor's zeros keep those in front of the decimals.
  auto decimals = std::to_string(unit.divisor + x % unit.divisor).substr(1);
  decimals.erase(decimals.find_last_not_of('0') + 1);
  return result + '.' + decimals;
}

std::string label(std::string_view name, std::string_view value) {
  return std::string{name} + "=\"" + escape_label(value) + '"';
}

/// Metrics in the order in which they are first met: all samples of one must
/// stand together.
class exposition {
public:
  void add(const metric_family& metric, const std::string& labels,
           const std::string& value) {
    family(metric) += sample(metric.name, labels, value);
  }
  std::string& family(const metric_family& metric) {
    auto [i, fresh] = places_.emplace(metric.name, families_.size());
    if (fresh) {
      auto name = "covey_" + std::string{metric.name};
      families_.push_back("# HELP " + name + ' ' + std::string{metric.help}
                          + "\n# TYPE " + name + ' ' + std::string{metric.type}
                          + '\n');
    }
    return families_[i->second];
  }
  static std::string sample(std::string_view metric, const std::string& labels,
                            const std::string& value) {
    auto result = "covey_" + std::string{metric};
    if (!labels.empty())
      result += '{' + labels + '}';
    return result + ' ' + value + '\n';
  }
  std::string str() const {
    std::string result;
    for (const auto& x : families_)
      result += x;
    return result;
  }

private:
  std::map<std::string, size_t> places_;
  std::vector<std::string> families_;
};

/// A member and its replacement share a name, but a series may occur only once.
/// Folds rows of the same name into the first of them.
template <class Row, class Merge>
std::vector<Row>
merged_by_name(const google::protobuf::RepeatedPtrField<Row>& rows,
               Merge merge) {
  std::vector<Row> result;
  std::map<std::string_view, size_t> places;
  for (const auto& row : rows) {
    auto [i, fresh] = places.emplace(row.name(), result.size());
    if (fresh)
      result.push_back(row);
    else
      merge(result[i->second], row);
  }
  return result;
}

void add_overview(const wire::StatusReply& status, exposition& out) {
  out.add(derived_metric("node_info"),
          label("cluster", status.cluster()) + ','
            + label("node", status.node()) + ','
            + label("version", status.version()),
          "1");
  out.add(derived_metric("uptime_seconds"), {},
          std::to_string(status.uptime_s()));
  auto merge = [](auto& first, const auto& other) {
    first.set_up(first.up() || other.up());
    first.set_slots(std::max(first.slots(), other.slots()));
  };
  for (const auto& m : merged_by_name(status.members(), merge)) {
    auto member = label("member", m.name());
    out.add(derived_metric("member_up"), member, m.up() ? "1" : "0");
    out.add(derived_metric("member_slots"), member, std::to_string(m.slots()));
  }
}

void add_data_centres(const wire::StatusReply& status, exposition& out) {
  for (const auto& x : data_centres_of(status, is_connected)) {
    auto add = [&](const char* metric, uint64_t value) {
      out.add(derived_metric(metric), label("data_centre", x.name),
              std::to_string(value));
    };
    add("data_centre_members", x.members());
    add("data_centre_members_up", x.up.size());
    add("data_centre_hints_pending", x.lacks.hints);
    add("data_centre_hints_bytes", x.lacks.bytes);
    add("data_centre_hints_waiting_seconds", x.lacks.waiting_s);
  }
}

/// `x` is the status of a keyspace or a table.
template <class Status>
void add_usage(const std::string& prefix, const std::string& labels,
               const Status& x, exposition& out) {
  auto add = [&](const char* metric, uint64_t value, const char* quota = "") {
    out.add(derived_metric(prefix + metric),
            labels + (*quota != 0 ? ',' + label("quota", quota) : ""),
            std::to_string(value));
  };
  // After a restart, a size of 0 would look like lost data.
  if (x.usage().complete() || x.usage().bytes() != 0) {
    add("keys", x.usage().keys());
    add("bytes", x.usage().bytes());
  }
  add("stream_bytes", x.usage().stream_bytes());
  add("stream_trimmed", x.usage().stream_trimmed() ? 1 : 0);
  add("requests_per_second", x.usage().requests_per_second());
  add("quota_bytes", uint64_t{x.quota().max_mb()} << 20);
  add("quota_requests_per_second", x.quota().max_rate());
  add("quota_rejections_total", x.usage().size_rejections(), "size");
  add("quota_rejections_total", x.usage().rate_rejections(), "rate");
}

void add_keyspaces(const wire::StatusReply& status, exposition& out) {
  for (const auto& x : status.keyspaces()) {
    add_usage("keyspace_", label("keyspace", x.name()), x, out);
    auto evicts
      = x.has_eviction() && x.eviction() != core::eviction_policy_names.front();
    out.add(derived_metric("keyspace_evicts"), label("keyspace", x.name()),
            evicts ? "1" : "0");
  }
  for (const auto& x : status.tables())
    add_usage("table_",
              label("keyspace", x.keyspace()) + ',' + label("table", x.name()),
              x, out);
}

void add_triggers(const wire::StatusReply& status, exposition& out) {
  for (const auto& x : status.triggers()) {
    auto labels = label("keyspace", x.keyspace()) + ','
                  + label("table", x.table()) + ','
                  + label("trigger", x.name());
    auto add = [&](const char* metric, uint64_t value,
                   statistic_unit unit = statistic_units::number) {
      out.add(derived_metric(metric), labels, number(value, unit));
    };
    add("trigger_lag_seconds", x.lag_ms(), statistic_units::milliseconds);
    add("trigger_up", x.silent() ? 0 : 1);
    add("trigger_failing", x.problem().empty() ? 0 : 1);
    add("trigger_delivered_records_total", x.delivered());
    add("trigger_set_aside_records_total", x.set_aside());
  }
}

/// Of the partitions of one keyspace that a node leads.
struct leader_totals {
  uint64_t leaders = 0;
  uint64_t misplaced = 0;
  uint64_t cost_us = 0;
  uint64_t locked_keys = 0;
  uint64_t oldest_lock_ms = 0;
  uint64_t awaiting_locks = 0;
  uint64_t awaiting_snapshots = 0;
  uint64_t obstructed = 0;

  void add(const wire::PartitionStatus& x, const leader_locations& locations) {
    ++leaders;
    misplaced += locations.better_data_centre(x).empty() ? 0 : 1;
    cost_us += x.cost_us();
    locked_keys += x.locked_keys();
    oldest_lock_ms = std::max(oldest_lock_ms, x.oldest_lock_ms());
    awaiting_locks += x.split_awaits_locks() ? 1 : 0;
    awaiting_snapshots += x.split_awaits_snapshots() ? 1 : 0;
    obstructed += x.split_obstacle().empty() ? 0 : 1;
  }
};

void add_leaders(const wire::StatusReply& status, exposition& out) {
  out.add(derived_metric("balancing_paused"), {},
          status.balance().paused() ? "1" : "0");
  leader_locations locations{status};
  std::map<std::string, leader_totals> totals;
  for (const auto& x : status.partitions())
    if (x.leader() == status.node())
      totals[x.keyspace()].add(x, locations);
  auto here
    = ',' + label("data_centre", locations.data_centre_of(status.node()));
  for (const auto& k : status.keyspaces()) {
    if (k.partitions() == 0)
      continue;
    auto add = [&](const char* metric, uint64_t value,
                   statistic_unit unit = statistic_units::number,
                   const std::string& more_labels = {}) {
      out.add(derived_metric(metric), label("keyspace", k.name()) + more_labels,
              number(value, unit));
    };
    auto add_splits = [&add](const char* reason, uint64_t count) {
      add("keyspace_waiting_splits", count, statistic_units::number,
          ',' + label("reason", reason));
    };
    const auto& x = totals[k.name()];
    add("keyspace_leaders", x.leaders, statistic_units::number, here);
    add("keyspace_misplaced_leaders", x.misplaced);
    add("keyspace_cost_ratio", x.cost_us, statistic_units::microseconds);
    add("keyspace_locked_keys", x.locked_keys);
    add("keyspace_oldest_lock_seconds", x.oldest_lock_ms,
        statistic_units::milliseconds);
    if (k.splits().empty())
      continue;
    add_splits("locks", x.awaiting_locks);
    add_splits("snapshots", x.awaiting_snapshots);
    add_splits("obstacle", x.obstructed);
  }
}

/// Adds the highest values of `field` among the partitions that the node leads.
template <class Field>
void add_top_partitions(const wire::StatusReply& status, const char* metric,
                        Field field, statistic_unit unit, exposition& out) {
  std::vector<const wire::PartitionStatus*> led;
  for (const auto& x : status.partitions())
    if (x.leader() == status.node())
      led.push_back(&x);
  std::stable_sort(led.begin(), led.end(), [field](auto* x, auto* y) {
    return (x->*field)() > (y->*field)();
  });
  led.resize(std::min(led.size(), max_partition_series));
  for (const auto* x : led)
    out.add(derived_metric(metric),
            label("keyspace", x->keyspace()) + ','
              + label("partition", std::to_string(x->partition())),
            number((x->*field)(), unit));
}

void add_statistic(const wire::Statistic& x, exposition& out) {
  const auto* info = find_statistic(x.name());
  if (info == nullptr) {
    out.add(derived_metric("statistic"), label("name", x.name()),
            std::to_string(x.value()));
    return;
  }
  auto suffix = x.name().substr(info->name.size());
  out.add(family_of(*info),
          suffix.empty() ? std::string{} : label(info->label(), suffix),
          number(x.value(), info->unit));
}

void add_histogram(const std::string& metric, const latency_histogram& x,
                   const std::string& labels, std::string& out) {
  std::string lines;
  uint64_t total = 0;
  for (size_t i = 0; i < latency_histogram::buckets; ++i) {
    total += x.count(i);
    auto bound = i < latency_histogram::bounds_us.size()
                   ? number(latency_histogram::bounds_us[i],
                            statistic_units::microseconds)
                   : "+Inf";
    lines += exposition::sample(metric + "_bucket",
                                labels + ',' + label("le", bound),
                                std::to_string(total));
  }
  // What was never counted would be most of the text.
  if (total == 0)
    return;
  out += lines;
  out += exposition::sample(metric + "_sum", labels,
                            number(x.sum_us(), statistic_units::microseconds));
  out += exposition::sample(metric + "_count", labels, std::to_string(total));
}

/// Adds a histogram for each verb and outcome, whose first label is `owner`.
void add_histograms(const std::string& metric, const keyspace_latencies& x,
                    const std::string& owner, std::string& out) {
  constexpr std::pair<client_verb, const char*> verbs[]
    = {{client_verb::put, "put"},
       {client_verb::get, "get"},
       {client_verb::scan, "scan"}};
  constexpr std::pair<request_outcome, const char*> outcomes[]
    = {{request_outcome::ok, "ok"},
       {request_outcome::invalid, "invalid"},
       {request_outcome::refused, "refused"},
       {request_outcome::timed_out, "timed_out"},
       {request_outcome::failed, "failed"}};
  for (const auto& [verb, verb_name] : verbs)
    for (const auto& [outcome, outcome_name] : outcomes)
      add_histogram(metric, x.at(verb, outcome),
                    owner + ',' + label("verb", verb_name) + ','
                      + label("outcome", outcome_name),
                    out);
}

void add_latencies(const worker_latencies& latencies, exposition& out) {
  const std::string metric = "request_duration_seconds";
  auto& text = out.family(derived_metric(metric));
  for (const auto& keyspace : merge_latencies(latencies))
    add_histograms(metric, keyspace, label("keyspace", keyspace.name()), text);
}

void add_port_latencies(const worker_latencies& latencies, exposition& out) {
  std::map<std::string, keyspace_latencies> by_protocol;
  for (const auto& worker : latencies) {
    auto& sum
      = by_protocol.try_emplace(worker->protocol(), 0, "").first->second;
    for (size_t i = 0; i < worker->size(); ++i)
      sum.add(worker->at(i));
  }
  const std::string metric = "port_request_duration_seconds";
  auto& text = out.family(derived_metric(metric));
  for (const auto& [protocol, sum] : by_protocol)
    add_histograms(metric, sum, label("protocol", protocol), text);
}

void add_operations(const worker_latencies& latencies, exposition& out) {
  std::map<std::string, latency_histogram> by_labels;
  for (const auto& worker : latencies)
    for (size_t i = 0; i < worker->operations.size(); ++i) {
      const auto& x = worker->operations.at(i);
      by_labels[label("operation", x.operation) + ','
                + label("outcome", x.outcome)]
        .add(x.histogram);
    }
  const std::string metric = "dynamodb_request_duration_seconds";
  for (const auto& [labels, histogram] : by_labels)
    add_histogram(metric, histogram, labels,
                  out.family(derived_metric(metric)));
}

void add_user_totals(const user_totals& users, exposition& out) {
  auto seconds = statistic_units::microseconds;
  for (const auto& [name, x] : users) {
    auto labels = label("user", name);
    out.add(derived_metric("user_requests_total"), labels,
            std::to_string(x.requests));
    out.add(derived_metric("user_errors_total"), labels,
            std::to_string(x.errors));
    out.add(derived_metric("user_execution_seconds_total"), labels,
            number(x.execution_ns / 1000, seconds));
    out.add(derived_metric("user_waiting_seconds_total"), labels,
            number(x.waiting_us, seconds));
  }
}

/// Stands for the suffix of a statistic's name in the reference.
const char* placeholder_of(const statistic_info& info) {
  if (info.label().empty())
    return "";
  return info.label() == "worker" ? "WORKER" : "MEMBER";
}

/// Writes the cell with a metric's name and labels, and begins the next cell.
void write_metric_cell(const metric_family& metric, std::ostream& out) {
  out << "| `covey_" << metric.name;
  if (!metric.labels.empty())
    out << '{' << metric.labels << '}';
  out << "` | ";
}

constexpr const char* metrics_introduction = R"(# Statistics and metrics

Generated by `coveyd --reference=metrics`. To collect these values, see
[Monitor a cluster](../how-to/monitor.md).

`covey status --json` reports each **statistic** in the unit shown. The HTTP
port's `/metrics` reports it as a Prometheus **metric**, converted to seconds or
bytes. Braces list a metric's labels. `MEMBER` stands for a member's name, and
`WORKER` for a worker's number, counted from 0. Values describe the node that
responds. Counters reset when it restarts. Unless a type is given, a metric is a
counter if its name ends in `_total`, and otherwise a gauge.
)";

constexpr const char* histogram_description = R"(
A histogram consists of three metrics, such as `covey_request_duration_seconds_bucket`,
`covey_request_duration_seconds_sum` and `covey_request_duration_seconds_count`.
A series appears with its first request.

- `operation` is that of the DynamoDB API, such as `PutItem`, or `unknown`.
- `verb` is `put` (any write), `get` or `scan`.
- Beside a `verb`, `outcome` is `ok`, `invalid`, `refused`, `timed_out` or `failed`.
)";

} // namespace

std::string metrics_reference() {
  std::map<std::string_view, std::vector<statistic_info>> sections;
  for (const auto& info : all_statistics())
    sections[info.name.substr(0, info.name.find('.'))].push_back(info);
  std::ostringstream out;
  out << metrics_introduction;
  for (const auto& [section, rows] : sections) {
    out << "\n## " << section << "\n\n"
        << "| Statistic | Metric | Description |\n| --- | --- | --- |\n";
    for (const auto& info : rows) {
      out << "| `" << info.name << placeholder_of(info) << "` ";
      if (info.unit.name != statistic_units::number.name)
        out << '(' << info.unit.name << ") ";
      write_metric_cell(family_of(info), out);
      out << info.help << " |\n";
    }
  }
  out << "\n## Other metrics\n\n"
      << "| Metric | Type | Description |\n| --- | --- | --- |\n";
  for (const auto& metric : derived_metrics) {
    write_metric_cell(metric, out);
    out << metric.type << " | " << metric.help << " |\n";
  }
  out << histogram_description << "- `keyspace` is `"
      << request_latencies::others << "` for all keyspaces after the first "
      << request_latencies::max_keyspaces << " that a port uses on a worker.\n"
      << "- The bucket bounds in seconds (`le`) are ";
  for (auto bound : latency_histogram::bounds_us)
    out << number(bound, statistic_units::microseconds) << ", ";
  out << "+Inf.\n";
  return out.str();
}

std::string escape_label(std::string_view text) {
  std::string result;
  for (auto c : text)
    if (c == '\n')
      result += "\\n";
    else if (c == '\\' || c == '"')
      (result += '\\') += c;
    else
      result += c;
  return result;
}

std::string metrics_text(const wire::StatusReply& status,
                         const worker_latencies& latencies,
                         const user_totals& users) {
  exposition out;
  add_overview(status, out);
  add_data_centres(status, out);
  add_keyspaces(status, out);
  add_triggers(status, out);
  add_leaders(status, out);
  out.add(derived_metric("old_data_directories"), {},
          std::to_string(status.erasure().set_aside_size()));
  add_top_partitions(status, "partition_cost_ratio",
                     &wire::PartitionStatus::cost_us,
                     statistic_units::microseconds, out);
  add_top_partitions(status, "partition_bytes", &wire::PartitionStatus::bytes,
                     statistic_units::bytes, out);
  auto merge = [](auto& first, const auto& other) {
    first.set_value(std::max(first.value(), other.value()));
  };
  for (const auto& x : merged_by_name(status.statistics(), merge))
    add_statistic(x, out);
  add_latencies(latencies, out);
  add_port_latencies(latencies, out);
  add_operations(latencies, out);
  add_user_totals(users, out);
  return out.str();
}

} // namespace covey::runtime
