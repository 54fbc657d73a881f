#include "covey/actors/node/clients/request_accounts.hpp"

#include "covey/actors/node/clients/client_labels.hpp"
#include "covey/core/base/printable.hpp"

#include <algorithm>

namespace covey {

user_number counted_users::number_of(std::string_view user) {
  if (user.empty())
    return {};
  auto name = core::printable_text(user, client_labels::max_bytes);
  auto all = names_.lock();
  auto position = static_cast<size_t>(std::find(all->begin(), all->end(), name)
                                      - all->begin());
  if (position == all->size() && position < capacity)
    all->push_back(position <= max_named ? name : others);
  return static_cast<user_number>(std::min(position, capacity - 1));
}

std::vector<std::string> counted_users::names() {
  return *names_.lock();
}

void request_meter::sample(const core::request_labels& labels,
                           const core::accessed_keys& keys,
                           const core::request_cost& cost, double weight) {
  // The samples of a second are far smaller, unless the surveyor has stopped.
  constexpr size_t max_waiting_bytes = 4 << 20;
  auto waiting = samples_.lock();
  if (waiting->size() < max_waiting_bytes)
    core::append_sample(labels, keys, cost, weight, *waiting);
}

void request_meter::add_totals(user_number user,
                               core::request_totals& out) const {
  const auto& own = counters_[static_cast<size_t>(user)];
  out.requests += own.requests;
  out.errors += own.errors;
  out.execution_ns += own.execution_ns;
  out.waiting_us += own.waiting_us;
}

void request_meter::take_samples(std::string& out) {
  std::string taken;
  taken.swap(*samples_.lock());
  out += taken;
}

user_totals request_accounts::by_user() {
  user_totals result;
  auto names = users_.names();
  for (size_t i = 0; i < names.size(); ++i)
    for (const auto& meter : meters_)
      meter.add_totals(static_cast<user_number>(i), result[names[i]]);
  return result;
}

std::string request_accounts::take_samples() {
  std::string result;
  for (auto& meter : meters_)
    meter.take_samples(result);
  return result;
}

} // namespace covey
