#include "covey/core/values/patch_merger.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace covey::core {

namespace {

std::string position_field(uint64_t position) {
  std::string result;
  byte_writer{result}.u64(position);
  return result;
}

bool has_lower_key(const patch_item& x, const patch_item& y) {
  return x.key < y.key;
}

/// Removes what `from` has below `end`, and returns that.
collection_patch take_below(collection_patch& from, const std::string& end) {
  collection_patch result;
  auto span = from.spans.begin();
  while (span != from.spans.end() && span->first < end) {
    if (span->end > end)
      result.spans.push_back({std::exchange(span->first, end), end});
    else
      result.spans.push_back(std::move(*span++));
  }
  from.spans.erase(from.spans.begin(), span);
  for (; !from.items.empty() && from.items.front().key < end;
       from.items.pop_front())
    result.items.push_back(std::move(from.items.front()));
  return result;
}

std::deque<patch_item> patched(std::deque<patch_item> old,
                               collection_patch& newer) {
  if (newer.spans.empty() && newer.items.empty())
    return old;
  std::deque<patch_item> result;
  auto span = newer.spans.begin();
  auto added = newer.items.begin();
  for (auto& item : old) {
    while (span != newer.spans.end() && span->end <= item.key)
      ++span;
    for (; added != newer.items.end() && added->key < item.key; ++added)
      result.push_back(std::move(*added));
    if (span == newer.spans.end() || item.key < span->first)
      result.push_back(std::move(item));
  }
  std::move(added, newer.items.end(), std::back_inserter(result));
  return result;
}

/// The number of items that fit into one piece. Only the items of a stream's
/// groups can be divided although they have the same key.
size_t fitting_items(const collection_patch& x) {
  size_t bytes = 0;
  for (size_t i = 0; i < x.items.size(); ++i) {
    const auto& item = x.items[i];
    bytes += item.field.size() + item.value.size();
    if (i > 0 && (i >= max_piece_items || bytes > max_piece_bytes)
        && (x.kind == value_kind::stream || item.key != x.items[i - 1].key))
      return i;
  }
  return x.items.size();
}

} // namespace

patch_merger::patch_merger(input base, std::vector<input> patches) {
  layers_.reserve(patches.size() + 1);
  if (base)
    layers_.push_back({std::move(base), true});
  for (auto& x : patches)
    layers_.push_back({std::move(x)});
  // The patches tell the kind, and the positions of a list's base.
  for (auto i = layers_.rbegin(); i != layers_.rend() && !has_failed_; ++i)
    load(*i);
  check_headers();
}

std::optional<collection_patch> patch_merger::read_part(const layer& x) const {
  collection_patch result;
  result.kind = pending_.kind;
  auto bytes = x.read();
  result.is_last = !bytes;
  auto items = decode_items(bytes, result.kind);
  if (!items)
    return std::nullopt;
  for (const auto& [field, value] : *items)
    result.add(result.kind == value_kind::list ? position_field(
                 layers_[1].piece.old_first + byte_reader{field}.u64())
                                               : std::string{field},
               std::string{value});
  std::stable_sort(result.items.begin(), result.items.end(), has_lower_key);
  return result;
}

void patch_merger::load(layer& x) {
  auto next = x.is_base ? read_part(x) : decode_patch(x.read().value_or(""));
  if (!next) {
    has_failed_ = true;
    return;
  }
  if (limit_.empty()) {
    pending_.kind = next->kind;
    limit_ = next->kind == value_kind::stream
               ? std::string{stream_groups_key}
               : std::string(sizeof(uint64_t) + 1, '\xff');
  }
  has_failed_ = has_failed_ || next->kind != pending_.kind
                || (!next->items.empty() && next->items.front().key < x.bound);
  if (!next->spans.empty())
    x.bound = std::max(x.bound, next->spans.back().end);
  if (!next->items.empty())
    x.bound = std::max(x.bound, next->items.back().key + '\0');
  if (next->is_last || x.bound > limit_)
    x.bound = limit_;
  x.piece = std::move(*next);
}

void patch_merger::check_headers() {
  const collection_patch* before = nullptr;
  for (const auto& x : layers_) {
    if (x.is_base)
      continue;
    if (before == nullptr)
      pending_.old_first = x.piece.old_first;
    else if (x.piece.old_first != before->first)
      has_failed_ = true;
    before = &x.piece;
  }
  pending_.size = layers_.back().piece.size;
  pending_.first = layers_.back().piece.first;
}

void patch_merger::append(span_set& spans, std::deque<patch_item>& items) {
  // A list has lost the elements beyond its ends.
  auto kept = pending_.kind == value_kind::list
                ? element_span{position_field(pending_.first),
                               position_field(pending_.first + pending_.size)}
                : element_span{{}, limit_};
  for (auto& item : items)
    if (item.key >= kept.first && item.key < kept.end)
      pending_.items.push_back(std::move(item));
  if (layers_.front().is_base)
    return;
  auto& out = pending_.spans;
  for (auto& span : spans.spans()) {
    span = {std::max(span.first, kept.first), std::min(span.end, kept.end)};
    if (span.first >= span.end)
      continue;
    if (!out.empty() && out.back().end == span.first)
      out.back().end = std::move(span.end);
    else
      out.push_back(std::move(span));
  }
}

void patch_merger::merge_elements() {
  auto end = limit_;
  for (const auto& x : layers_)
    end = std::min(end, x.bound);
  span_set spans;
  std::deque<patch_item> items;
  for (auto& x : layers_) {
    auto some = take_below(x.piece, end);
    items = patched(std::move(items), some);
    for (auto& span : some.spans)
      spans.add(std::move(span));
    if (x.bound == end && end != limit_)
      load(x);
  }
  append(spans, items);
  if (end != limit_)
    return;
  for (auto& x : layers_)
    if (x.is_base || !x.piece.spans.empty())
      groups_ = &x;
  has_merged_all_ = groups_ == nullptr;
  if (groups_ != nullptr && !layers_.front().is_base)
    pending_.spans.push_back(span_of_element(stream_groups_key));
}

void patch_merger::merge_groups() {
  auto& piece = groups_->piece;
  std::move(piece.items.begin(), piece.items.end(),
            std::back_inserter(pending_.items));
  has_merged_all_ = piece.is_last;
  if (!has_merged_all_)
    load(*groups_);
}

std::optional<collection_patch> patch_merger::take_piece() {
  auto& items = pending_.items;
  auto& spans = pending_.spans;
  auto count = fitting_items(pending_);
  auto is_full = count < items.size() || spans.size() > max_piece_items;
  if (!is_full && !has_merged_all_)
    return std::nullopt;
  auto end = count < items.size() ? items[count].key : limit_;
  if (spans.size() > max_piece_items)
    end = std::min(end, spans[max_piece_items].first);
  auto result = take_below(pending_, end);
  auto has_groups = !is_full || (end == limit_ && result.items.size() < count);
  if (has_groups) {
    std::move(spans.begin(), spans.end(), std::back_inserter(result.spans));
    spans.clear();
    for (; result.items.size() < count; items.pop_front())
      result.items.push_back(std::move(items.front()));
  }
  result.kind = pending_.kind;
  result.size = pending_.size;
  result.old_first = pending_.old_first;
  result.first = pending_.first;
  result.is_last = !is_full;
  return result;
}

std::string patch_merger::encode_part(const collection_patch& x) {
  std::deque<std::string> indexes;
  collection_items items;
  for (const auto& item : x.items) {
    items.emplace_back(item.field, item.value);
    if (x.kind == value_kind::list)
      items.back().first = indexes.emplace_back(
        position_field(byte_reader{item.field}.u64() - x.first));
    auto is_element = x.kind != value_kind::stream
                      || (item.key != stream_state_key && item.key != limit_);
    elements_ += is_element ? 1 : 0;
  }
  std::sort(items.begin(), items.end());
  has_failed_ = has_failed_ || (x.is_last && elements_ != x.size);
  is_finished_ = x.is_last && (results_ == 0 || items.empty());
  return encode_items(items, x.kind);
}

std::optional<std::string> patch_merger::next() {
  while (!has_failed_ && !is_finished_) {
    if (auto piece = take_piece()) {
      is_finished_ = piece->is_last;
      auto result
        = layers_.front().is_base ? encode_part(*piece) : encode(*piece);
      ++results_;
      return has_failed_ ? std::nullopt : std::optional{std::move(result)};
    }
    if (groups_ == nullptr)
      merge_elements();
    else
      merge_groups();
  }
  return std::nullopt;
}

} // namespace covey::core
