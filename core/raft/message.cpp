#include "covey/core/raft/message.hpp"

#include "covey/core/base/spare_batches.hpp"

#include <type_traits>

namespace covey::core::raft {

namespace {

/// Two fields in one number. Release 0.3 reads any number but 0 as a set flag,
/// so it takes a full replica for a draining one, and does not make it leader.
template <class Flag, class Disk>
struct flag_and_disk {
  Flag& flag;
  Disk& disk;
};

template <class Flag, class Disk>
flag_and_disk<Flag, Disk> packed(Flag& flag, Disk& disk) {
  return {flag, disk};
}

/// Calls `f` with the fields of a message body, in wire order.
template <class Body, class F>
void with_fields(Body& x, F f) {
  using type = std::remove_const_t<Body>;
  if constexpr (std::is_same_v<type, vote_request>)
    f(x.pre_vote, x.recovery, x.complete, x.last.era, x.last.term,
      x.last.index);
  else if constexpr (std::is_same_v<type, vote_reply>)
    f(x.pre_vote, x.recovery, x.granted, x.request_term);
  else if constexpr (std::is_same_v<type, append_request>)
    f(x.era, x.stream, x.round, x.previous_index, x.previous_term, x.commit,
      x.trim, x.sleep, x.entries);
  else if constexpr (std::is_same_v<type, append_reply>)
    f(x.stream, x.round, x.match, packed(x.draining, x.disk));
  else if constexpr (std::is_same_v<type, append_refusal>)
    f(x.era, x.stream, x.round, x.refused_index, x.index,
      packed(x.needs_snapshot, x.disk), x.cursor);
  else if constexpr (std::is_same_v<type, snapshot_step>)
    f(x.stream, x.from_index, x.cursor, x.entries, x.to.index, x.to.term,
      x.to.config, x.has_page, x.page, x.next_cursor);
  else if constexpr (std::is_same_v<type, retirement>)
    f(x.committed.era, x.committed.term, x.committed.index);
}

struct field_writer {
  byte_writer& out;

  void put(uint64_t x) const {
    out.varint(x);
  }
  void put(flag_and_disk<const bool, const disk_state> x) const {
    out.varint(static_cast<uint64_t>(x.disk) * 2 + (x.flag ? 1 : 0));
  }
  void put(const std::string& x) const {
    out.bytes(x);
  }
  void put(const shared_bytes& x) const {
    out.bytes(x.view());
  }
  void put(const configuration& x) const {
    write_configuration(out, x);
  }
  void put(const std::vector<entry>& xs) const {
    out.varint(xs.size());
    for (const auto& x : xs)
      write_entry(out, x);
  }
};

struct field_reader {
  byte_reader& in;
  const shared_bytes& buffer;
  bool valid = true;

  void get(uint64_t& x) const {
    x = in.varint();
  }
  void get(bool& x) const {
    x = in.varint() != 0;
  }
  void get(flag_and_disk<bool, disk_state> x) {
    auto number = in.varint();
    valid = valid && number / 2 <= static_cast<uint64_t>(disk_state::exhausted);
    x.flag = number % 2 != 0;
    x.disk = static_cast<disk_state>(number / 2);
  }
  void get(std::string& x) const {
    x = in.bytes();
  }
  void get(shared_bytes& x) const {
    x = buffer.slice(in.bytes());
  }
  void get(configuration& x) {
    valid = valid && read_configuration(in, x);
  }
  void get(std::vector<entry>& xs) {
    for (auto n = in.varint(); n > 0 && valid; --n)
      valid = read_entry(in, buffer, add_to_batch(xs, {}));
  }
};

template <size_t Index = 0>
bool read_body(size_t kind, field_reader& from, message& x) {
  if constexpr (Index == std::variant_size_v<decltype(x.body)>) {
    return false;
  } else {
    if (kind != Index)
      return read_body<Index + 1>(kind, from, x);
    with_fields(x.body.emplace<Index>(), [&](auto&&... fields) {
      (from.get(fields), ...);
    });
    return from.valid && from.in.ok();
  }
}

bool are_consecutive(const std::vector<entry>& entries, uint64_t previous) {
  return std::all_of(entries.begin(), entries.end(), [&](const entry& x) {
    return x.index == ++previous;
  });
}

} // namespace

void write_message(byte_writer& out, const message& x) {
  out.u64(x.from);
  out.u64(x.to);
  out.varint(x.term);
  out.u8(static_cast<uint8_t>(x.body.index()));
  std::visit(
    [to = field_writer{out}](const auto& body) {
      with_fields(body, [&](const auto&... fields) {
        (to.put(fields), ...);
      });
    },
    x.body);
}

std::optional<message> read_message(byte_reader& in,
                                    const shared_bytes& buffer) {
  message result;
  result.from = in.u64();
  result.to = in.u64();
  result.term = in.varint();
  field_reader from{in, buffer};
  if (!read_body(in.u8(), from, result))
    return std::nullopt;
  const auto* append = std::get_if<append_request>(&result.body);
  if (append != nullptr
      && !are_consecutive(append->entries, append->previous_index))
    return std::nullopt;
  return result;
}

} // namespace covey::core::raft
