// Cuts the large frames of a connection into pieces, and joins them again.

#pragma once

#include "covey/core/base/ring_queue.hpp"
#include "covey/core/base/shared_bytes.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// The pieces of this stream's frames are sent together, without waiting.
inline constexpr uint64_t urgent_stream = 0;

/// Frames up to this size are the last to be dropped.
inline constexpr size_t small_frame_bytes = 4 << 10;

/// A range of a frame, or all of it.
struct frame_piece {
  uint64_t stream = 0;
  /// The kind of the frame, which has no meaning here.
  uint8_t kind = 0;
  uint64_t frame_bytes = 0;
  uint64_t offset = 0;
  shared_bytes bytes;

  bool is_whole() const {
    return bytes.size() == frame_bytes;
  }
  bool is_last() const {
    return offset + bytes.size() == frame_bytes;
  }
};

/// The encoding of a piece, less its `bytes`, which must follow.
std::string encode_piece_header(const frame_piece& x);

/// Counts the frames that are partly sent. Both ends apply these limits, which
/// bound the receiver's memory. DO NOT LOWER: senders rely on them.
class partial_frames {
public:
  static constexpr uint32_t max_frames = 16;
  /// Of these, so many may be larger than `large_bytes`.
  static constexpr uint32_t max_large_frames = 2;
  static constexpr uint64_t large_bytes = 4 << 20;
  /// Above the largest entry and the largest response.
  static constexpr uint64_t max_frame_bytes = 1 << 30;

  bool admits(uint64_t frame_bytes) const {
    return frames_ < max_frames
           && (frame_bytes <= large_bytes || large_frames_ < max_large_frames);
  }
  void begin(uint64_t frame_bytes) {
    ++frames_;
    large_frames_ += frame_bytes > large_bytes ? 1 : 0;
  }
  void end(uint64_t frame_bytes) {
    --frames_;
    large_frames_ -= frame_bytes > large_bytes ? 1 : 0;
  }

private:
  uint32_t frames_ = 0;
  uint32_t large_frames_ = 0;
};

/// The frames that wait for a connection. Each stream is sent in order, and the
/// streams take turns of about one piece.
class piece_queue {
public:
  explicit piece_queue(uint64_t max_bytes) : max_bytes_(max_bytes) {}

  bool empty() const {
    return streams_.empty();
  }
  bool has(uint64_t stream) const {
    return streams_.count(stream) != 0;
  }
  /// False at `max_bytes`, or for a small frame at twice that. A frame counts
  /// as at most half of the limit, so that no single one shuts out the others.
  bool admits(size_t frame_bytes) const;
  /// Does not check `admits`. `stream` is not the urgent one.
  void push(uint64_t stream, uint8_t kind, shared_bytes bytes);
  /// A frame of at most `whole_bytes`, or up to `piece_bytes` of a larger one.
  /// The queue must not be empty.
  frame_piece pop(size_t whole_bytes, size_t piece_bytes);

private:
  struct waiting_frame {
    uint8_t kind = 0;
    shared_bytes bytes;
  };
  struct waiting_stream {
    ring_queue<waiting_frame> frames;
    /// The bytes that were sent of the first frame, and in this turn.
    size_t offset = 0;
    size_t turn_bytes = 0;
  };

  uint64_t weight_of(size_t frame_bytes) const;

  uint64_t max_bytes_;
  uint64_t weight_ = 0;
  std::map<uint64_t, waiting_stream> streams_;
  /// A stream that may not begin its frame keeps its place.
  std::vector<uint64_t> turns_;
  partial_frames partial_;
};

class piece_assembler {
public:
  /// Takes an encoded piece. Returns the frame so far, in which `bytes` is
  /// empty until it `is_whole`. Returns nothing if the piece is malformed, is
  /// out of order or exceeds a limit; the session must then end.
  std::optional<frame_piece> add(std::string_view encoded);

private:
  struct begun_frame {
    uint64_t size = 0;
    std::string bytes;
  };

  std::map<uint64_t, begun_frame> streams_;
  partial_frames partial_;
};

} // namespace covey::core
