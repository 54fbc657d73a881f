#include "covey/client/archive/key_changes.hpp"

#include "covey/client/archive/temporary_file.hpp"

#include <algorithm>
#include <unistd.h>
#include <utility>

namespace covey::client {

namespace {

/// Of a key or a span in memory, besides the key's bytes.
constexpr uint64_t change_overhead_bytes = 160;
constexpr size_t spilled_block_bytes = 16 << 10;
/// A collection with more changes is read whole.
constexpr size_t max_spans_of_key = 500'000;

/// Returns about how much memory `out` has gained.
uint64_t merge_change(key_changes::batch& out, std::string place,
                      key_change later) {
  auto result = change_overhead_bytes * later.spans.size();
  auto known = out.find(place);
  if (known == out.end()) {
    result += change_overhead_bytes + place.size();
    out.emplace(std::move(place), std::move(later));
    return result;
  }
  auto& x = known->second;
  auto before = x.spans.size();
  x.is_whole = x.is_whole || later.is_whole || before > max_spans_of_key;
  if (x.is_whole) {
    x.spans = {};
    return 0;
  }
  for (auto& span : later.spans.spans())
    x.spans.add(std::move(span));
  return change_overhead_bytes * (std::max(x.spans.size(), before) - before);
}

} // namespace

void key_changes::add(std::string place, key_change x) {
  recent_bytes_ += merge_change(recent_, std::move(place), std::move(x));
  if (recent_bytes_ > max_bytes_)
    spill();
}

void key_changes::spill() {
  if (!file_)
    file_ = create_temporary_file();
  auto first = file_bytes_;
  std::string block;
  for (auto i = recent_.begin(); i != recent_.end();) {
    core::byte_writer out{block};
    const auto& x = i->second;
    out.bytes(i->first);
    out.u8(x.existed ? 1 : 0);
    out.bytes(x.is_whole
                ? std::string{}
                : encode(core::element_changes{x.old_first, x.spans.spans()}));
    if (++i != recent_.end() && block.size() < spilled_block_bytes)
      continue;
    std::string framed;
    core::byte_writer{framed}.u64(block.size());
    framed += std::exchange(block, {});
    file_bytes_ += std::fwrite(framed.data(), 1, framed.size(), file_.get());
  }
  flush_temporary_file(file_.get());
  runs_.push_back({first, file_bytes_});
  recent_.clear();
  recent_bytes_ = 0;
}

void key_changes::read_block(run& x) {
  auto read = [&](uint64_t size) {
    std::string result(std::min(size, x.end - x.offset), '\0');
    if (::pread(::fileno(file_.get()), result.data(), result.size(),
                static_cast<off_t>(x.offset))
        != static_cast<ssize_t>(size))
      throw tool_error{"cannot read a temporary file; check TMPDIR's disk"};
    x.offset += size;
    return result;
  };
  auto block = read(core::byte_reader{read(sizeof(uint64_t))}.u64());
  for (core::byte_reader in{block}; in.ok() && in.remaining() > 0;) {
    auto& entry = x.head[std::string{in.bytes()}];
    entry.existed = in.u8() != 0;
    if (auto elements = core::decode_element_changes(in.bytes())) {
      entry.is_whole = false;
      entry.old_first = elements->old_first;
      for (auto& span : elements->spans)
        entry.spans.add(std::move(span));
    }
  }
}

key_changes::batch key_changes::take_batch() {
  if (runs_.empty())
    return std::exchange(recent_, {});
  if (!recent_.empty())
    spill();
  batch result;
  for (uint64_t bytes = 0; bytes < max_bytes_ && !runs_.empty();) {
    // No run has an unread place up to this one.
    std::string last;
    for (auto& x : runs_) {
      if (x.head.empty())
        read_block(x);
      if (const auto& place = x.head.rbegin()->first;
          last.empty() || place < last)
        last = place;
    }
    for (auto& x : runs_)
      while (!x.head.empty() && x.head.begin()->first <= last) {
        auto entry = x.head.extract(x.head.begin());
        bytes += merge_change(result, std::move(entry.key()),
                              std::move(entry.mapped()));
      }
    runs_.erase(std::remove_if(runs_.begin(), runs_.end(),
                               [](const run& x) {
                                 return x.head.empty() && x.offset == x.end;
                               }),
                runs_.end());
  }
  return result;
}

} // namespace covey::client
