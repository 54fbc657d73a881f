#include "covey/storage/layout.hpp"

#include "covey/core/base/bytes.hpp"

namespace covey::storage {

namespace {

std::string prefix_of(const char* what, uint32_t shard) {
  std::string result = what;
  core::byte_writer out{result};
  out.u32(shard);
  // Ends the prefix with a byte that has a successor.
  out.u8('/');
  return result;
}

bool parse_slot_row(std::string_view row, const std::string& prefix,
                    uint32_t& group, uint16_t& slot) {
  if (row.substr(0, prefix.size()) != prefix)
    return false;
  core::byte_reader in{row.substr(prefix.size())};
  group = in.u32();
  slot = in.u16();
  return in.done();
}

} // namespace

std::string record_key(uint32_t group, uint16_t slot, uint32_t keyspace,
                       std::string_view key) {
  std::string result(record_prefix_bytes + key.size(), '\0');
  write_record_key(result.data(), group, slot, keyspace, key);
  return result;
}

std::string slot_begin(uint32_t group, uint32_t slot) {
  std::string result;
  core::byte_writer out{result};
  out.u32(group);
  out.u16(static_cast<uint16_t>(slot));
  return result;
}

std::string identity_row() {
  return "identity";
}

std::string runs_row() {
  return "runs";
}

std::string keyspaces_row() {
  return "keyspaces";
}

std::string kept_row(std::string_view name) {
  return "kept/" + std::string{name};
}

std::string met_name(const core::uuid& member) {
  return "met/" + core::to_string(member);
}

std::string sequence_row(uint32_t shard) {
  return "sequence/" + std::to_string(shard);
}

std::string partition_sequence_row(uint32_t worker) {
  return worker == 0 ? "sequence/raft"
                     : "raft-sequence/" + std::to_string(worker);
}

std::string manifest_row(uint32_t shard) {
  return "manifest/" + std::to_string(shard);
}

std::string voter_row() {
  return "voter";
}

std::string shard_state_row(uint32_t shard) {
  return "shard/" + std::to_string(shard);
}

std::string hint_prefix(uint32_t shard, const core::uuid& target) {
  std::string result = "hint/";
  core::byte_writer out{result};
  out.u32(shard);
  out.u64(target.high);
  out.u64(target.low);
  // Ends the prefix with a byte that has a successor.
  out.u8('/');
  return result;
}

std::string end_of_prefix(std::string prefix) {
  prefix.back() = static_cast<char>(prefix.back() + 1);
  return prefix;
}

std::string hint_totals_row(uint32_t shard) {
  return "hints/" + std::to_string(shard);
}

std::string repair_prefix(uint32_t shard) {
  std::string result = "repair/";
  core::byte_writer{result}.u32(shard);
  return result;
}

std::optional<repair_position> parse_repair_row(std::string_view bytes) {
  auto prefix = repair_prefix(0).size();
  if (bytes.size() < prefix)
    return std::nullopt;
  core::byte_reader in{bytes.substr(prefix)};
  repair_position result;
  result.target.high = in.u64();
  result.target.low = in.u64();
  result.group = in.u32();
  result.slot = in.u16();
  return in.done() ? std::optional{result} : std::nullopt;
}

std::string repair_row(uint32_t shard, const core::uuid& target, uint32_t group,
                       uint16_t slot) {
  auto result = repair_prefix(shard);
  core::byte_writer out{result};
  out.u64(target.high);
  out.u64(target.low);
  out.u32(group);
  out.u16(slot);
  return result;
}

std::string trees_row(uint32_t shard) {
  return "trees/" + std::to_string(shard);
}

std::string usage_prefix(uint32_t shard) {
  return prefix_of("usage/", shard);
}

std::string tree_prefix(uint32_t shard) {
  return prefix_of("tree/", shard);
}

std::string tree_row(uint32_t shard, uint32_t group, uint16_t slot) {
  return tree_prefix(shard) + slot_begin(group, slot);
}

bool parse_tree_row(std::string_view row, uint32_t shard, uint32_t& group,
                    uint16_t& slot) {
  return parse_slot_row(row, tree_prefix(shard), group, slot);
}

std::string watermark_prefix(uint32_t shard) {
  return prefix_of("purged/", shard);
}

std::string promise_prefix(uint32_t shard) {
  return prefix_of("promise/", shard);
}

std::string forgotten_prefix(uint32_t shard) {
  return prefix_of("forgotten/", shard);
}

std::string forgotten_row(uint32_t shard, uint32_t place) {
  auto result = forgotten_prefix(shard);
  core::byte_writer{result}.u32(place);
  return result;
}

std::string watermark_row(uint32_t shard, uint32_t group, uint16_t slot) {
  return watermark_prefix(shard) + slot_begin(group, slot);
}

bool parse_watermark_row(std::string_view row, uint32_t shard, uint32_t& group,
                         uint16_t& slot) {
  return parse_slot_row(row, watermark_prefix(shard), group, slot);
}

} // namespace covey::storage
