#include "covey/core/leaderless/mergeable/record_editor.hpp"

#include "covey/core/leaderless/mergeable/key_expiry.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

record_editor::record_editor(record& target, const edit_author& author)
  : target_(target), author_(author), entries_(target, author.when),
    stamp_(author.stamp) {
  if (entries_.elapsed)
    stamp_ = std::max(stamp_, last_expiring_stamp(*entries_.elapsed) + 1);
  for (const auto& element : entries_.elements)
    for (const auto& s : element.second)
      bytes_ += s.value.size();
}

const std::vector<sibling>& record_editor::find(std::string_view name) const {
  static const std::vector<sibling> none;
  auto i = entries_.elements.find(name);
  return i != entries_.elements.end() ? i->second : none;
}

sibling record_editor::make_entry(entry_kind kind, std::string payload) {
  sibling result;
  result.id = author_.next_dot();
  result.stamp = stamp_;
  result.entry = kind;
  result.value = payloads_.emplace_back(std::move(payload));
  if (is_planted(author_.defect, edit_defect::collapse_entries))
    result.request = {author_.writer, author_.stamp};
  target_.seen.advance(result.id);
  changed_ = true;
  return result;
}

void record_editor::insert(entry_kind kind, const entry_payload& payload) {
  auto entry = make_entry(kind, encode_entry(kind, payload));
  entries_.type = type_of(kind);
  entries_.elements[decode_entry(entry).name].push_back(entry);
  bytes_ += entry.value.size();
}

bool record_editor::drop(std::string_view name,
                         const std::function<bool(const sibling&)>& selects) {
  auto element = entries_.elements.find(name);
  if (element == entries_.elements.end())
    return false;
  auto& all = element->second;
  for (const auto& s : all)
    if (selects(s)) {
      bytes_ -= s.value.size();
      changed_ = true;
    }
  all.erase(std::remove_if(all.begin(), all.end(), selects), all.end());
  if (!all.empty())
    return false;
  entries_.elements.erase(element);
  return true;
}

bool record_editor::is_observed(const sibling& entry) const {
  return author_.observed.empty() || author_.observed.covers(entry.id);
}

void record_editor::put(entry_kind kind, const entry_payload& payload) {
  if (is_planted(author_.defect, edit_defect::skip_readd)
      && kind == entry_kind::member && !find(payload.name).empty())
    return;
  if (!exists())
    entries_.expiry.reset();
  // A member that is present needs a new dot too, to survive concurrent
  // removes.
  drop(payload.name, [](const sibling&) {
    return true;
  });
  insert(kind, payload);
}

void record_editor::increment(entry_kind kind, std::string_view name,
                              int64_t amount) {
  auto is_own_total = [this](const sibling& s) {
    return is_counter(s.entry) && s.id.inc == author_.writer;
  };
  if (!exists())
    entries_.expiry.reset();
  counter_total total = amount;
  for (const auto& s : find(name))
    if (is_own_total(s))
      total = add_totals(total, decode_total(decode_entry(s).value));
  drop(name, is_own_total);
  insert(kind, {name, encode_total(total)});
}

void record_editor::assign(std::string_view packed) {
  clear();
  entries_.expiry.reset();
  auto type = kind_of(packed);
  if (type == value_kind::string)
    return insert(entry_kind::string, {{}, packed});
  auto kind = type == value_kind::set ? entry_kind::member : entry_kind::field;
  for (const auto& [name, value] :
       decode_items(packed, type).value_or(collection_items{}))
    insert(kind, {name, value});
}

bool record_editor::remove(std::string_view name) {
  return drop(name, [this](const sibling& s) {
    return is_observed(s);
  });
}

void record_editor::remove_all() {
  changed_ = true;
  std::vector<std::string_view> names;
  for (const auto& element : entries_.elements)
    names.push_back(element.first);
  for (auto name : names)
    remove(name);
}

void record_editor::clear() {
  changed_ = true;
  entries_.elements.clear();
  bytes_ = 0;
}

void record_editor::set_expiry(uint64_t at_ms) {
  if (at_ms != 0 && at_ms <= author_.when.now_ms)
    return clear();
  changed_ = true;
  entries_.expiry.reset();
  if (at_ms != 0 && exists())
    entries_.expiry = make_entry(entry_kind::expiry, encode_expiry(at_ms));
}

void record_editor::append_expiry_entries() {
  auto& all = target_.siblings;
  if (entries_.expiry) {
    // Entries must expire even if their timestamp is ahead of the expiry time.
    auto last_stamp = last_expiring_stamp(*entries_.expiry);
    for (auto& s : all)
      if (s.stamp == stamp_)
        s.stamp = std::min(s.stamp, last_stamp);
    all.push_back(*entries_.expiry);
    all.back().tombstone = all.back().tombstone || !exists();
  }
  if (entries_.elapsed) {
    all.push_back(*entries_.elapsed);
    all.back().tombstone = true;
    all.back().value
      = payloads_.emplace_back(encode_expiry(expiry_of(all.back()), true));
  }
}

void record_editor::finish() {
  if (!changed_ && !target_.siblings.empty())
    return;
  auto& all = target_.siblings;
  all.clear();
  for (const auto& element : entries_.elements)
    all.insert(all.end(), element.second.begin(), element.second.end());
  append_expiry_entries();
  // Purging and the order of later writes rely on the newest timestamp.
  if (target_.highest_stamp() < stamp_) {
    all.push_back(make_entry(entry_kind::none, {}));
    all.back().tombstone = true;
  }
  std::sort(all.begin(), all.end(), [](const sibling& x, const sibling& y) {
    return x.id < y.id;
  });
  if (is_planted(author_.defect, edit_defect::join_context))
    target_.seen.join(author_.observed);
}

} // namespace covey::core
