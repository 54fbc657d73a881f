#include "covey/runtime/audit_log.hpp"

#include "covey/core/base/text.hpp"
#include "covey/runtime/node_clocks.hpp"

#include <memory>

namespace covey::runtime {

namespace {

constexpr std::array audit_events{"login", "failed_login", "refusal", "admin"};

/// Null without an audit log. Set before any other thread uses it.
std::shared_ptr<audit_log> process_audit_log;

} // namespace

json_line audit_log::begin_line(const char* event, const audit_entry& x,
                                uint64_t date_us) const {
  // A refusal can quote a client's request.
  constexpr size_t max_refusal_bytes = 1024;
  auto limit
    = x.what == audit_entry::kind::admin ? x.text.size() : max_refusal_bytes;
  json_line out{date_us};
  out.add("node", node_);
  out.add("event", event);
  out.add("port", core::lower(x.port));
  out.add("user", x.user.substr(0, max_refusal_bytes));
  out.add("address", x.address);
  out.add("text", x.text.substr(0, limit));
  return out;
}

std::string audit_log::line_for(const audit_entry& x, uint64_t date_us) {
  using kind = audit_entry::kind;
  auto index = static_cast<size_t>(x.what);
  uint64_t suppressed = 0;
  if (x.what != kind::admin) {
    std::lock_guard<std::mutex> guard{mutex_};
    auto& count = (x.user.empty() ? anonymous_counts_ : counts_).at(index);
    if (auto second = date_us / 1'000'000; count.second != second)
      count = {second, 0, count.suppressed};
    if (++count.written
        > (x.what == kind::login ? max_logins_per_s : max_failures_per_s)) {
      ++count.suppressed;
      return {};
    }
    suppressed = std::exchange(count.suppressed, 0);
  }
  auto out = begin_line(audit_events.at(index), x, date_us);
  if (x.outcome != nullptr)
    out.add("outcome", x.outcome);
  if (suppressed != 0)
    out.add("suppressed", suppressed);
  return out.text();
}

std::vector<std::string> audit_log::summaries(uint64_t date_us, bool is_last) {
  const audit_entry entry{{}, "", {}, {}, "lines beyond the rate limit"};
  std::vector<std::string> result;
  std::lock_guard<std::mutex> guard{mutex_};
  for (auto* counts : {&counts_, &anonymous_counts_})
    for (size_t i = 0; i < counts->size(); ++i) {
      auto& count = counts->at(i);
      if (count.suppressed == 0
          || (count.second == date_us / 1'000'000 && !is_last))
        continue;
      auto out = begin_line(audit_events.at(i), entry, date_us);
      out.add("suppressed", std::exchange(count.suppressed, 0));
      result.push_back(out.text());
    }
  return result;
}

std::string audit_log::notice_of_dropped(uint64_t count,
                                         uint64_t date_us) const {
  auto out = begin_line(
    "dropped", {{}, "", {}, {}, "the file or its reader did not take lines"},
    date_us);
  out.add("dropped", count);
  return out.text();
}

std::string start_audit_log(const std::string& file, const std::string& node) {
  auto log = std::make_shared<audit_log>(node);
  auto error = open_audit_file(file, [log](uint64_t dropped) {
    return log->notice_of_dropped(dropped, wall_us()) + '\n';
  });
  if (error.empty())
    process_audit_log = std::move(log);
  return error;
}

void write_audit(const audit_entry& x) {
  if (!process_audit_log)
    return;
  if (auto line = process_audit_log->line_for(x, wall_us()); !line.empty())
    write_audit_line(line);
}

void write_audit_summaries(bool is_last) {
  if (!process_audit_log)
    return;
  for (const auto& line : process_audit_log->summaries(wall_us(), is_last))
    write_audit_line(line);
}

} // namespace covey::runtime
