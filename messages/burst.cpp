#include "covey/messages/burst.hpp"

#include "covey/core/base/bytes.hpp"

namespace covey {

namespace {

// Protobuf's wire type, in the low bits of a tag.
constexpr uint64_t bytes_type = 2;
constexpr int type_bits = 3;

uint64_t tag_of(const raw_field& field) {
  return static_cast<uint64_t>(field.number) << type_bits | bytes_type;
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
  auto size = message.ByteSizeLong();
  append_frame_header(burst, kind,
                      field_header.size() + field.bytes.size() + size);
  // Protobuf accepts fields in any order.
  if (!field.bytes.empty())
    burst.append(field_header).append(field.bytes);
  auto at = burst.size();
  burst.resize(at + size);
  message.SerializeWithCachedSizesToArray(
    reinterpret_cast<uint8_t*>(burst.data() + at));
}

bool parse(std::string_view bytes, google::protobuf::MessageLite& message,
           raw_field& field) {
  field.bytes = {};
  core::byte_reader in{bytes};
  if (in.varint() != tag_of(field))
    return parse(bytes, message);
  field.bytes = in.bytes();
  return in.ok() && parse(in.raw(in.remaining()), message);
}

void append_frame_header(std::string& burst, frame_kind kind, size_t size) {
  core::byte_writer writer{burst};
  writer.u8(static_cast<uint8_t>(kind));
  writer.varint(size);
}

void append_frame(std::string& burst, frame_kind kind,
                  std::string_view message) {
  append_frame_header(burst, kind, message.size());
  burst.append(message);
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
