#include "covey/messages/burst.hpp"

#include "covey/core/base/bytes.hpp"

namespace covey {

namespace {

// Protobuf's wire types, in the low bits of a tag.
constexpr uint64_t varint_type = 0;
constexpr uint64_t fixed64_type = 1;
constexpr uint64_t bytes_type = 2;
constexpr uint64_t fixed32_type = 5;
constexpr int type_bits = 3;

uint64_t tag_of(const raw_field& field) {
  return static_cast<uint64_t>(field.number) << type_bits | bytes_type;
}

/// False for a type that no message of covey has.
bool skip_field(core::byte_reader& in, uint64_t tag) {
  switch (tag & ((1U << type_bits) - 1)) {
    case varint_type:
      in.varint();
      break;
    case fixed64_type:
      in.u64();
      break;
    case bytes_type:
      in.bytes();
      break;
    case fixed32_type:
      in.u32();
      break;
    default:
      return false;
  }
  return in.ok();
}

} // namespace

void append_frame(std::string& burst, frame_kind kind,
                  const google::protobuf::MessageLite& message) {
  append_frame(burst, kind, message, {});
}

void append_frame(std::string& burst, frame_kind kind,
                  const google::protobuf::MessageLite& message,
                  const raw_field& field) {
  std::string field_header;
  if (!field.bytes.empty()) {
    core::byte_writer{field_header}.varint(tag_of(field));
    core::byte_writer{field_header}.varint(field.bytes.size());
  }
  core::byte_writer out{burst};
  out.u8(static_cast<uint8_t>(kind));
  auto size = message.ByteSizeLong();
  out.varint(size + field_header.size() + field.bytes.size());
  auto at = burst.size();
  burst.resize(at + size);
  message.SerializeWithCachedSizesToArray(
    reinterpret_cast<uint8_t*>(burst.data() + at));
  // Protobuf accepts fields in any order.
  burst.append(field_header).append(field.bytes);
}

bool parse(std::string_view bytes, google::protobuf::MessageLite& message,
           raw_field& field) {
  field.bytes = {};
  auto before = bytes;
  std::string_view after;
  for (core::byte_reader in{bytes}; in.remaining() > 0;) {
    auto start = bytes.size() - in.remaining();
    auto tag = in.varint();
    if (tag != tag_of(field)) {
      if (!skip_field(in, tag))
        return false;
      continue;
    }
    field.bytes = in.bytes();
    if (!in.ok())
      return false;
    before = bytes.substr(0, start);
    after = bytes.substr(bytes.size() - in.remaining());
  }
  // Only older releases write further fields after the raw one.
  return parse(before, message)
         && (after.empty() || message.MergeFromString(std::string{after}));
}

void append_frame(std::string& burst, frame_kind kind,
                  std::string_view message) {
  core::byte_writer out{burst};
  out.u8(static_cast<uint8_t>(kind));
  out.bytes(message);
}

bool burst_reader::next(frame_kind& kind, std::string_view& message) {
  if (rest_.empty() || !ok_)
    return false;
  core::byte_reader in{rest_};
  kind = static_cast<frame_kind>(in.u8());
  message = in.bytes();
  ok_ = in.ok();
  if (ok_)
    rest_.remove_prefix(rest_.size() - in.remaining());
  return ok_;
}

} // namespace covey
