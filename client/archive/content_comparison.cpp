#include "covey/client/archive/content_comparison.hpp"

#include "covey/client/archive/point_chain.hpp"
#include "covey/client/backup/chain_reader.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/values/collection.hpp"

namespace covey::client {

namespace {

constexpr auto max_comparison_time = std::chrono::minutes{5};

/// The sum over a key's rows does not depend on how it is divided into parts.
uint64_t digest_of_row(const backup_row& row) {
  auto record = core::decode_record(row.record);
  if (!record || record->siblings.size() != 1)
    return core::hash64(row.record);
  const auto& x = record->siblings.front();
  auto kind = core::kind_of(x.value);
  auto items = core::decode_items(x.value, kind);
  if (!items)
    return core::hash64(x.value, x.expires_at_ms);
  uint64_t result = 0;
  for (const auto& [field, value] : *items)
    result += core::hash64(
      value,
      core::hash64(field, x.expires_at_ms + static_cast<uint64_t>(kind)));
  return result;
}

/// Turns sorted rows into one digest for each key.
class key_digests {
public:
  explicit key_digests(row_source::row_function read)
    : read_(std::move(read)), has_row_(read_(row_)) {
    advance();
  }

  void advance() {
    place = has_row_ ? place_of(row_.slot, row_.key) : end_place;
    for (digest = 0; has_row_ && place_of(row_.slot, row_.key) == place;
         has_row_ = read_(row_))
      digest += digest_of_row(row_);
  }

  const std::string end_place = place_of(core::slot_count);
  std::string place;
  uint64_t digest = 0;

private:
  row_source::row_function read_;
  backup_row row_;
  bool has_row_;
};

} // namespace

content_comparison::content_comparison(
  client& kv, request_options how, shared_rate& rate, point_series series,
  backup_manifest point, std::unique_ptr<partition_snapshots> snapshot)
  : kv_(kv), how_(std::move(how)), rate_(rate), series_(std::move(series)),
    point_(std::move(point)),
    running_(std::async(std::launch::async,
                        [this, pinned = std::move(snapshot)]() mutable {
                          auto released_at_end = std::move(pinned);
                          return compare(*released_at_end);
                        })) {}

content_comparison::~content_comparison() {
  is_stopped_ = true;
  if (running_.valid())
    running_.wait();
}

content_comparison::outcome
content_comparison::compare(partition_snapshots& snapshot) {
  auto deadline = std::chrono::steady_clock::now() + max_comparison_time;
  const auto& settings = point_.keyspaces.front().settings;
  auto first = std::max(point_.point.comparing_from, place_of(0));
  auto is_stopped = [this] {
    return is_stopped_ || was_interrupted();
  };
  record_scan pages{kv_,
                    {how_,
                     slot_rule_of(settings),
                     row_at(first).slot,
                     core::slot_count,
                     &snapshot,
                     {row_at(first).key, {}}},
                    is_stopped};
  std::vector<backup_row> page;
  size_t taken = 0;
  key_digests cluster{[&](backup_row& row) {
    while (taken == page.size()) {
      if (is_stopped())
        throw tool_error{"interrupted"};
      taken = 0;
      if (!pages.next(page)) {
        checked(pages.error());
        return false;
      }
      uint64_t bytes = 0;
      for (const auto& x : page)
        bytes += x.key.size() + x.record.size();
      rate_.spend(bytes);
    }
    row = std::move(page[taken++]);
    return true;
  }};
  chain_reader rows{series_.store(),
                    chain_of(series_, point_.point.number),
                    {how_.keyspace, {first, {}}}};
  key_digests archive{[&rows](backup_row& row) {
    return rows.next_or_throw(row);
  }};
  outcome result;
  for (auto slot = row_at(first).slot;;) {
    auto place = std::min(cluster.place, archive.place);
    if (place == cluster.end_place)
      return result;
    // A scan of a keyspace that is not ordered can begin only with a slot.
    auto row = row_at(place);
    if ((std::exchange(slot, row.slot) != row.slot || settings.ordered())
        && place != first && std::chrono::steady_clock::now() >= deadline) {
      result.next_place = settings.ordered() ? place : place_of(slot);
      return result;
    }
    if ((cluster.place != archive.place || cluster.digest != archive.digest)
        && result.differences++ == 0)
      result.key = row.key;
    for (auto* side : {&cluster, &archive})
      if (side->place == place)
        side->advance();
  }
}

} // namespace covey::client
