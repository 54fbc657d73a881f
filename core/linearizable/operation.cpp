#include "covey/core/linearizable/operation.hpp"

#include "covey/core/linearizable/transactions/intent.hpp"

#include <algorithm>
#include <type_traits>

namespace covey::core {

namespace {

/// Calls `f` with the fields of `x`, in wire order.
template <class T, class F>
void with_operation_fields(T& x, F f) {
  using type = std::remove_const_t<T>;
  if constexpr (std::is_same_v<type, write_version>)
    f(x.era, x.counter);
  else if constexpr (std::is_same_v<type, watched_key>)
    f(x.key, x.token);
  else if constexpr (std::is_same_v<type, published_message>)
    f(x.channel, x.payload, x.is_sharded);
  else if constexpr (std::is_same_v<type, wake_notice>)
    f(x.member, x.key);
  else if constexpr (std::is_same_v<type, block_request>)
    f(x.keys, x.timeout_ms, x.queue, x.retry);
  else if constexpr (std::is_same_v<type, served_queue>)
    f(x.key, x.next_waiters);
  else if constexpr (std::is_same_v<type, operation_events>)
    f(x.messages, x.wakes, x.blocks);
  else if constexpr (std::is_same_v<type, key_condition>)
    f(x.what, x.key, x.version, x.value);
  else if constexpr (std::is_same_v<type, key_step>)
    f(x.what, x.key, x.value, x.ttl_ms, x.expires_at_ms, x.amount);
  else if constexpr (std::is_same_v<type, transaction>)
    f(x.conditions, x.steps);
  else if constexpr (std::is_same_v<type, page_request>)
    f(x.slot, x.last_slot, x.after_key, x.prefix, x.max_bytes, x.types_only,
      x.snapshot, x.in_parts, x.element_cursor);
  else if constexpr (std::is_same_v<type, range_request>)
    f(x.page, x.keys.first, x.keys.end, x.is_reverse, x.limit);
  else if constexpr (std::is_same_v<type, count_request>)
    f(x.page);
  else if constexpr (std::is_same_v<type, request_id>)
    f(x.high, x.low);
  else if constexpr (std::is_same_v<type, part_address>)
    f(x.slot, x.key);
  else if constexpr (std::is_same_v<type, part_header>)
    f(x.id.attempt, x.id.index, x.own, x.home, x.others);
  else if constexpr (std::is_same_v<type, transaction_step>)
    f(x.what, x.part, x.commits, x.may_wait, x.patience_ms, x.age_ms, x.request,
      x.keys, x.range.first, x.range.end, x.max_result_bytes, x.body);
  else if constexpr (std::is_same_v<type, answered_calls>)
    f(x.lines, x.replies);
  else if constexpr (std::is_same_v<type, replay_terms>)
    f(x.random, x.date_ms, x.clock_doubt_ms, x.replaces, x.locks_all, x.waiter,
      x.known.first_slots, x.known.leading, x.known.answers,
      x.known.max_guesses, x.sources);
  else if constexpr (std::is_same_v<type, replay_report>)
    f(x.date_ms, x.clock_doubt_ms, x.has_effects, x.has_waited, x.calls.lines,
      x.calls.answered, x.calls.unanswered);
  else if constexpr (std::is_same_v<type, step_reply>)
    f(x.what, x.result, x.gets, x.tokens);
  else if constexpr (std::is_same_v<type, intent>)
    f(x.header, x.patience_ms, x.places, x.snapshot, x.date_ms, x.counter,
      x.added_keys, x.effects, x.changes, x.commands);
  else if constexpr (std::is_same_v<type, restore_request>)
    f(x.key, x.value, x.expires_at_ms, x.is_part, x.origin);
  else if constexpr (std::is_same_v<type, standby_write>)
    f(x.token, x.deletes);
  else if constexpr (std::is_same_v<type, pin_request>)
    f(x.snapshot, x.action);
  else if constexpr (std::is_same_v<type, mark_request>)
    f(x.writes, x.token, x.expected, x.next);
  else if constexpr (std::is_same_v<type, partition_figures>)
    f(x.keys, x.mark);
  else if constexpr (std::is_same_v<type, feed_request>)
    f(x.what, x.after, x.snapshot, x.key, x.prefix, x.max_bytes);
  else if constexpr (std::is_same_v<type, feed_page>)
    f(x.first_slot, x.end_slot, x.position, x.is_at_end, x.is_partial,
      x.split_slot, x.key_slot, x.root_slot, x.merged_slot, x.merged_end_slot,
      x.merged_position, x.is_ordered, x.first_key, x.end_key, x.awaits_merge,
      x.records);
  else if constexpr (std::is_same_v<type, copy_position>)
    f(x.term, x.sequence);
  else if constexpr (std::is_same_v<type, export_request>)
    f(x.split, x.next, x.is_check);
  else if constexpr (std::is_same_v<type, split_chunk>)
    f(x.what, x.position, x.slots.first, x.slots.end, x.totals.counter,
      x.totals.generation, x.totals.last_collection, x.totals.keys,
      x.scanned_bytes, x.effects, x.last_in_feed);
  else if constexpr (std::is_same_v<type, import_request>)
    f(x.split, x.chunk);
  else if constexpr (std::is_same_v<type, import_status>)
    f(x.next, x.is_complete);
  else if constexpr (std::is_same_v<type, step_result>)
    f(x.value, x.version, x.expires_at_ms);
  else if constexpr (std::is_same_v<type, transaction_result>)
    f(x.applied, x.steps);
  else if constexpr (std::is_same_v<type, page_result>)
    f(x.entries, x.next_slot, x.next_after_key, x.next_element_cursor);
  else if constexpr (std::is_same_v<type, operation_result>)
    f(x.status, x.version, x.bytes, x.events);
  else
    f(x.first, x.second);
}

/// Calls `f` with the optional fields that may follow all others. Each can be
/// set only if those before it are.
template <class T, class F>
void with_last_field(T& x, [[maybe_unused]] F f) {
  using type = std::remove_const_t<T>;
  if constexpr (std::is_same_v<type, page_request>) {
    f(x.only_keys);
    f(x.element_spans);
  } else if constexpr (std::is_same_v<type, range_request>) {
    with_last_field(x.page, f);
  } else if constexpr (std::is_same_v<type, page_result>) {
    f(x.counted_keys);
  } else if constexpr (std::is_same_v<type, restore_request>) {
    f(x.standby);
  } else if constexpr (std::is_same_v<type, transaction_step>) {
    f(x.max_wait_ms);
    f(x.replay);
  } else if constexpr (std::is_same_v<type, step_reply>) {
    f(x.replay);
  } else if constexpr (std::is_same_v<type, feed_page>) {
    f(x.figures);
  } else if constexpr (std::is_same_v<type, operation_events>) {
    f(x.served);
  }
}

template <class T>
constexpr bool is_number = std::is_integral_v<T> || std::is_enum_v<T>;

using command_lines = std::vector<std::vector<std::string>>;

constexpr size_t max_shared_arguments = 16;
/// Release 0.3 refuses an operation whose references expand to more.
constexpr size_t max_expanded_bytes = 32 << 20;

/// For each line, 1 plus the index of the line that it refers to, or 0. Empty
/// if no line refers to another.
std::vector<uint32_t> find_shared_arguments(const command_lines& lines) {
  std::vector<uint32_t> result;
  std::vector<size_t> originals;
  auto room = max_expanded_bytes;
  for (size_t i = 0; i < lines.size(); ++i) {
    auto size = lines[i].size() > 1 ? lines[i][1].size() : 0;
    if (size < min_shared_argument_bytes || size > room)
      continue;
    auto same = std::find_if(originals.begin(), originals.end(), [&](size_t j) {
      return lines[j][1] == lines[i][1];
    });
    if (same != originals.end()) {
      result.resize(lines.size());
      result[i] = static_cast<uint32_t>(*same + 1);
      room -= size;
    } else if (originals.size() < max_shared_arguments) {
      originals.push_back(i);
    }
  }
  return result;
}

struct operation_writer {
  byte_writer& out;

  void put(const std::string& x) const {
    out.bytes(x);
  }
  void put(const std::optional<std::string>& x) const {
    out.u8(x ? 1 : 0);
    if (x)
      out.bytes(*x);
  }
  void put(const command_list& x) const {
    put(x.mode);
    put(x.watched);
    if (x.references.empty())
      put(x.commands, find_shared_arguments(x.commands));
    else
      put(x.commands, x.references);
    put(x.waiter);
    put(x.default_ttl_ms);
    if (!x.sources.empty())
      put(x.sources);
  }
  void put(const command_lines& lines,
           const std::vector<uint32_t>& references) const {
    out.varint(lines.size());
    for (size_t i = 0; i < lines.size(); ++i) {
      auto reference = references.empty() ? 0 : references[i];
      out.varint(reference);
      out.varint(lines[i].size());
      for (size_t j = 0; j < lines[i].size(); ++j)
        out.bytes(j == 1 && reference != 0 ? std::string_view{} : lines[i][j]);
    }
  }
  template <class T>
  void put(const std::vector<T>& xs) const {
    out.varint(xs.size());
    for (const auto& x : xs)
      put(x);
  }
  template <class T>
  void put(const T& x) const {
    if constexpr (is_number<T>)
      out.varint(static_cast<uint64_t>(x));
    else
      with_operation_fields(x, [this](const auto&... fields) {
        (this->put(fields), ...);
      });
  }
};

void overwrite_string(std::string& x, std::string_view bytes) {
  // Consecutive commands are often alike, and a copy is cheaper than `assign`.
  if (bytes.size() == x.size())
    bytes.copy(x.data(), x.size());
  else
    x = bytes;
}

/// Overwrites what it reads into, and reuses its memory.
struct operation_reader {
  byte_reader& in;

  void get(std::string& x) const {
    overwrite_string(x, in.bytes());
  }
  void get(std::optional<std::string>& x) const {
    if (in.u8() != 0)
      x = in.bytes();
    else
      x.reset();
  }
  /// The element `i`, which is added if it is the next one.
  template <class T>
  static T& element(std::vector<T>& xs, size_t i) {
    return i < xs.size() ? xs[i] : xs.emplace_back();
  }
  void get(command_list& x) const {
    get(x.mode);
    get(x.watched);
    get(x.commands, x.references);
    get(x.waiter);
    get(x.default_ttl_ms);
    x.sources.clear();
    if (x.mode == command_mode::pipeline && in.ok() && in.remaining() > 0)
      get(x.sources);
  }
  void get(command_lines& lines, std::vector<uint32_t>& references) const {
    references.clear();
    size_t size = 0;
    for (auto count = in.varint(); size < count && in.ok();) {
      auto reference = in.varint();
      auto& line = element(lines, size++);
      get(line);
      if (reference == 0)
        continue;
      references.resize(size);
      if (reference >= size || line.size() < 2
          || lines[reference - 1].size() < 2
          || references[reference - 1] != 0) {
        // Fails the reader.
        in.raw(in.remaining() + 1);
        return;
      }
      references.back() = static_cast<uint32_t>(reference);
    }
    lines.resize(size);
    if (!references.empty())
      references.resize(size);
  }
  template <class T>
  void get(std::vector<T>& xs) const {
    auto count = in.varint();
    xs.reserve(std::min<uint64_t>(count, 64));
    size_t size = 0;
    while (size < count && in.ok())
      get(element(xs, size++));
    xs.resize(size);
  }
  template <class T>
  void get(T& x) const {
    if constexpr (is_number<T>)
      x = static_cast<T>(in.varint());
    else
      with_operation_fields(x, [this](auto&... fields) {
        (this->get(fields), ...);
      });
  }
};

/// Enough for the commands, unless they have long arguments that are shared.
size_t usual_encoded_size(const command_list& x) {
  constexpr size_t max_length_bytes = 3;
  size_t result = 3 * max_length_bytes;
  for (const auto& line : x.commands) {
    result += max_length_bytes;
    for (size_t i = 0; i < line.size(); ++i)
      result += max_length_bytes
                + (i == 1 ? std::min(line[i].size(), min_shared_argument_bytes)
                          : line[i].size());
  }
  return result;
}

/// Usually enough for the numbers and lengths of a step, or of its result.
constexpr size_t usual_step_bytes = 24;

size_t usual_encoded_size(const transaction& x) {
  size_t result = 0;
  for (const auto& step : x.steps)
    result += usual_step_bytes + step.key.size() + step.value.size();
  return result;
}

template <class T>
std::string encode_fields(const T& x, size_t usual_size = 0) {
  std::string result;
  result.reserve(usual_size);
  byte_writer out{result};
  operation_writer{out}.put(x);
  return result;
}

template <class T>
std::optional<T> decode_fields(std::string_view bytes) {
  byte_reader in{bytes};
  T result;
  operation_reader{in}.get(result);
  with_last_field(result, [&in](auto& field) {
    if (in.remaining() > 0)
      operation_reader{in}.get(field.emplace());
  });
  return in.done() ? std::optional{std::move(result)} : std::nullopt;
}

} // namespace

bool transaction::writes() const {
  return std::any_of(steps.begin(), steps.end(), [](const key_step& x) {
    return x.what != key_step::kind::get && x.what != key_step::kind::get_field;
  });
}

bool transaction::is_bulk_load() const {
  return conditions.empty() && !steps.empty()
         && std::all_of(steps.begin(), steps.end(), [](const key_step& x) {
              return x.what == key_step::kind::load
                     || x.what == key_step::kind::restore;
            });
}

[[gnu::flatten]] bool pipeline_view::decode(std::string_view encoded) {
  words_.clear();
  lines_.clear();
  byte_reader in{encoded};
  if (in.u8() != 0
      || static_cast<command_mode>(in.varint()) != command_mode::pipeline)
    return false;
  // A pipeline ignores watched keys.
  for (auto watched = in.varint(); watched > 0 && in.ok(); --watched) {
    in.bytes();
    in.bytes();
  }
  auto commands = in.varint();
  constexpr size_t usual_words = 3;
  lines_.reserve(std::min<uint64_t>(commands, 1024));
  words_.reserve(usual_words * lines_.capacity());
  for (; commands > 0 && in.ok(); --commands) {
    auto reference = in.varint();
    auto first = words_.size();
    auto count = in.varint();
    for (auto left = count; left > 0 && in.ok(); --left)
      words_.push_back(in.bytes());
    if (count == 0 || !in.ok() || reference > lines_.size())
      return false;
    if (reference != 0) {
      const auto& original = lines_[reference - 1];
      if (count < 2 || original.count < 2 || original.is_reference)
        return false;
      words_[first + 1] = words_[original.first + 1];
    }
    lines_.push_back({first, count, reference != 0});
  }
  waiter_ = in.varint();
  // The default TTL is unused, too.
  in.varint();
  sources_.clear();
  for (auto left = in.done() ? 0 : in.varint(); left > 0 && in.ok(); --left) {
    auto name = in.bytes();
    sources_.emplace_back(name, in.bytes());
  }
  return in.done();
}

[[gnu::flatten]] void
pipeline_view::copy_command(size_t index, std::vector<std::string>& out) const {
  const auto* word = &words_[lines_[index].first];
  out.resize(lines_[index].count);
  for (auto& x : out)
    overwrite_string(x, *word++);
}

void append_operation(const operation& x, std::string& out) {
  if (const auto* list = std::get_if<command_list>(&x))
    out.reserve(out.size() + usual_encoded_size(*list));
  else if (const auto* steps = std::get_if<transaction>(&x))
    out.reserve(out.size() + usual_encoded_size(*steps));
  byte_writer writer{out};
  writer.u8(static_cast<uint8_t>(x.index()));
  std::visit(
    [&](const auto& body) {
      operation_writer{writer}.put(body);
      with_last_field(body, [&writer](const auto& field) {
        if (field)
          operation_writer{writer}.put(*field);
      });
    },
    x);
}

std::string encode_operation(const operation& x) {
  std::string result;
  append_operation(x, result);
  return result;
}

bool decode_into(command_list& out, std::string_view bytes) {
  byte_reader in{bytes};
  if (in.u8() != 0)
    return false;
  operation_reader{in}.get(out);
  return in.done();
}

bool has_mode(std::string_view encoded, command_mode mode) {
  return encoded.size() > 1 && is_command_list(encoded)
         && encoded[1] == static_cast<char>(mode);
}

bool is_split_operation(std::string_view encoded) {
  return !encoded.empty() && (encoded[0] == 6 || encoded[0] == 7);
}

bool is_transaction_step(std::string_view encoded) {
  return !encoded.empty() && encoded[0] == 9;
}

bool is_plain_read(std::string_view encoded) {
  if (is_command_list(encoded))
    return has_mode(encoded, command_mode::pipeline)
           || has_mode(encoded, command_mode::atomic);
  if (encoded.empty() || (encoded[0] != 2 && encoded[0] != 8))
    return !encoded.empty() && encoded[0] == 1;
  // A `range_request` begins with a `page_request`.
  byte_reader in{encoded.substr(1)};
  page_request page;
  operation_reader{in}.get(page);
  return page.snapshot == 0;
}

std::optional<operation> decode_operation(std::string_view bytes) {
  if (bytes.empty())
    return std::nullopt;
  auto body = bytes.substr(1);
  switch (bytes.front()) {
    case 0:
      return decode_fields<command_list>(body);
    case 1:
      return decode_fields<transaction>(body);
    case 2:
      return decode_fields<page_request>(body);
    case 3:
      return decode_fields<restore_request>(body);
    case 4:
      return decode_fields<pin_request>(body);
    case 5:
      return decode_fields<feed_request>(body);
    case 6:
      return decode_fields<export_request>(body);
    case 7:
      return decode_fields<import_request>(body);
    case 8:
      return decode_fields<range_request>(body);
    case 9:
      return decode_fields<transaction_step>(body);
    case 10:
      return decode_fields<mark_request>(body);
    case 11:
      return decode_fields<count_request>(body);
    default:
      return std::nullopt;
  }
}

std::string encode(const transaction_result& x) {
  size_t size = 0;
  for (const auto& step : x.steps)
    size += step.value ? usual_step_bytes + step.value->size() : 0;
  return encode_fields(x, size);
}

std::optional<transaction_result>
decode_transaction_result(std::string_view bytes) {
  return decode_fields<transaction_result>(bytes);
}

std::string encode(const page_result& x) {
  return x.counted_keys ? encode_fields(x) + encode_fields(*x.counted_keys)
                        : encode_fields(x);
}

std::optional<page_result> decode_page_result(std::string_view bytes) {
  return decode_fields<page_result>(bytes);
}

std::string encode(const feed_page& x) {
  return x.figures ? encode_fields(x) + encode_fields(*x.figures)
                   : encode_fields(x);
}

std::optional<feed_page> decode_feed_page(std::string_view bytes) {
  return decode_fields<feed_page>(bytes);
}

std::string encode(const split_chunk& x) {
  return encode_fields(x);
}

std::optional<split_chunk> decode_split_chunk(std::string_view bytes) {
  return decode_fields<split_chunk>(bytes);
}

std::string encode(const import_status& x) {
  return encode_fields(x);
}

std::optional<import_status> decode_import_status(std::string_view bytes) {
  return decode_fields<import_status>(bytes);
}

std::string encode(const step_reply& x) {
  return x.replay ? encode_fields(x) + encode_fields(*x.replay)
                  : encode_fields(x);
}

std::optional<step_reply> decode_step_reply(std::string_view bytes) {
  return decode_fields<step_reply>(bytes);
}

std::string encode(const intent& x) {
  return encode_fields(x);
}

std::optional<intent> decode_intent(std::string_view bytes) {
  return decode_fields<intent>(bytes);
}

std::string encode(const operation_events& x) {
  return x.served ? encode_fields(x) + encode_fields(*x.served)
                  : encode_fields(x);
}

std::optional<operation_events> decode_events(std::string_view bytes) {
  return decode_fields<operation_events>(bytes);
}

void write_result(byte_writer& out, const operation_result& x) {
  operation_writer{out}.put(x);
}

operation_result read_result(byte_reader& in) {
  operation_result result;
  operation_reader{in}.get(result);
  return result;
}

[[gnu::flatten]] shared_result read_result(byte_reader& in,
                                           const shared_bytes& buffer) {
  return {static_cast<operation_status>(in.varint()),
          {in.varint(), in.varint()},
          buffer.slice(in.bytes()),
          buffer.slice(in.bytes())};
}

request_failure failure_of(operation_status status, const std::string& bytes) {
  if (status == operation_status::wrong_range)
    return {errc::behind, false,
            "the partition has split, which this node has not "
            "learned yet; retry, or use another node"};
  if (status == operation_status::locked)
    return {
      errc::locked, false,
      "other transactions have kept the keys locked until the deadline, or "
      "the keys are being repaired; retry, and check `covey status` if this "
      "continues"};
  constexpr std::pair<operation_status, errc> codes[]
    = {{operation_status::key_too_large, errc::key_too_large},
       {operation_status::too_large, errc::value_too_large},
       {operation_status::disk_full, errc::disk_full},
       {operation_status::storage_failed, errc::storage_failed},
       {operation_status::read_only, errc::read_only},
       {operation_status::deferred, errc::leased},
       {operation_status::cursor_lost, errc::cursor_lost},
       {operation_status::refused, errc::procedure_refused},
       {operation_status::lacks_source, errc::procedure_refused},
       {operation_status::over_quota, errc::over_quota}};
  for (auto [known, code] : codes)
    if (known == status)
      return request_failure::from_payload(code, false, bytes);
  return {errc::bad_message, false, bytes};
}

} // namespace covey::core
