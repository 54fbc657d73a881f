// A reader of the change feeds of all partitions, for `append_clients`.

#pragma once

#include "covey/tests/actors/linearizable/append_clients.hpp"

namespace covey::test {

/// It reads while there are no faults, and reports violations to the history.
class feed_client {
public:
  /// The references outlive this object.
  feed_client(partition_cluster& cluster, append_history& history,
              append_clients& keys)
    : cluster_(cluster), history_(history), keys_(keys) {}

  /// Runs the cluster until each partition's feed is read to its end.
  void catch_up() {
    for (const auto& range : core::partition_ranges(keys_.keyspace()))
      for (auto is_at_end = false; !is_at_end;) {
        auto page = read(range);
        if (!page)
          return history_.fail("the feed cannot be read");
        take(range, *page);
        is_at_end = page->is_at_end;
      }
  }
  /// Each write in the final values must have one record, with its version.
  void check(const append_history::values& last) {
    catch_up();
    for (const auto& [key, value] : last) {
      auto& versions = versions_[key];
      if (versions.size() * append_history::label_bytes != value.size())
        history_.fail("the feed has not one record for each write to " + key);
      std::sort(versions.begin(), versions.end());
      for (size_t i = 0; i < versions.size(); ++i)
        history_.note_version(key, (i + 1) * append_history::label_bytes,
                              versions[i]);
    }
    if (merges_ != keys_.keyspace().layout.merges)
      history_.fail("the feed does not mark each merge once");
  }

private:
  std::optional<core::feed_page> read(const core::partition_range& range) {
    core::feed_request request;
    request.after = cursors_[range.slots.first];
    request.max_bytes = 1000;
    auto result = std::make_shared<std::optional<core::routed_completion>>();
    auto deadline_ms = cluster_.now_ms + 30'000;
    keys_.any_gateway()->route(
      {{range.slots.first,
        core::keys_of_partition(keys_.keyspace(), range.id).first}},
      {0, false, deadline_ms, {{}, encode_operation(request)}},
      [result](core::routed_completion x) {
        *result = std::move(x);
      });
    while (!result->has_value() && cluster_.now_ms < deadline_ms)
      cluster_.step();
    return core::decode_feed_page(
      result->value_or(core::routed_completion{}).result.bytes.view());
  }

  void take(const core::partition_range& range, const core::feed_page& page) {
    page.for_each([this](const auto&, const core::feed_record& x) {
      versions_[std::string{x.key}].push_back(x.version);
    });
    cursors_[range.slots.first] = page.position;
    if (page.merged_slot == 0)
      return;
    ++merges_;
    if (page.merged_position != cursors_[page.merged_slot])
      history_.fail("a merge does not name the end of its source's feed");
  }

  partition_cluster& cluster_;
  append_history& history_;
  append_clients& keys_;
  /// By the first slot of the partition.
  std::map<uint32_t, core::feed_position> cursors_;
  /// Of the records of each key.
  std::map<std::string, std::vector<core::write_version>> versions_;
  uint32_t merges_ = 0;
};

} // namespace covey::test
