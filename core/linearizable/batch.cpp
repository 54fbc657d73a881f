#include "covey/core/linearizable/batch.hpp"

#include "covey/core/base/spare_batches.hpp"

#include <algorithm>

namespace covey::core {

namespace {

// DO NOT CHANGE: the flags of a batch travel.
constexpr unsigned batch_flag_writes = 1;
constexpr unsigned batch_flag_slots = 2;
constexpr unsigned batch_flag_stale = 4;
constexpr unsigned batch_flag_bulk = 8;
constexpr unsigned batch_flag_witness = 16;
/// Also added to the outcome of a response.
constexpr unsigned batch_flag_relay = 32;
/// Also added to the outcome of a response that ends with execution times.
constexpr unsigned batch_flag_times = 64;
constexpr unsigned batch_flag_plain_read = 128;
/// Only in a batch of writes, where release 0.6 ignores it.
constexpr unsigned batch_flag_unlogged = 128;
/// Added to the number of workers in a header that ends with a majority age.
constexpr uint64_t header_flag_age = 128;
static_assert(max_partition_hosts < header_flag_age);

void write_partition(byte_writer& out, const partition_id& x) {
  out.varint(x.instance);
  out.varint(x.index);
}

partition_id read_partition(byte_reader& in) {
  return {in.varint(), static_cast<uint32_t>(in.varint())};
}

/// The fields that a batch and its response share.
template <class Batch>
void write_address(byte_writer& out, const Batch& x) {
  write_partition(out, x.partition);
  out.u8(x.lane);
  out.varint(x.number.run);
  out.varint(x.number.sequence);
}

template <class Batch>
void read_address(byte_reader& in, Batch& x) {
  x.partition = read_partition(in);
  x.lane = in.u8();
  x.number = {in.varint(), in.varint()};
}

void write_relay(byte_writer& out, const std::optional<relay_path>& x) {
  if (!x)
    return;
  out.u16(x->from);
  out.u16(x->to);
  out.u64(x->from_id);
}

std::optional<relay_path> read_relay(byte_reader& in, unsigned flags) {
  if ((flags & batch_flag_relay) == 0)
    return std::nullopt;
  return relay_path{in.u16(), in.u16(), in.u64()};
}

void write_batch(byte_writer& out, const batch& x) {
  write_address(out, x);
  auto has_slots
    = std::any_of(x.items.begin(), x.items.end(), [](const batch_item& item) {
        return item.slot != batch_item::no_slot;
      });
  auto has_witness = x.witness.voter != 0;
  out.u8(static_cast<uint8_t>(
    (x.writes ? batch_flag_writes : 0) | (has_slots ? batch_flag_slots : 0)
    | (x.may_be_stale ? batch_flag_stale : 0)
    | (x.is_bulk ? batch_flag_bulk : 0) | (has_witness ? batch_flag_witness : 0)
    | (x.relay ? batch_flag_relay : 0) | (x.wants_times ? batch_flag_times : 0)
    | (x.is_plain_read ? batch_flag_plain_read : 0)
    | (x.may_go_unlogged ? batch_flag_unlogged : 0)));
  write_relay(out, x.relay);
  if (has_witness) {
    out.u64(x.witness.voter);
    out.varint(x.witness.term);
  }
  out.varint(x.items.size());
  for (const auto& item : x.items) {
    out.varint(item.request.high);
    out.varint(item.request.low);
    out.bytes(item.operation.view());
    if (has_slots) {
      out.u16(item.slot);
      out.varint(item.end_slot);
    }
  }
}

void read_batch(byte_reader& in, const shared_bytes& buffer, batch& x) {
  read_address(in, x);
  unsigned flags = in.u8();
  x.writes = (flags & batch_flag_writes) != 0;
  x.may_be_stale = !x.writes && (flags & batch_flag_stale) != 0;
  x.is_bulk = (flags & batch_flag_bulk) != 0;
  x.wants_times = (flags & batch_flag_times) != 0;
  x.is_plain_read = !x.writes && (flags & batch_flag_plain_read) != 0;
  x.may_go_unlogged = x.writes && (flags & batch_flag_unlogged) != 0;
  x.relay = read_relay(in, flags);
  if ((flags & batch_flag_witness) != 0)
    x.witness = {in.u64(), in.varint()};
  auto n = in.varint();
  x.items = spare_batch<batch_item>();
  // An item takes at least three bytes.
  x.items.reserve(std::min<uint64_t>({n, in.remaining() / 3, 1024}));
  for (; n > 0 && in.ok(); --n) {
    auto& item = x.items.emplace_back();
    item.request = {in.varint(), in.varint()};
    item.operation = buffer.slice(in.bytes());
    if ((flags & batch_flag_slots) != 0) {
      item.slot = in.u16();
      item.end_slot = static_cast<uint16_t>(in.varint());
    }
  }
}

void write_times(byte_writer& out, const execution_times& x) {
  out.u32(x.usual_ns);
  out.varint(x.long_calls.size());
  for (const auto& call : x.long_calls)
    for (auto number : {call.item, call.call, call.us})
      out.varint(number);
}

void read_times(byte_reader& in, execution_times& x) {
  x.usual_ns = in.u32();
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    auto& call = x.long_calls.emplace_back();
    for (auto* number : {&call.item, &call.call, &call.us})
      *number = static_cast<uint32_t>(in.varint());
  }
}

void write_response(byte_writer& out, const batch_response& x) {
  write_address(out, x);
  auto has_times = x.times.usual_ns != 0;
  out.u8(static_cast<uint8_t>(static_cast<unsigned>(x.what)
                              | (x.relay ? batch_flag_relay : 0)
                              | (has_times ? batch_flag_times : 0)));
  write_relay(out, x.relay);
  out.varint(x.term);
  out.varint(x.leader ? *x.leader + 1U : 0);
  out.bytes(x.results.view());
  if (has_times)
    write_times(out, x.times);
}

void read_response(byte_reader& in, const shared_bytes& buffer,
                   batch_response& x) {
  read_address(in, x);
  unsigned outcome = in.u8();
  x.what = static_cast<batch_response::kind>(
    outcome & ~(batch_flag_relay | batch_flag_times));
  x.relay = read_relay(in, outcome);
  x.term = in.varint();
  if (auto leader = in.varint(); leader != 0 && leader <= max_members)
    x.leader = static_cast<member_index>(leader - 1);
  x.results = buffer.slice(in.bytes());
  if ((outcome & batch_flag_times) != 0)
    read_times(in, x.times);
}

/// The wire has no list of repair messages, so each travels as a leader report.
void write_repair(byte_writer& out, const repair_message& x) {
  batch_response report;
  report.partition = x.partition;
  report.what = batch_response::kind::leader_report;
  report.results = encode_repair_notice(x.body);
  report.relay = x.relay;
  write_response(out, report);
}

/// Drops a malformed repair message, but not the rest of its frame.
void read_response_or_repair(byte_reader& in, const shared_bytes& buffer,
                             host_frame& frame) {
  auto& x = add_to_batch(frame.responses, {});
  read_response(in, buffer, x);
  if (x.what != batch_response::kind::leader_report
      || !is_repair_notice(x.results.view()))
    return;
  if (auto body = decode_repair_notice(x.results.view()))
    frame.repairs.push_back({x.partition, std::move(*body), x.relay});
  frame.responses.pop_back();
}

std::optional<frame_header> read_frame_header(byte_reader& in) {
  auto life = in.u64();
  auto epoch = in.varint();
  auto worker = in.varint();
  auto workers = in.varint();
  auto age_ms = (workers & header_flag_age) != 0 ? in.varint() : 0;
  workers &= ~header_flag_age;
  if (!in.ok() || worker >= workers || workers > max_partition_hosts)
    return std::nullopt;
  return frame_header{
    life,
    epoch,
    {static_cast<uint32_t>(worker), static_cast<uint32_t>(workers)},
    static_cast<uint32_t>(std::min<uint64_t>(age_ms, UINT32_MAX))};
}

/// Nearly always enough for the encoding, so that its buffer need not grow.
size_t usual_frame_size(const host_frame& x) {
  constexpr size_t header_bytes = 48;
  constexpr size_t item_bytes = 12;
  auto result
    = header_bytes
      * (1 + x.messages.size() + x.batches.size() + x.responses.size());
  for (const auto& item : x.messages)
    if (const auto* append = std::get_if<raft::append_request>(&item.body.body))
      for (const auto& entry : append->entries)
        result += item_bytes + entry.effects.size();
  for (const auto& sent : x.batches)
    for (const auto& item : sent.items)
      result += item_bytes + item.operation.size();
  for (const auto& response : x.responses)
    result += response.results.size();
  return result;
}

} // namespace

std::string encode(const host_frame& x) {
  std::string result;
  append_encoded(x, result);
  return result;
}

void recycle_vectors(host_frame& x) {
  for (auto& message : x.messages)
    if (auto* append = std::get_if<raft::append_request>(&message.body.body))
      recycle(append->entries);
  for (auto& sent : x.batches)
    recycle(sent.items);
  recycle(x.messages);
  recycle(x.batches);
  recycle(x.responses);
  x.repairs.clear();
}

void append_encoded(const host_frame& x, std::string& result) {
  result.reserve(result.size() + usual_frame_size(x));
  byte_writer out{result};
  out.u64(x.header.life);
  out.varint(x.header.epoch);
  out.varint(x.header.sender.worker);
  auto has_age = x.header.majority_age_ms != 0;
  out.varint(x.header.sender.workers | (has_age ? header_flag_age : 0));
  if (has_age)
    out.varint(x.header.majority_age_ms);
  out.varint(x.messages.size());
  for (const auto& item : x.messages) {
    write_partition(out, item.partition);
    raft::write_message(out, item.body);
  }
  out.varint(x.batches.size());
  for (const auto& item : x.batches)
    write_batch(out, item);
  out.varint(x.responses.size() + x.repairs.size());
  for (const auto& item : x.responses)
    write_response(out, item);
  for (const auto& item : x.repairs)
    write_repair(out, item);
}

std::optional<frame_header> decode_frame_header(std::string_view bytes) {
  byte_reader in{bytes};
  return read_frame_header(in);
}

std::optional<host_frame> decode_host_frame(const shared_bytes& bytes) {
  byte_reader in{bytes.view()};
  auto header = read_frame_header(in);
  if (!header)
    return std::nullopt;
  host_frame result;
  result.header = *header;
  for (auto n = in.varint(); n > 0; --n) {
    auto partition = read_partition(in);
    auto body = raft::read_message(in, bytes);
    if (!body)
      return std::nullopt;
    add_to_batch(result.messages, {partition, std::move(*body)});
  }
  for (auto n = in.varint(); n > 0 && in.ok(); --n)
    read_batch(in, bytes, add_to_batch(result.batches, {}));
  for (auto n = in.varint(); n > 0 && in.ok(); --n)
    read_response_or_repair(in, bytes, result);
  return in.done() ? std::optional{std::move(result)} : std::nullopt;
}

} // namespace covey::core
