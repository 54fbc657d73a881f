// Clients that scan the keys of `append_clients`, and take snapshots of them.

#pragma once

#include "covey/tests/actors/linearizable/append_clients.hpp"
#include "covey/tests/actors/linearizable/large_values.hpp"

namespace covey::test {

/// A page is one read of the range that it covers, absent keys included. All
/// pages of a snapshot are one read, at the time of its `pin_all`.
class range_clients {
public:
  /// The references outlive this object.
  range_clients(partition_cluster& cluster, append_history& history,
                append_clients& keys)
    : cluster_(cluster), history_(history), keys_(keys) {}

  void begin_scan(bool may_be_stale = false) {
    auto chain = cluster_.random() % append_clients::chain_count;
    scan x;
    x.spans = {core::keys_with_prefix(keys_.prefix_of(chain))};
    if (is_ordered() && cluster_.chance(50))
      x.spans = {{keys_.any_key(), cluster_.chance(50) ? keys_.any_key() : ""}};
    x.is_reverse = cluster_.chance(50);
    x.limit = cluster_.chance(50) ? 0 : 5;
    x.may_be_stale = may_be_stale;
    if (!x.spans.front().empty())
      read_page(x);
  }
  /// Does nothing until the last snapshot is released.
  void begin_snapshot() {
    if (snapshot_ != 0)
      return;
    scan x;
    x.snapshot = snapshot_ = cluster_.random() | 1;
    x.number = history_.begin("snapshot");
    x.is_reverse = cluster_.chance(50);
    x.spans.resize(is_ordered() ? 1 : append_clients::chain_count);
    for (size_t i = 0; !is_ordered() && i < x.spans.size(); ++i)
      x.spans[i] = core::keys_with_prefix(keys_.prefix_of(i));
    release_at_ms_ = cluster_.now_ms + 2 * keys_.timeout_ms;
    is_releasing_ = false;
    use_pins(core::snapshot_action::pin_all, [this, x](bool is_pinned) {
      if (!is_pinned)
        return end_scan(x);
      history_.end(x.number);
      read_page(x);
    });
  }
  /// Releases a snapshot that was read or abandoned, until that succeeds.
  void release_snapshot() {
    if (snapshot_ == 0 || cluster_.now_ms < release_at_ms_)
      return;
    is_releasing_ = true;
    release_at_ms_ = cluster_.now_ms + 1000;
    use_pins(core::snapshot_action::release_all,
             [this, id = snapshot_](bool is_released) {
               if (is_released && id == snapshot_)
                 snapshot_ = 0;
             });
  }
  bool has_snapshot() const {
    return snapshot_ != 0;
  }

  size_t pages = 0;
  /// Of those that were read to their end.
  size_t snapshots = 0;

private:
  struct scan {
    /// What is left to read, beginning with the last.
    std::vector<core::key_span> spans;
    bool is_reverse = false;
    bool may_be_stale = false;
    uint32_t limit = 0;
    uint64_t snapshot = 0;
    /// In the history.
    size_t number = 0;
  };

  bool is_ordered() const {
    return keys_.keyspace().layout.is_ordered;
  }
  bool is_pinned(const scan& x) const {
    return x.snapshot != 0 && x.snapshot == snapshot_ && !is_releasing_;
  }
  void end_scan(const scan& x) {
    if (is_pinned(x))
      release_at_ms_ = 0;
  }

  void use_pins(core::snapshot_action action,
                const std::function<void(bool)>& done) {
    core::spanning_request x{0, core::pin_request{snapshot_, action}};
    if (action == core::snapshot_action::pin_all)
      x.request = {snapshot_, static_cast<uint64_t>(action)};
    x.writes = true;
    x.deadline_ms = cluster_.now_ms + keys_.timeout_ms;
    if (auto* gateway = keys_.any_gateway())
      gateway->transact(x, {}, [done](const core::transaction_outcome& y) {
        const auto* result = std::get_if<core::operation_result>(&y);
        done(result != nullptr && result->status == core::operation_status::ok);
      });
  }

  void read_page(scan x) {
    auto* gateway = keys_.any_gateway();
    if (gateway == nullptr)
      return end_scan(x);
    if (x.snapshot == 0)
      x.number = history_.begin(x.is_reverse ? "reverse page" : "page");
    const auto& span = x.spans.back();
    core::range_request request{{}, span, x.is_reverse, x.limit};
    request.page.slot = core::slot_in(keys_.keyspace(), span.first);
    request.page.max_bytes = 1 << 20;
    request.page.snapshot = x.snapshot;
    core::routed_request routed{0,
                                false,
                                cluster_.now_ms + keys_.timeout_ms,
                                {{}, encode_operation(request)}};
    routed.may_be_stale = x.may_be_stale;
    routed.is_bulk = x.limit == 0;
    gateway->route(
      {{request.page.slot, x.is_reverse ? span.end : span.first}, x.is_reverse},
      routed, [this, x](const core::routed_completion& y) {
        if (y.what != core::routed_completion::kind::done)
          end_scan(x);
        else if (y.result.status == core::operation_status::ok)
          take_page(x, core::decode_page_result(y.result.bytes.view())
                         .value_or(core::page_result{}));
        else if (x.snapshot == 0 || is_pinned(x))
          history_.fail("a page has failed: " + y.result.bytes.str());
      });
  }

  void take_page(scan x, const core::page_result& page) {
    auto covered = x.spans.back();
    if (page.next_slot != 0)
      x.spans.pop_back();
    else if (x.is_reverse)
      x.spans.back().end = covered.first = page.next_after_key;
    else
      x.spans.back().first = covered.end = page.next_after_key + '\0';
    if (!x.spans.empty() && x.spans.back().empty())
      x.spans.pop_back();
    history_.end(x.number);
    if (x.may_be_stale)
      keys_.note_stale(x.number);
    note_entries(x, covered, page);
    ++pages;
    if (!x.spans.empty())
      return read_page(std::move(x));
    snapshots += x.snapshot != 0 ? 1 : 0;
    end_scan(x);
  }

  void note_entries(const scan& x, const core::key_span& covered,
                    const core::page_result& page) {
    for (const auto& [key, value] : keys_.known())
      if (covered.has(key))
        history_.at(x.number).reads[key];
    const std::string* previous = nullptr;
    for (const auto& [key, state] : page.entries) {
      if (!covered.has(key)
          || (previous != nullptr
              && (x.is_reverse ? *previous <= key : *previous >= key)))
        history_.fail("a page has " + key + " out of its range or order");
      if (key != large_values::key)
        keys_.note_read(x.number, key, state);
      previous = &key;
    }
  }

  partition_cluster& cluster_;
  append_history& history_;
  append_clients& keys_;
  /// Not 0: the partitions may have this pin.
  uint64_t snapshot_ = 0;
  uint64_t release_at_ms_ = 0;
  bool is_releasing_ = false;
};

} // namespace covey::test
