#include "covey/runtime/http/metrics.hpp"

#include "covey/messages/data_centres.hpp"
#include "covey/runtime/http/metric_names.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace covey::runtime {

namespace {

constexpr metric_unit in_micros{1, 1'000'000};

/// Exact, unlike a floating-point number.
std::string number(uint64_t x, metric_unit unit) {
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
  void add(std::string_view metric, const char* type, std::string_view help,
           const std::string& labels, const std::string& value) {
    family(metric, type, help) += sample(metric, labels, value);
  }
  std::string& family(std::string_view metric, const char* type,
                      std::string_view help) {
    auto [i, fresh] = places_.emplace(std::string{metric}, families_.size());
    if (fresh) {
      auto name = "covey_" + std::string{metric};
      families_.push_back("# HELP " + name + ' ' + std::string{help}
                          + "\n# TYPE " + name + ' ' + type + '\n');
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
  out.add("node_info", "gauge", "What runs here; always 1.",
          label("cluster", status.cluster()) + ','
            + label("node", status.node()) + ','
            + label("version", status.version()),
          "1");
  out.add("uptime_seconds", "gauge", "Since the node began to serve.", {},
          std::to_string(status.uptime_s()));
  auto merge = [](auto& first, const auto& other) {
    first.set_up(first.up() || other.up());
    first.set_slots(std::max(first.slots(), other.slots()));
  };
  for (const auto& m : merged_by_name(status.members(), merge)) {
    auto member = label("member", m.name());
    out.add("member_up", "gauge",
            "Whether this node is connected to a member, or is it.", member,
            m.up() ? "1" : "0");
    out.add("member_slots", "gauge",
            "Slots that a member is a home of, in the first keyspace.", member,
            std::to_string(m.slots()));
  }
}

void add_data_centres(const wire::StatusReply& status, exposition& out) {
  for (const auto& x : data_centres_of(status, is_connected)) {
    auto add = [&](const char* metric, const char* help, uint64_t value) {
      out.add(metric, "gauge", help, label("data_centre", x.name),
              std::to_string(value));
    };
    add("data_centre_members", "Members in a data centre.", x.members());
    add("data_centre_members_up",
        "Members in a data centre that this node is connected to, or is.",
        x.up.size());
    add("data_centre_hints_pending",
        "Hints that this node keeps for members in a data centre.",
        x.lacks.hints);
    add("data_centre_hints_bytes",
        "Bytes of the hints that this node keeps for a data centre.",
        x.lacks.bytes);
    add("data_centre_hints_waiting_seconds",
        "How long the oldest hint for a data centre may have waited here.",
        x.lacks.waiting_s);
  }
}

void add_statistic(const wire::Statistic& x, exposition& out) {
  std::string_view member;
  const auto* known = find_metric(x.name(), member);
  if (known == nullptr)
    out.add("statistic", "untyped", "A statistic of the node's status.",
            label("name", x.name()), std::to_string(x.value()));
  else
    out.add(
      known->metric, known->kind == metric_kind::count ? "counter" : "gauge",
      known->help, member.empty() ? std::string{} : label("member", member),
      number(x.value(), known->unit));
}

void add_histogram(const latency_histogram& x, const std::string& labels,
                   std::string& out) {
  std::string lines;
  uint64_t total = 0;
  for (size_t i = 0; i < latency_histogram::buckets; ++i) {
    total += x.count(i);
    auto bound = i < latency_histogram::bounds_us.size()
                   ? number(latency_histogram::bounds_us[i], in_micros)
                   : "+Inf";
    lines += exposition::sample("request_duration_seconds_bucket",
                                labels + ',' + label("le", bound),
                                std::to_string(total));
  }
  // What was never counted would be most of the text.
  if (total == 0)
    return;
  out += lines;
  out += exposition::sample("request_duration_seconds_sum", labels,
                            number(x.sum_us(), in_micros));
  out += exposition::sample("request_duration_seconds_count", labels,
                            std::to_string(total));
}

void add_latencies(const request_latencies& latencies, exposition& out) {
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
  auto& text = out.family("request_duration_seconds", "histogram",
                          "How long client requests took in this node.");
  for (size_t i = 0; i < latencies.size(); ++i) {
    const auto& keyspace = latencies.at(i);
    for (const auto& [verb, verb_name] : verbs)
      for (const auto& [outcome, outcome_name] : outcomes)
        add_histogram(keyspace.at(verb, outcome),
                      label("keyspace", keyspace.name()) + ','
                        + label("verb", verb_name) + ','
                        + label("outcome", outcome_name),
                      text);
  }
}

} // namespace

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
                         const request_latencies& latencies) {
  exposition out;
  add_overview(status, out);
  add_data_centres(status, out);
  auto merge = [](auto& first, const auto& other) {
    first.set_value(std::max(first.value(), other.value()));
  };
  for (const auto& x : merged_by_name(status.statistics(), merge))
    add_statistic(x, out);
  add_latencies(latencies, out);
  return out.str();
}

} // namespace covey::runtime
