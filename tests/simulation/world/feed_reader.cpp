#include "covey/tests/simulation/world/feed_reader.hpp"

#include "covey/tests/simulation/world/transfer_workload.hpp"

#include <algorithm>

namespace covey::simulation {

namespace {

wire::ScanRequest bank_feed_query(uint32_t slot, wire::FeedQuery::Kind kind) {
  wire::ScanRequest result;
  result.set_keyspace(bank_keyspace);
  result.set_slot(slot);
  // Only the keys of accounts and receipts begin with a hash tag.
  result.set_prefix("{");
  result.set_max_bytes(8 << 10);
  result.mutable_feed()->set_kind(kind);
  return result;
}

} // namespace

feed_reader::feed_reader(sim_net& net, sim_caller& caller,
                         const core::keyspace& bank)
  : net_(net), caller_(caller),
    retains_all_(bank.feed.retention_s == core::max_feed_retention_s
                 && bank.quota.max_mb == 0) {}

bool feed_reader::begin() {
  for (int attempt = 0; next_slot_ && attempt < 100; ++attempt) {
    act();
    caller_.await_replies();
  }
  return !next_slot_;
}

void feed_reader::start_again(const std::string& why) {
  net_.note("the feed's reader starts again: " + why);
  if (retains_all_ && violation_.empty())
    violation_ = why;
  shards_.clear();
  values_.clear();
  is_complete_ = false;
  next_slot_ = 0;
}

void feed_reader::locate(uint32_t slot) {
  is_locating_ = true;
  caller_.send(bank_feed_query(slot, wire::FeedQuery::LOCATE),
               [this, slot](const wire::ScanReply& reply) {
                 is_locating_ = false;
                 const auto& page = reply.feed();
                 if (reply.code() != 0)
                   return;
                 if (page.first_slot() != slot)
                   return start_again(
                     "a merge has changed the chain of partitions");
                 shards_[slot] = {page.position(), page.end_slot()};
                 next_slot_ = page.end_slot();
                 if (next_slot_ == core::slot_count)
                   next_slot_.reset();
               });
}

void feed_reader::act() {
  if (next_slot_) {
    if (!is_locating_)
      locate(*next_slot_);
    return;
  }
  for (auto& [slot, x] : shards_) {
    if (x.request != 0 || x.lost_after != 0)
      continue;
    x.request = ++requests_;
    auto query = bank_feed_query(slot, wire::FeedQuery::READ);
    *query.mutable_feed()->mutable_after() = x.position;
    caller_.send(query, [this, slot = slot,
                         request = x.request](const wire::ScanReply& reply) {
      take_reply(slot, request, reply);
    });
  }
}

void feed_reader::take_reply(uint32_t slot, uint64_t request,
                             const wire::ScanReply& reply) {
  auto found = shards_.find(slot);
  if (found == shards_.end() || found->second.request != request)
    return;
  auto& x = found->second;
  x.request = 0;
  const auto& page = reply.feed();
  // The request for a merged partition reaches the partition before it.
  if (reply.code() == static_cast<uint32_t>(errc::cursor_lost)
      || (reply.code() == 0 && page.first_slot() != slot)) {
    x.lost_after = requests_;
    if (slot == 0)
      start_again("the feed has lost a position in the first partition");
    return;
  }
  if (reply.code() != 0)
    return;
  take_records(page);
  x.position = page.position();
  x.ended_with = page.at_end() && !page.awaits_merge() ? request : 0;
  if (page.split_slot() != 0) {
    auto& upper = shards_[page.split_slot()] = {};
    upper.position.set_era(1);
    upper.end_slot = std::exchange(x.end_slot, page.split_slot());
  } else if (page.merged_slot() != 0) {
    auto source = shards_.extract(page.merged_slot());
    x.end_slot = page.merged_end_slot();
    if (!source
        || source.mapped().position.SerializeAsString()
             != page.merged_position().SerializeAsString())
      start_again("a merge has deleted unread records of the feed");
  } else if (auto next = shards_.find(x.end_slot);
             next != shards_.end() && next->second.lost_after != 0
             && x.ended_with > next->second.lost_after) {
    start_again("the feed has lost a position at slot "
                + std::to_string(x.end_slot));
  }
}

void feed_reader::take_records(const wire::FeedPage& page) {
  for (const auto& x : page.records()) {
    has_progressed_ = true;
    if (x.omits_values()) {
      is_complete_ = false;
      values_.erase(x.key());
      continue;
    }
    auto [known, is_new] = values_.try_emplace(x.key());
    if ((is_complete_ || !is_new) && known->second != x.old_value()
        && violation_.empty())
      violation_ = "a record of the feed changes " + x.key() + " from '"
                   + x.old_value() + "', but the record before it has left '"
                   + known->second + "'";
    known->second = x.value();
  }
}

std::string
feed_reader::check(const std::map<std::string, std::string>& final_values) {
  auto is_at_end = [this, began = requests_] {
    return !next_slot_
           && std::all_of(shards_.begin(), shards_.end(), [&](const auto& x) {
                return x.second.ended_with > began;
              });
  };
  for (auto limit = net_.now() + std::chrono::minutes{1}; !is_at_end();) {
    if (net_.now() >= limit)
      return "the feed cannot be read to its end after the faults";
    act();
    caller_.await_replies();
    net_.run_for(std::chrono::milliseconds{20});
  }
  for (const auto& [key, value] : final_values)
    if (violation_.empty() && (is_complete_ || values_.count(key) > 0)
        && values_[key] != value)
      return "the feed lacks the last change of " + key;
  return violation_;
}

} // namespace covey::simulation
