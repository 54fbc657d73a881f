// Bursts: everything that is ready for one receiver, in one byte string.

#pragma once

#include <google/protobuf/message_lite.h>

#include <algorithm>
#include <climits>
#include <cstdint>
#include <string>
#include <string_view>

namespace covey {

/// What a frame of a burst holds. DO NOT REORDER: the numbers travel.
enum class frame_kind : uint8_t {
  /// Only as the kind of a `piece`: the pieces form a sequence of frames.
  batch = 0,
  ping = 1,
  pong = 2,
  replica_request = 3,
  replica_answer = 4,
  forward = 5,
  forwarded = 6,
  known = 7,
  gossip = 8,
  probe = 9,
  probe_answer = 10,
  hints_owed = 11,
  /// Each is a core::usage_list.
  usage_report = 12,
  usage_totals = 13,
  /// Many requests or responses each (messages/compact_frames.hpp).
  compact_requests = 14,
  compact_answers = 15,
  put_request = 16,
  put_reply = 17,
  get_request = 18,
  get_reply = 19,
  scan_request = 20,
  scan_reply = 21,
  taken = 22,
  exchange_ask = 32,
  exchange_answer = 33,
  exchange_end = 34,
  paxos = 40,
  epoch_word = 41,
  /// A core::host_frame.
  partitions = 44,
  /// Between Redis gateways (core/redis/pubsub/message_bus.hpp).
  bus = 45,
  /// The frames of a whole burst, packed.
  packed = 48,
  /// A core::frame_piece.
  piece = 49,
  /// Each is the number of a mark (core::transfer_window), as a varint.
  mark = 50,
  mark_ack = 51,
  survey_request = 52,
  member_report = 53,
  /// The newest wire::BackupRecord that the sender has.
  last_backup = 54,
};

/// Appends a frame: kind (1 byte), length (varint), the message.
void append_frame(std::string& burst, frame_kind kind,
                  const google::protobuf::MessageLite& message);

/// A field of type `bytes` that is copied straight between a burst and its
/// owner, and not through the message object.
struct raw_field {
  int number = 0;
  std::string_view bytes;
};

/// The same, for a message that lacks `field`.
void append_frame(std::string& burst, frame_kind kind,
                  const google::protobuf::MessageLite& message,
                  const raw_field& field);

/// The same for a message that is serialized already.
void append_frame(std::string& burst, frame_kind kind,
                  std::string_view message);

/// The `size` bytes of the message must follow.
void append_frame_header(std::string& burst, frame_kind kind, size_t size);

/// Takes the frames of a burst one by one; a reader skips kinds that it does
/// not know. Views point into the burst.
class burst_reader {
public:
  explicit burst_reader(std::string_view burst) : rest_(burst) {}

  /// False at the end, and for a malformed frame: `ok` tells which.
  bool next(frame_kind& kind, std::string_view& message);
  bool ok() const {
    return ok_;
  }

private:
  std::string_view rest_;
  bool ok_ = true;
};

/// No process counts so far: what does would wrap around at the next step.
inline constexpr uint64_t max_count = uint64_t{1} << 62;

/// Parses `bytes` into a message that is reused, so that its memory is too.
/// False if they are more than `max_bytes`; Protobuf has no messages of 2 GB.
inline bool parse(std::string_view bytes,
                  google::protobuf::MessageLite& message,
                  size_t max_bytes = INT_MAX) {
  return bytes.size() <= std::min<size_t>(max_bytes, INT_MAX)
         && message.ParseFromArray(bytes.data(),
                                   static_cast<int>(bytes.size()));
}

/// The same, but the field `field.number` becomes a view into `bytes` if it
/// comes first. Earlier releases write it elsewhere, and it is then in
/// `message`.
bool parse(std::string_view bytes, google::protobuf::MessageLite& message,
           raw_field& field);

} // namespace covey
