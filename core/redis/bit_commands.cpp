// Strings as bits: GETBIT, BITFIELD and their like.

#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/command_list.hpp"

#include <algorithm>
#include <array>
#include <cstring>

namespace covey::core {

namespace {

constexpr const char* bad_bit
  = "ERR bit offset is not an integer or out of range";
constexpr const char* bit_above_limit
  = "ERR bit offset is not an integer or out of range (limits.value-bytes)";

std::optional<size_t> offset_of(std::string_view text) {
  auto result = to_integer(text);
  if (!result || *result < 0 || *result >= int64_t{1} << 32)
    return std::nullopt;
  return static_cast<size_t>(*result);
}

bool bit_at(std::string_view bytes, size_t bit) {
  return bit / 8 < bytes.size()
         && (static_cast<unsigned char>(bytes[bit / 8]) >> (7 - bit % 8) & 1)
              != 0;
}

/// `bytes` has it.
void set_bit(std::string& bytes, size_t bit, bool to) {
  auto mask = static_cast<char>(1u << (7 - bit % 8));
  auto& byte = bytes[bit / 8];
  byte = static_cast<char>(to ? byte | mask : byte & ~mask);
}

reply getbit(const command_call& x) {
  auto bit = offset_of(x.arguments[2]);
  return bit ? reply::integer(bit_at(x.state.read(*bit / 8, 1), *bit % 8))
             : reply::error(bad_bit);
}

reply setbit(const command_call& x) {
  auto bit = offset_of(x.arguments[2]);
  if (!bit)
    return reply::error(bad_bit);
  const auto& to = x.arguments[3];
  if (to != "0" && to != "1")
    return reply::error("ERR bit is not an integer or out of range");
  if (*bit / 8 >= x.context.max_value_bytes)
    return reply::error(bit_above_limit);
  auto byte = x.state.read(*bit / 8, 1);
  byte.resize(1);
  auto before = bit_at(byte, *bit % 8);
  set_bit(byte, *bit % 8, to == "1");
  x.state.write(*bit / 8, byte);
  return reply::integer(before ? 1 : 0);
}

/// A part of a value, in bytes or bits; empty if `last` is before `first`.
struct bit_range {
  int64_t first = 0;
  int64_t last = -1;
  bool in_bits = false;

  /// Each reads the argument in place `i`; what is not there stays as it is.
  /// Gives what is wrong with it, if anything.
  const char* read_first(const command_line& xs, size_t i) {
    return read(xs, i, first);
  }
  const char* read_last(const command_line& xs, size_t i) {
    return read(xs, i, last);
  }
  /// BYTE or BIT.
  const char* read_unit(const command_line& xs, size_t i) {
    auto unit = i < xs.size() ? lower(xs[i]) : "byte";
    in_bits = unit == "bit";
    return (in_bits || unit == "byte") && xs.size() <= i + 1 ? nullptr
                                                             : syntax_error;
  }
  /// As bits of a value of `bytes`, the last one included.
  std::pair<int64_t, int64_t> within(size_t bytes) const {
    auto size = static_cast<int64_t>(bytes) * (in_bits ? 8 : 1);
    auto place = [size](int64_t i) {
      return std::max<int64_t>(i < 0 ? size + i : i, 0);
    };
    auto begin = place(first);
    auto end = std::min(place(last), size - 1);
    if (begin > end)
      return {0, -1};
    return in_bits ? std::pair{begin, end} : std::pair{begin * 8, end * 8 + 7};
  }

private:
  static const char* read(const command_line& xs, size_t i, int64_t& out) {
    if (i >= xs.size())
      return nullptr;
    auto number = to_integer(xs[i]);
    out = number.value_or(out);
    return number ? nullptr : not_an_integer;
  }
};

/// Calls `f(offset, bytes)` for parts of the string that together hold the bits
/// from `first` to `last`, until it returns false. Bits outside that range have
/// the value `outside`.
template <class F>
void for_each_part(const value_state& state, int64_t first, int64_t last,
                   bool outside, F f) {
  // The first part is small, because a search usually ends there.
  constexpr size_t min_part_bytes = 4 << 10;
  constexpr size_t max_part_bytes = 64 << 10;
  auto begin = static_cast<size_t>(first / 8);
  auto end = first <= last ? static_cast<size_t>(last / 8) + 1 : begin;
  for (auto offset = begin; offset < end;) {
    auto most = offset == begin ? min_part_bytes : max_part_bytes;
    auto bytes = state.read(offset, std::min(most, end - offset));
    if (bytes.empty())
      return;
    for (int64_t bit = 0; offset == begin && bit < first % 8; ++bit)
      set_bit(bytes, static_cast<size_t>(bit), outside);
    for (auto bit = last % 8 + 1; offset + bytes.size() == end && bit < 8;
         ++bit)
      set_bit(bytes, (bytes.size() - 1) * 8 + static_cast<size_t>(bit),
              outside);
    auto size = bytes.size();
    if (!f(offset, bytes))
      return;
    offset += size;
  }
}

/// Without an instruction for this on every processor, the fastest way is to
/// sum up the counts within the bytes of vectors. It pads `bytes` with zeros.
uint64_t count_ones(std::string& bytes) {
  constexpr uint64_t ones = 0x0101010101010101;
  // No byte of the sum overflows.
  std::array<uint64_t, 30> words{};
  bytes.resize((bytes.size() + sizeof(words) - 1) / sizeof(words)
               * sizeof(words));
  uint64_t result = 0;
  for (size_t offset = 0; offset < bytes.size(); offset += sizeof(words)) {
    std::memcpy(words.data(), &bytes[offset], sizeof(words));
    uint64_t sums = 0;
    for (auto x : words) {
      x -= x >> 1 & 0x55 * ones;
      x = (x & 0x33 * ones) + (x >> 2 & 0x33 * ones);
      sums += (x + (x >> 4)) & 0x0f * ones;
    }
    constexpr uint64_t pairs = 0x0001000100010001;
    result
      += ((sums & 0xff * pairs) + (sums >> 8 & 0xff * pairs)) * pairs >> 48;
  }
  return result;
}

/// The first bit from `first` to `last` that is `wanted`; `last` + 1 if none
/// is.
int64_t find_bit(const value_state& state, int64_t first, int64_t last,
                 bool wanted) {
  auto result = last + 1;
  for_each_part(state, first, last, !wanted, [&](size_t offset, auto& bytes) {
    auto byte = bytes.find_first_not_of(wanted ? '\0' : '\xff');
    if (byte == std::string::npos)
      return true;
    auto bit = byte * 8;
    while (bit_at(bytes, bit) != wanted)
      ++bit;
    result = static_cast<int64_t>(offset * 8 + bit);
    return false;
  });
  return result;
}

/// BITCOUNT key [first last [BYTE | BIT]]
reply bitcount(const command_call& x) {
  if (!x.state.value)
    return reply::integer(0);
  bit_range range;
  const auto& xs = x.arguments;
  const auto* wrong
    = xs.size() == 3 || xs.size() > 5 ? syntax_error : range.read_first(xs, 2);
  if (wrong == nullptr)
    wrong = range.read_last(xs, 3);
  if (wrong == nullptr && range.first < 0 && range.last < 0
      && range.first > range.last)
    return reply::integer(0);
  if (wrong == nullptr)
    wrong = range.read_unit(xs, 4);
  if (wrong != nullptr)
    return reply::error(wrong);
  auto [first, last] = range.within(x.state.size());
  uint64_t result = 0;
  for_each_part(x.state, first, last, false, [&result](size_t, auto& bytes) {
    result += count_ones(bytes);
    return true;
  });
  return reply::integer(static_cast<int64_t>(result));
}

/// BITPOS key bit [first [last [BYTE | BIT]]]
reply bitpos(const command_call& x) {
  const auto& xs = x.arguments;
  auto bit = to_integer(xs[2]);
  if (!bit)
    return reply::error(not_an_integer);
  if (*bit != 0 && *bit != 1)
    return reply::error("ERR The bit argument must be 1 or 0.");
  // Without a value there are zeros alone.
  if (!x.state.value)
    return reply::integer(*bit == 1 ? -1 : 0);
  bit_range range;
  const auto* wrong = range.read_first(xs, 3);
  if (wrong == nullptr)
    wrong = range.read_unit(xs, 5);
  if (wrong == nullptr)
    wrong = range.read_last(xs, 4);
  if (wrong != nullptr)
    return reply::error(wrong);
  auto [first, last] = range.within(x.state.size());
  if (first > last)
    return reply::integer(-1);
  auto found = find_bit(x.state, first, last, *bit == 1);
  // Zeros follow the value, unless its end was asked for.
  auto is_there = found <= last || (*bit == 0 && xs.size() < 5);
  return reply::integer(is_there ? found : -1);
}

/// A number among the bits of a value: "i16", "u8".
struct bit_number {
  bool is_signed = false;
  size_t bits = 0;

  __extension__ using wide = __int128;

  wide least() const {
    return is_signed ? -(wide{1} << (bits - 1)) : 0;
  }
  wide most() const {
    return (wide{1} << (is_signed ? bits - 1 : bits)) - 1;
  }
  /// What its bits make of any number.
  int64_t wrapped(wide x) const {
    auto range = wide{1} << bits;
    auto result = x % range;
    if (result < 0)
      result += range;
    return static_cast<int64_t>(result > most() ? result - range : result);
  }
  int64_t read(std::string_view bytes, size_t at) const {
    wide result = 0;
    for (size_t i = 0; i < bits; ++i)
      result = result * 2 + (bit_at(bytes, at + i) ? 1 : 0);
    return wrapped(result);
  }
  void write(std::string& bytes, size_t at, int64_t x) const {
    for (size_t i = 0; i < bits; ++i)
      set_bit(bytes, at + i, (x >> (bits - 1 - i) & 1) != 0);
  }
};

enum class overflow : uint8_t { wrap, saturate, fail };

struct field_step {
  enum class verb : uint8_t { get, set, add };

  verb what = verb::get;
  bit_number number;
  size_t at = 0;
  int64_t operand = 0;
  overflow beyond = overflow::wrap;

  /// One past the last byte that it uses.
  size_t end() const {
    return (at + number.bits + 7) / 8;
  }
  reply run(value_state& state) const {
    auto bytes = state.read(at / 8, end() - at / 8);
    bytes.resize(end() - at / 8);
    auto before = number.read(bytes, at % 8);
    if (what == verb::get)
      return reply::integer(before);
    // What is less than zero is beyond all numbers without a sign.
    auto next = what == verb::add ? bit_number::wide{before} + operand
                : number.is_signed || operand >= 0
                  ? bit_number::wide{operand}
                  : bit_number::wide{static_cast<uint64_t>(operand)};
    if (next < number.least() || next > number.most()) {
      // As in Redis, the string grows all the same.
      if (beyond == overflow::fail) {
        state.write(at / 8, bytes);
        return {};
      }
      next = beyond == overflow::wrap ? number.wrapped(next)
             : next < number.least()  ? number.least()
                                      : number.most();
    }
    auto after = static_cast<int64_t>(next);
    number.write(bytes, at % 8, after);
    state.write(at / 8, bytes);
    return reply::integer(what == verb::set ? before : after);
  }
};

std::optional<bit_number> number_type(std::string_view text) {
  if (text.empty() || (text[0] != 'i' && text[0] != 'u'))
    return std::nullopt;
  auto bits = to_integer(std::string_view{text}.substr(1));
  auto is_signed = text[0] == 'i';
  if (!bits || *bits < 1 || *bits > (is_signed ? 64 : 63))
    return std::nullopt;
  return bit_number{is_signed, static_cast<size_t>(*bits)};
}

/// The arguments of BITFIELD; `wrong` says what is wrong with them.
std::vector<field_step> field_steps(const command_line& xs,
                                    const char*& wrong) {
  std::vector<field_step> result;
  field_step next;
  for (size_t i = 2; i < xs.size();) {
    auto name = lower(xs[i]);
    auto left = xs.size() - i - 1;
    if (name == "overflow" && left >= 1) {
      auto how = lower(xs[i + 1]);
      if (how != "wrap" && how != "sat" && how != "fail")
        wrong = "ERR Invalid OVERFLOW type specified";
      next.beyond = how == "sat"    ? overflow::saturate
                    : how == "fail" ? overflow::fail
                                    : overflow::wrap;
      i += 2;
    } else if ((name == "get" && left >= 2)
               || ((name == "set" || name == "incrby") && left >= 3)) {
      next.what = name == "get"   ? field_step::verb::get
                  : name == "set" ? field_step::verb::set
                                  : field_step::verb::add;
      auto type = number_type(xs[i + 1]);
      std::string_view place = xs[i + 2];
      auto counts_numbers = !place.empty() && place[0] == '#';
      auto at = offset_of(place.substr(counts_numbers ? 1 : 0));
      if (!type)
        wrong = "ERR Invalid bitfield type. Use something like i16 u8. Note "
                "that u64 is not supported but i64 is.";
      else if (!at)
        wrong = bad_bit;
      if (wrong != nullptr)
        return {};
      next.number = *type;
      next.at = *at * (counts_numbers ? type->bits : 1);
      i += 3;
      if (next.what != field_step::verb::get) {
        auto operand = to_integer(xs[i++]);
        if (!operand)
          wrong = not_an_integer;
        next.operand = operand.value_or(0);
      }
      result.push_back(next);
    } else {
      wrong = syntax_error;
    }
    if (wrong != nullptr)
      return {};
  }
  return result;
}

/// BITFIELD key [GET type at | SET type at value | INCRBY type at by |
/// OVERFLOW WRAP | SAT | FAIL]...
reply bitfield(const command_call& x) {
  const char* wrong = nullptr;
  auto steps = field_steps(x.arguments, wrong);
  if (wrong != nullptr)
    return reply::error(wrong);
  auto limit = std::max(x.state.size(), x.context.max_value_bytes);
  for (const auto& step : steps)
    if (step.what != field_step::verb::get && step.end() > limit)
      return reply::error(bit_above_limit);
  auto is_new = !x.state.value;
  std::vector<reply> result;
  result.reserve(steps.size());
  for (const auto& step : steps)
    result.push_back(step.run(x.state));
  x.state.keeps_expiry = x.state.keeps_expiry && !is_new;
  return reply::array(std::move(result));
}

reply bitfield_ro(const command_call& x) {
  const char* wrong = nullptr;
  auto steps = field_steps(x.arguments, wrong);
  auto reads_all = std::all_of(steps.begin(), steps.end(), [](const auto& s) {
    return s.what == field_step::verb::get;
  });
  return reads_all ? bitfield(x)
                   : reply::error("ERR BITFIELD_RO only supports the GET "
                                  "subcommand");
}

} // namespace

void add_bit_commands(std::vector<value_command>& out) {
  namespace flag = command_flag;
  out.insert(out.end(), {{"getbit", 3, flag::uses_parts, getbit},
                         {"setbit", 4, flag::write | flag::uses_parts, setbit},
                         {"bitcount", -2, flag::uses_parts, bitcount},
                         {"bitpos", -3, flag::uses_parts, bitpos},
                         command_spec{"bitfield", -2,
                                      flag::write | flag::uses_parts, bitfield}
                           .notifies("$setbit"),
                         {"bitfield_ro", -2, flag::uses_parts, bitfield_ro}});
}

} // namespace covey::core
