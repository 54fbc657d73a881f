#include "covey/core/flow/frame_pieces.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

std::string encode_piece_header(const frame_piece& x) {
  std::string result;
  byte_writer out{result};
  out.varint(x.stream);
  out.u8(x.kind);
  out.varint(x.frame_bytes);
  out.varint(x.offset);
  return result;
}

uint64_t piece_queue::weight_of(size_t frame_bytes) const {
  return std::min<uint64_t>(frame_bytes, max_bytes_ / 2);
}

bool piece_queue::admits(size_t frame_bytes) const {
  return frame_bytes <= partial_frames::max_frame_bytes
         && weight_ < (frame_bytes <= small_frame_bytes ? 2 : 1) * max_bytes_;
}

void piece_queue::push(uint64_t stream, uint8_t kind, shared_bytes bytes) {
  COVEY_CHECK(stream != urgent_stream);
  auto [at, is_new] = streams_.try_emplace(stream);
  if (is_new)
    turns_.push_back(stream);
  weight_ += weight_of(bytes.size());
  at->second.frames.push_back(waiting_frame{kind, std::move(bytes)});
}

frame_piece piece_queue::pop(size_t whole_bytes, size_t piece_bytes) {
  // Only a partly sent frame can block another, so some stream is ready.
  auto turn = std::find_if(turns_.begin(), turns_.end(), [&](uint64_t stream) {
    const auto& x = streams_.at(stream);
    auto size = x.frames[0].bytes.size();
    return x.offset != 0 || size <= whole_bytes || partial_.admits(size);
  });
  COVEY_CHECK(turn != turns_.end());
  auto& from = streams_.at(*turn);
  const auto& frame = from.frames.front();
  auto size = frame.bytes.size();
  auto range = frame.bytes.view().substr(
    from.offset, size <= whole_bytes ? size : piece_bytes);
  frame_piece result{*turn, frame.kind, size, from.offset,
                     frame.bytes.slice(range)};
  if (from.offset == 0)
    partial_.begin(size);
  from.offset += range.size();
  from.turn_bytes += range.size();
  if (result.is_last()) {
    partial_.end(size);
    weight_ -= weight_of(size);
    from.offset = 0;
    from.frames.pop_front();
  }
  if (from.frames.empty()) {
    streams_.erase(*turn);
    turns_.erase(turn);
  } else if (from.turn_bytes >= piece_bytes) {
    from.turn_bytes = 0;
    std::rotate(turn, turn + 1, turns_.end());
  }
  return result;
}

std::optional<frame_piece> piece_assembler::add(std::string_view encoded) {
  byte_reader in{encoded};
  frame_piece result;
  result.stream = in.varint();
  result.kind = in.u8();
  result.frame_bytes = in.varint();
  auto offset = in.varint();
  auto bytes = in.raw(in.remaining());
  auto size = result.frame_bytes;
  if (!in.ok() || bytes.empty() || size > partial_frames::max_frame_bytes)
    return std::nullopt;
  auto is_counted = result.stream != urgent_stream;
  auto at = streams_.find(result.stream);
  if (at == streams_.end()) {
    if (offset != 0 || (is_counted && !partial_.admits(size)))
      return std::nullopt;
    if (is_counted)
      partial_.begin(size);
    at = streams_.emplace(result.stream, begun_frame{size, {}}).first;
    at->second.bytes.reserve(size);
  }
  auto& frame = at->second;
  if (size != frame.size || offset != frame.bytes.size()
      || bytes.size() > size - offset)
    return std::nullopt;
  if (frame.bytes.append(bytes).size() == size) {
    result.bytes = std::move(frame.bytes);
    streams_.erase(at);
    if (is_counted)
      partial_.end(size);
  }
  return result;
}

} // namespace covey::core
