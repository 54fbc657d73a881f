#include "covey/core/raft/log.hpp"

namespace covey::core::raft {

namespace {

/// Counted for each entry, so that byte limits also bound the number of
/// entries.
constexpr uint64_t entry_overhead_bytes = 256;

// DO NOT CHANGE: the kind of an entry is stored and sent.
constexpr uint8_t plain_entry = 0;
constexpr uint8_t entry_with_config = 1;
constexpr uint8_t piece_entry = 2;

} // namespace

void write_entry(byte_writer& out, const entry& x) {
  out.varint(x.index);
  out.varint(x.term);
  out.u8(x.config ? entry_with_config : x.is_piece ? piece_entry : plain_entry);
  if (x.config)
    write_configuration(out, *x.config);
  out.bytes(x.effects.view());
}

bool read_entry(byte_reader& in, const shared_bytes& buffer, entry& x) {
  x.index = in.varint();
  x.term = in.varint();
  auto kind = in.u8();
  x.is_piece = kind == piece_entry;
  if (kind != plain_entry && kind != piece_entry) {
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

entry log::decided_piece(uint64_t index) const {
  auto result = at(index);
  if (term_at(end_of_pieces(index)) != result.term)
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
