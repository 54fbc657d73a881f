// The most recent events of a node, for the console.

#pragma once

#include "covey/actors/node/guarded.hpp"
#include "covey/messages/survey.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string_view>
#include <utility>

namespace covey {

/// Thread-safe.
class event_log {
public:
  using event = wire::MemberReport::Event;

  static constexpr size_t max_events = 32;
  /// Longer texts are cut.
  static constexpr size_t max_text_bytes = 400;

  void add(uint64_t date_us, severity level, std::string_view text) {
    event x;
    x.set_date_us(date_us);
    x.set_severity(static_cast<uint32_t>(level));
    x.mutable_text()->assign(text.substr(0, max_text_bytes));
    auto events = events_.lock();
    events->push_front(std::move(x));
    if (events->size() > max_events)
      events->pop_back();
  }
  /// Appends the events to `out`, newest first.
  void copy_to(google::protobuf::RepeatedPtrField<event>& out) {
    auto events = events_.lock();
    out.Add(events->begin(), events->end());
  }

private:
  guarded<std::deque<event>> events_;
};

} // namespace covey
