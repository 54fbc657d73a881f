#include "covey/messages/compact_frames.hpp"

#include "covey/core/base/check.hpp"
#include "covey/messages/array_writer.hpp"
#include "covey/messages/burst.hpp"

#include <array>

namespace covey {

namespace {

// DO NOT CHANGE: the flags of a request.
constexpr uint8_t write_flag = 1;
constexpr uint8_t background_flag = 2;
constexpr uint8_t flushed_flag = 4;
constexpr uint8_t reserve_flag = 8;
constexpr uint8_t known_request_flags = 15;
// DO NOT CHANGE: added to the kind of a response.
constexpr uint8_t contested_flag = 0x80;

/// The length of a frame is written last, as a varint padded to this size.
constexpr size_t padded_length_bytes = 5;
/// Enough for a header, and for the numbers of one request or response.
constexpr size_t max_number_bytes = 6 * max_varint_bytes;
/// A longer key is appended separately.
constexpr size_t max_joined_key_bytes = 64;

/// Protobuf's ZigZag encoding of `to - from`: small in either direction.
uint64_t encode_difference(uint64_t from, uint64_t to) {
  auto x = to - from;
  return x << 1 ^ (0 - (x >> 63));
}

uint64_t decode_difference(uint64_t x) {
  return x >> 1 ^ (0 - (x & 1));
}

bool has_compact_form(const replica_answer& x) {
  auto is_plain
    = x.kind == answer_kind::record
      || ((x.kind == answer_kind::durable || x.kind == answer_kind::digest)
          && x.bytes.empty());
  return is_plain && x.code == errc::none && x.text.empty() && x.stamp == 0
         && x.known_requests.empty() && !x.asked && x.slowed == 0;
}

} // namespace

void compact_writer::begin(frame_kind kind, std::string_view header) {
  finish();
  std::array<char, 1 + padded_length_bytes + max_number_bytes> bytes;
  array_writer out{bytes.data()};
  out.u8(static_cast<uint8_t>(kind));
  out.raw({"\0\0\0\0\0", padded_length_bytes});
  out.raw(header);
  burst_.append(out.written());
  kind_ = kind;
  start_ = burst_.size() - header.size();
}

void compact_writer::finish() {
  if (start_ == 0)
    return;
  auto length = burst_.size() - start_;
  auto* out = burst_.data() + start_ - padded_length_bytes;
  for (size_t i = 1; i < padded_length_bytes; ++i, length >>= 7)
    *out++ = static_cast<char>(length | 0x80);
  COVEY_CHECK(length < 0x80);
  *out = static_cast<char>(length);
  start_ = 0;
}

void compact_writer::begin_requests(const replica_op& op, uint64_t id,
                                    uint64_t deadline_us) {
  keyspace_ = op.keyspace;
  epoch_ = op.epoch;
  deadline_us_ = deadline_us;
  std::array<char, max_number_bytes> bytes;
  array_writer out{bytes.data()};
  out.u64(id);
  out.u64(deadline_us);
  out.u32(op.keyspace);
  out.varint(op.epoch.generation);
  out.varint(op.epoch.number);
  begin(frame_kind::compact_requests, out.written());
}

bool compact_writer::append(const replica_op& op, uint64_t id,
                            uint64_t deadline_us) {
  const auto* read = op.find<replica_read>();
  const auto* write = op.find<replica_write>();
  if (read == nullptr && (write == nullptr || !write->relay_to.empty())) {
    finish();
    return false;
  }
  if (start_ == 0 || kind_ != frame_kind::compact_requests || id != next_id_
      || op.keyspace != keyspace_ || op.epoch != epoch_)
    begin_requests(op, id, deadline_us);
  auto flags = read != nullptr
                 ? (read->flushed ? flushed_flag : 0)
                 : write_flag | (write->uses_reserve ? reserve_flag : 0);
  std::array<char, max_number_bytes + max_joined_key_bytes> bytes;
  array_writer out{bytes.data()};
  out.u8(static_cast<uint8_t>(flags | (op.background ? background_flag : 0)));
  out.u16(op.slot);
  out.varint(encode_difference(deadline_us_, deadline_us));
  out.varint(read != nullptr ? read->digest_number : write->watermark_ms);
  out.varint(read != nullptr ? read->digest_above : write->record.size());
  auto key = op.key.view();
  out.varint(key.size());
  if (key.size() <= max_joined_key_bytes) {
    out.raw(key);
    burst_.append(out.written());
  } else {
    burst_.append(out.written()).append(key);
  }
  if (write != nullptr)
    burst_.append(write->record.view());
  next_id_ = id + 1;
  deadline_us_ = deadline_us;
  return true;
}

bool compact_writer::append(const replica_answer& answer) {
  if (!has_compact_form(answer)) {
    finish();
    return false;
  }
  std::array<char, max_number_bytes> bytes;
  if (start_ == 0 || kind_ != frame_kind::compact_answers) {
    next_id_ = answer.id;
    array_writer header{bytes.data()};
    header.u64(answer.id);
    begin(frame_kind::compact_answers, header.written());
  }
  array_writer out{bytes.data()};
  out.u8(static_cast<uint8_t>(answer.kind)
         | (answer.contested ? contested_flag : 0));
  out.varint(encode_difference(next_id_, answer.id));
  if (answer.kind == answer_kind::record) {
    out.varint(answer.bytes.size());
  } else if (answer.kind == answer_kind::digest) {
    out.varint(core::version_hash_number);
    out.u64(answer.digest);
  }
  burst_.append(out.written());
  if (!answer.bytes.empty())
    burst_.append(answer.bytes.view());
  next_id_ = answer.id + 1;
  return true;
}

compact_request_reader::compact_request_reader(std::string_view frame)
  : in_(frame) {
  id_ = in_.u64() - 1;
  deadline_us_ = in_.u64();
  keyspace_ = in_.u32();
  epoch_.generation = in_.varint();
  epoch_.number = in_.varint();
  ok_ = in_.ok();
}

bool compact_request_reader::next() {
  if (!ok_ || in_.remaining() == 0)
    return false;
  ++id_;
  flags_ = in_.u8();
  slot_ = in_.u16();
  deadline_us_ += decode_difference(in_.varint());
  if ((flags_ & write_flag) != 0) {
    watermark_ms_ = in_.varint();
    auto record_bytes = in_.varint();
    key_ = in_.bytes();
    record_ = in_.raw(record_bytes);
  } else {
    digest_number_ = static_cast<uint32_t>(in_.varint());
    digest_above_ = static_cast<uint32_t>(in_.varint());
    key_ = in_.bytes();
  }
  ok_ = in_.ok() && flags_ <= known_request_flags;
  return ok_;
}

void compact_request_reader::read(const core::shared_bytes& burst,
                                  replica_op& out) const {
  out.id = id_;
  out.epoch = epoch_;
  out.deadline_us = deadline_us_;
  out.keyspace = keyspace_;
  out.slot = slot_;
  out.background = (flags_ & background_flag) != 0;
  out.key.assign(key_);
  if ((flags_ & write_flag) == 0) {
    out.body = replica_read{(flags_ & flushed_flag) != 0, digest_number_,
                            digest_above_};
    return;
  }
  auto& write = out.emplace<replica_write>();
  write.record = burst.slice(record_);
  write.watermark_ms = watermark_ms_;
  write.uses_reserve = (flags_ & reserve_flag) != 0;
}

compact_answer_reader::compact_answer_reader(std::string_view frame)
  : in_(frame) {
  id_ = in_.u64() - 1;
  ok_ = in_.ok();
}

bool compact_answer_reader::next() {
  if (!ok_ || in_.remaining() == 0)
    return false;
  auto first = in_.u8();
  kind_ = static_cast<answer_kind>(first & ~contested_flag);
  contested_ = (first & contested_flag) != 0;
  id_ += 1 + decode_difference(in_.varint());
  record_ = {};
  if (kind_ == answer_kind::record) {
    record_ = in_.bytes();
  } else if (kind_ == answer_kind::digest) {
    digest_number_ = static_cast<uint32_t>(in_.varint());
    digest_ = in_.u64();
  } else if (kind_ != answer_kind::durable) {
    ok_ = false;
  }
  ok_ = ok_ && in_.ok();
  return ok_;
}

void compact_answer_reader::read(replica_answer& out) const {
  if (kind_ == answer_kind::digest) {
    // Hashes of different functions say nothing about each other.
    if (digest_number_ != core::version_hash_number) {
      out.code = errc::bad_message;
      return;
    }
    out.digest = digest_;
  }
  out.kind = kind_;
  out.contested = contested_;
}

} // namespace covey
