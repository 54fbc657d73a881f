#include "covey/tests/simulation/checks/merge_history.hpp"

#include <algorithm>
#include <array>

namespace covey::simulation {

namespace {

using merge_kind = merge_event::kind;

bool has_name(const merge_event& x, const std::string& name) {
  return std::any_of(x.elements.begin(), x.elements.end(), [&](const auto& e) {
    return e.first == name;
  });
}

size_t occurrences(const merge_event& x, const merge_element& e) {
  return static_cast<size_t>(
    std::count(x.elements.begin(), x.elements.end(), e));
}

bool adds_elements(const merge_event& x) {
  return x.what == merge_kind::add || x.what == merge_kind::increment;
}

std::string element_text(const merge_element& e) {
  return e.second.empty() ? e.first : e.first + "=" + e.second;
}

std::string event_text(const merge_event& x) {
  static const std::array<std::string, 5> kinds{"add", "increment", "remove",
                                                "expire", "read"};
  static const std::array<std::string, 3> results{"unknown", "ok", "refused"};
  auto text = kinds.at(static_cast<size_t>(x.what));
  for (const auto& e : x.elements)
    text += " " + element_text(e);
  if (x.context)
    text += " with the context of #" + std::to_string(*x.context);
  if (x.what == merge_kind::expire)
    text += " at " + std::to_string(x.due_us / 1000) + " ms";
  return text + ": " + results.at(static_cast<size_t>(x.result)) + ", "
         + std::to_string(x.start_us / 1000) + " to "
         + std::to_string(x.end_us / 1000) + " ms, level "
         + std::to_string(x.access) + (x.by_replicas ? "" : ", sloppy")
         + (x.settled ? ", settled" : "");
}

class merge_checker {
public:
  merge_checker(const std::vector<merge_event>& events,
                const merge_rules& rules)
    : events_(events), rules_(rules) {}

  /// What is wrong with the result of `read`; empty if nothing is.
  std::string check(const merge_event& read) const {
    for (const auto& e : read.elements) {
      if (occurrences(read, e) > 1)
        return "counts " + element_text(e) + " more than once";
      auto is_source = [&](const merge_event& x) {
        return may_have_written(x, e, read);
      };
      if (!any(is_source))
        return "returns " + element_text(e) + ", which was never written";
      if (!any([&](const merge_event& x) {
            return is_source(x) && !is_gone(x, e, read);
          }))
        return "returns " + element_text(e) + ", which was removed";
    }
    for (const auto& x : events_)
      if (adds_elements(x) && is_visible(x, read))
        for (const auto& e : x.elements)
          if (is_lost(x, e, read))
            return "lacks " + element_text(e)
                   + ", which no remove can have observed";
    return {};
  }

private:
  /// Refused requests have no effect.
  template <class Predicate>
  bool any(Predicate matches) const {
    return std::any_of(events_.begin(), events_.end(), [&](const auto& x) {
      return x.result != outcome::refused && matches(x);
    });
  }

  static bool may_have_written(const merge_event& x, const merge_element& e,
                               const merge_event& read) {
    return adds_elements(x) && x.start_us <= read.end_us
           && occurrences(x, e) > 0;
  }

  /// Whether `later` must have seen the write. Writes read at their own level.
  bool is_visible(const merge_event& write, const merge_event& later) const {
    return write.result == outcome::acknowledged
           && write.end_us < later.start_us
           && (later.settled
               || (write.by_replicas
                   && rules_.overlaps[write.access][later.access]));
  }

  bool is_lost(const merge_event& write, const merge_element& e,
               const merge_event& read) const {
    auto is_present = write.what == merge_kind::increment
                        ? occurrences(read, e) > 0
                        : has_name(read, e.first);
    return !is_present && !any([&](const merge_event& x) {
      return x.start_us <= read.end_us && may_remove(x, write, e.first, read);
    });
  }

  bool may_remove(const merge_event& x, const merge_event& write,
                  const std::string& name, const merge_event& read) const {
    if (x.what == merge_kind::expire)
      return x.due_us <= read.end_us + rules_.clock_error_us
             && write.start_us
                  <= std::max(x.due_us, x.end_us) + rules_.clock_error_us;
    return x.what == merge_kind::remove
           && (x.elements.empty() || has_name(x, name))
           && write.start_us <= (x.context ? events_[*x.context] : x).end_us;
  }

  /// Whether `read` must not return `e` on account of `write`.
  bool is_gone(const merge_event& write, const merge_element& e,
               const merge_event& read) const {
    return any([&](const merge_event& x) {
      if (!clears(x, e.first) || !must_observe(x, write, e)
          || !is_in_effect(x, read))
        return false;
      // An increment that misses a reset brings back its writer's whole total.
      return !any([&](const merge_event& other) {
        return other.what == merge_kind::increment && has_name(other, e.first)
               && other.start_us <= read.end_us
               && !must_observe(x, other, other.elements.front())
               && !is_in_effect(x, other);
      });
    });
  }

  /// Whether `x` ends all elements of this name that it observes.
  bool clears(const merge_event& x, const std::string& name) const {
    switch (x.what) {
      case merge_kind::increment:
        return false;
      case merge_kind::read:
        return x.settled && !has_name(x, name);
      case merge_kind::expire:
        return !may_be_cancelled(x);
      default:
        return (x.elements.empty() || has_name(x, name))
               && !may_skip_expired(x);
    }
  }

  /// Another expiry, a SET, or a remove that empties the key can cancel it.
  bool may_be_cancelled(const merge_event& expire) const {
    return any([&](const merge_event& x) {
      auto is_set = x.what == merge_kind::add && has_name(x, "");
      return &x != &expire && !is_visible(x, expire)
             && (is_set || x.what == merge_kind::remove
                 || x.what == merge_kind::expire);
    });
  }

  /// SREM and HDEL change nothing in a key that has expired at their replica. A
  /// concurrent extension then reveals the element again.
  bool may_skip_expired(const merge_event& x) const {
    return x.what == merge_kind::remove && !x.elements.empty()
           && any([&](const merge_event& other) {
                return other.what == merge_kind::expire
                       && other.due_us <= x.end_us + rules_.clock_error_us;
              });
  }

  bool must_observe(const merge_event& x, const merge_event& write,
                    const merge_element& e) const {
    if (x.settled)
      return write.end_us < x.start_us;
    if (!x.context)
      return is_visible(write, x);
    const auto& read = events_[*x.context];
    return is_visible(write, read)
           || (occurrences(read, e) > 0 && !any([&](const merge_event& other) {
                 return &other != &write && may_have_written(other, e, read);
               }));
  }

  /// Whether `later` must see that `x` has ended the elements it observed.
  bool is_in_effect(const merge_event& x, const merge_event& later) const {
    // A settled read may have found the key expired by a clock that is ahead.
    if (x.settled)
      return x.end_us + rules_.clock_error_us < later.start_us;
    return is_visible(x, later)
           && (x.what != merge_kind::expire
               || std::max(x.due_us, x.end_us) + rules_.clock_error_us
                    < later.start_us);
  }

  const std::vector<merge_event>& events_;
  const merge_rules& rules_;
};

} // namespace

std::string check_merges(const std::vector<merge_event>& events,
                         const merge_rules& rules) {
  merge_checker checker{events, rules};
  for (size_t i = 0; i < events.size(); ++i) {
    const auto& x = events[i];
    if (x.what != merge_kind::read || x.result != outcome::acknowledged)
      continue;
    auto text = checker.check(x);
    if (text.empty())
      continue;
    for (size_t j = 0; j < events.size(); ++j)
      text += "; #" + std::to_string(j) + " " + event_text(events[j]);
    return "read #" + std::to_string(i) + " " + text;
  }
  return {};
}

} // namespace covey::simulation
