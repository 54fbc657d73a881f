#include "covey/core/raft/log.hpp"

#include <algorithm>

namespace covey::core::raft {

namespace {

/// Counted for each entry, so that byte limits also bound the number of
/// entries.
constexpr uint64_t entry_overhead_bytes = 256;

// DO NOT CHANGE: the kind of an entry is stored and sent.
constexpr uint8_t plain_entry = 0;
constexpr uint8_t entry_with_config = 1;
constexpr uint8_t piece_entry = 2;
constexpr uint8_t fragment_entry = 3;

/// One step must be able to trim all fragments of a piece.
constexpr size_t max_fragments = 64;

uint8_t kind_of(const entry& x) {
  if (x.is_piece)
    return x.is_fragment ? fragment_entry : piece_entry;
  return x.config ? entry_with_config : plain_entry;
}

} // namespace

void add_piece(std::vector<entry>& pieces, const shared_bytes& effects,
               size_t piece_bytes) {
  auto rest = effects.view();
  auto size = std::max(piece_bytes, rest.size() / max_fragments);
  for (; rest.size() >= 2 * size; rest.remove_prefix(size))
    pieces.push_back(
      {0, 0, nullptr, effects.slice(rest.substr(0, size)), true, true});
  pieces.push_back({0, 0, nullptr, effects.slice(rest), true, false});
}

void write_entry(byte_writer& out, const entry& x) {
  out.varint(x.index);
  out.varint(x.term);
  out.u8(kind_of(x));
  if (x.config)
    write_configuration(out, *x.config);
  out.bytes(x.effects.view());
}

bool read_entry(byte_reader& in, const shared_bytes& buffer, entry& x) {
  x.index = in.varint();
  x.term = in.varint();
  auto kind = in.u8();
  x.is_fragment = kind == fragment_entry;
  x.is_piece = kind == piece_entry || x.is_fragment;
  if (kind != plain_entry && !x.is_piece) {
    configuration config;
    if (!read_configuration(in, config))
      return false;
    x.config = std::make_shared<const configuration>(std::move(config));
  }
  // A retained entry must not keep the rest of its frame in memory.
  auto effects = in.bytes();
  auto size = buffer.buffer_size();
  x.effects = effects.size() >= size - size / 8
                ? buffer.slice(effects)
                : shared_bytes::copy_of(effects);
  return in.ok();
}

uint64_t log::end_of_pieces(uint64_t index) const {
  while (is_piece(index))
    ++index;
  return index;
}

entry log::joined_piece(uint64_t index) const {
  auto result = at(index);
  if (result.is_fragment) {
    result.effects = {};
    return result;
  }
  auto first = index;
  auto size = result.effects.size();
  while (first > base_.index + 1 && at(first - 1).is_fragment)
    size += at(--first).effects.size();
  if (first == index)
    return result;
  std::string effects;
  effects.reserve(size);
  for (; first <= index; ++first)
    effects += at(first).effects.view();
  result.effects = std::move(effects);
  return result;
}

entry log::decided_piece(uint64_t index) const {
  if (!is_abandoned(index))
    return joined_piece(index);
  auto result = at(index);
  result.effects = {};
  return result;
}

const configuration& log::config_at(uint64_t index) const {
  for (auto i = config_indexes_.rbegin(); i != config_indexes_.rend(); ++i)
    if (*i <= index)
      return *at(*i).config;
  return base_.config;
}

uint64_t log::offset_at(uint64_t index) const {
  return index <= base_.index ? base_offset_
                              : slots_.at(index - base_.index - 1).end_offset;
}

void log::append(entry x) {
  COVEY_CHECK(x.index == last_index() + 1);
  if (x.config)
    config_indexes_.push_back(x.index);
  auto end = offset_at(last_index()) + x.effects.size() + entry_overhead_bytes;
  slots_.push_back({std::move(x), end});
}

void log::truncate_after(uint64_t index) {
  COVEY_CHECK(index >= base_.index);
  while (last_index() > index)
    slots_.pop_back();
  while (!config_indexes_.empty() && config_indexes_.back() > index)
    config_indexes_.pop_back();
}

void log::trim_to(uint64_t index) {
  while (index > base_.index && at(index).is_fragment)
    --index;
  while (base_.index < index) {
    const auto& first = slots_.at(0);
    base_.index = first.value.index;
    base_.term = first.value.term;
    base_offset_ = first.end_offset;
    if (first.value.config) {
      base_.config = *first.value.config;
      config_indexes_.erase(config_indexes_.begin());
    }
    slots_.pop_front();
  }
}

void log::reset(log_base base) {
  base_ = std::move(base);
  slots_.clear();
  config_indexes_.clear();
}

} // namespace covey::core::raft
