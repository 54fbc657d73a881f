#include "covey/core/linearizable/rows/sorted_sets/sorted_set.hpp"

#include "covey/core/linearizable/rows/sorted_sets/scores.hpp"
#include "covey/core/values/reply_sink.hpp"

namespace covey::core::sorted_sets {

namespace {

/// DO NOT CHANGE: it is part of the keys of stored rows.
constexpr uint8_t index_tag = 0x80;
/// Smaller removals delete their rows directly, which leaves no garbage.
constexpr uint64_t min_removed_for_rebuild = 1000;

std::string index_key(double score, std::string_view member) {
  auto result = score_key(score);
  result += member;
  return result;
}

} // namespace

sorted_set::sorted_set(database& db, const std::optional<key_head>& head)
  : db_(db), old_head_(head),
    members_(std::in_place, db, value_kind::sorted_set, head) {}

ranked_index& sorted_set::index() {
  if (!index_)
    index_.emplace(db_, db_.rows_of(members_->head(), index_tag));
  return *index_;
}

std::optional<double> sorted_set::score_of(std::string_view member) {
  auto bytes = members_->find(member);
  if (!bytes)
    return std::nullopt;
  auto result = decode_score(*bytes);
  if (!result)
    db_.fail_damaged();
  return result;
}

uint64_t sorted_set::rank(double score, std::string_view member) {
  return size() > 0 ? index().rank(index_key(score, member)) : 0;
}

uint64_t sorted_set::rank_after(double score) {
  return size() > 0 ? index().rank(key_after_score(score)) : 0;
}

void sorted_set::visit(rank_range ranks, const visitor& f) {
  if (size() == 0 || ranks.size() == 0)
    return;
  // A row of the index holds many elements, so the limit on rows alone would
  // allow a reply with millions of them.
  auto limit = db_.context().limits.rows_read;
  index().visit(ranks.first, ranks.size(), [&](std::string_view key) {
    if (key.size() < score_bytes)
      db_.fail_damaged();
    else if (++visited_ > limit)
      db_.fail(operation_status::too_large,
               "the command reads more than " + std::to_string(limit)
                 + " members and was not applied; use smaller ranges");
    else
      return f(key.substr(score_bytes), score_in_key(key));
    return false;
  });
}

std::vector<element> sorted_set::read(rank_range ranks) {
  std::vector<element> result;
  visit(ranks, [this, &result](std::string_view member, double score) {
    result.push_back({std::string{member}, score});
    return hold_element(db_, member.size());
  });
  return result;
}

void sorted_set::put(std::string_view member, double score,
                     std::optional<double> old) {
  if (old == score)
    return;
  members_->put(member, encode_score(score == 0 ? 0 : score));
  if ((old && !index().erase(index_key(*old, member)))
      || !index().insert(index_key(score, member)))
    db_.fail_damaged();
}

bool sorted_set::erase(std::string_view member) {
  auto score = score_of(member);
  if (!score)
    return false;
  members_->erase(member);
  if (!index().erase(index_key(*score, member)))
    db_.fail_damaged();
  return true;
}

void sorted_set::erase(rank_range ranks) {
  auto removed = ranks.size();
  auto kept = size() - removed;
  if (removed >= min_removed_for_rebuild && kept < removed
      && rebuild_without(ranks))
    return;
  for (; removed > 0 && db_.status() == operation_status::ok; --removed) {
    auto key = index().take(ranks.first);
    if (key.size() < score_bytes || !members_->erase(key.substr(score_bytes)))
      db_.fail_damaged();
  }
}

bool sorted_set::rebuild_without(rank_range ranks) {
  // A full disk or quota must not prevent a removal.
  if (db_.context().refuses_values() && ranks.size() < size())
    return false;
  // Members are written twice, and the operation may write other rows too.
  auto max_bytes = db_.context().limits.bytes_written / 4;
  size_t bytes = 0;
  std::vector<element> kept;
  auto keep = [&](std::string_view member, double score) {
    kept.push_back({std::string{member}, score});
    bytes += member.size();
    return bytes <= max_bytes;
  };
  visit({0, ranks.first}, keep);
  visit({ranks.end, size()}, keep);
  if (bytes > max_bytes)
    return false;
  auto head = db_.new_collection(value_kind::sorted_set);
  head.expires_at_ms = members_->head().expires_at_ms;
  members_.emplace(db_, head.kind, head);
  index_.reset();
  for (const auto& x : kept)
    put(x.member, x.score, std::nullopt);
  return true;
}

const key_head& sorted_set::flush() {
  if (index_)
    index_->save();
  return members_->head();
}

void sorted_set::save(std::string_view key) {
  auto is_replaced
    = old_head_ && old_head_->collection != members_->head().collection;
  if (!members_->changed() && !is_replaced)
    return;
  const auto& head = flush();
  if (head.size > 0)
    db_.store(key, head, old_head_);
  else if (old_head_)
    db_.remove(key, *old_head_, !is_replaced);
}

reply store_elements(database& db, std::string_view key,
                     const std::vector<element>& elements) {
  auto old = db.find(key);
  sorted_set set{db, std::nullopt};
  for (const auto& x : elements) {
    if (db.status() != operation_status::ok)
      break;
    set.put(x.member, x.score, std::nullopt);
  }
  if (set.size() > 0)
    db.store(key, set.flush(), old);
  else if (old)
    db.remove(key, *old);
  return count_reply(elements.size());
}

reply to_reply(const std::vector<element>& elements, bool with_scores,
               reply_sink* sink) {
  reply_items result{sink,
                     with_scores ? reply::kind::pairs : reply::kind::array,
                     elements.size() * (with_scores ? 2 : 1)};
  for (const auto& x : elements) {
    result.add_bulk(x.member);
    if (with_scores)
      result.add(double_reply(x.score));
  }
  return result.finish();
}

} // namespace covey::core::sorted_sets
