#include "covey/runtime/audit_log.hpp"

#include "covey/core/base/text.hpp"
#include "covey/runtime/logging.hpp"

namespace covey::runtime {

std::string audit_log::line_for(const audit_entry& x, uint64_t date_us) {
  using kind = audit_entry::kind;
  constexpr std::array events{"login", "failed_login", "refusal", "admin"};
  // A refusal can quote a client's request.
  constexpr size_t max_refusal_bytes = 1024;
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
  auto limit = x.what == kind::admin ? x.text.size() : max_refusal_bytes;
  json_line out{date_us};
  out.add("node", node_);
  out.add("event", events.at(index));
  out.add("port", core::lower(x.port));
  out.add("user", x.user.substr(0, max_refusal_bytes));
  out.add("address", x.address);
  out.add("text", x.text.substr(0, limit));
  if (x.outcome != nullptr)
    out.add("outcome", x.outcome);
  if (suppressed != 0)
    out.add("suppressed", suppressed);
  return out.text();
}

} // namespace covey::runtime
