// Frames that carry many plain reads and writes, or their responses, without
// Protobuf (docs/internals/format/messages.md).

#pragma once

#include "covey/core/base/bytes.hpp"
#include "covey/messages/local.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace covey {

/// Appends requests or responses to a burst. Consecutive ones share a frame.
/// Call `finish` before anything else uses the burst.
class compact_writer {
public:
  explicit compact_writer(std::string& burst) : burst_(burst) {}

  /// Both return false for a value with a field that only the Protobuf frame
  /// carries. They have then called `finish`, and appended nothing.
  ///
  /// `id` and `deadline_us` replace those of `op`.
  bool append(const replica_op& op, uint64_t id, uint64_t deadline_us);
  bool append(const replica_answer& answer);
  /// Ends the current frame, if there is one.
  void finish();

private:
  void begin(frame_kind kind, std::string_view header);
  void begin_requests(const replica_op& op, uint64_t id, uint64_t deadline_us);

  std::string& burst_;
  /// Of the current frame. Without one, `start_` is 0.
  frame_kind kind_{};
  size_t start_ = 0;
  uint32_t keyspace_ = 0;
  core::epoch_id epoch_;
  uint64_t next_id_ = 0;
  uint64_t deadline_us_ = 0;
};

/// Reads a frame of the kind `compact_requests`.
class compact_request_reader {
public:
  explicit compact_request_reader(std::string_view frame);

  /// Moves to the next request. False at the end, and at a malformed request:
  /// `ok` tells which.
  bool next();
  bool ok() const {
    return ok_;
  }
  uint64_t id() const {
    return id_;
  }
  /// The caller must check its range.
  uint16_t slot() const {
    return slot_;
  }
  /// `out` must be new. Its record shares the `burst` that has the frame.
  void read(const core::shared_bytes& burst, replica_op& out) const;

private:
  core::byte_reader in_;
  bool ok_ = true;
  uint8_t flags_ = 0;
  uint16_t slot_ = 0;
  uint32_t keyspace_ = 0;
  core::epoch_id epoch_;
  uint64_t id_ = 0;
  uint64_t deadline_us_ = 0;
  std::string_view key_;
  uint32_t digest_number_ = 0;
  uint32_t digest_above_ = 0;
  uint64_t watermark_ms_ = 0;
  std::string_view record_;
};

/// Reads a frame of the kind `compact_answers`.
class compact_answer_reader {
public:
  explicit compact_answer_reader(std::string_view frame);

  /// As in `compact_request_reader`.
  bool next();
  bool ok() const {
    return ok_;
  }
  uint64_t id() const {
    return id_;
  }
  /// Points into the frame.
  std::string_view record() const {
    return record_;
  }
  /// `out` must be new. Leaves its `id` and `bytes` to the caller.
  void read(replica_answer& out) const;

private:
  core::byte_reader in_;
  bool ok_ = true;
  answer_kind kind_ = answer_kind::failed;
  bool contested_ = false;
  uint32_t digest_number_ = 0;
  uint64_t id_ = 0;
  uint64_t digest_ = 0;
  std::string_view record_;
};

} // namespace covey
