#include "covey/core/memcached/binary_protocol.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/memcached/words.hpp"

#include <iterator>

namespace covey::core::memcached {

namespace {

using binary_kind = operation::kind;

constexpr uint8_t response_magic = 0x81;
constexpr size_t packet_header_bytes = 24;
constexpr uint8_t counter_extras_bytes = 20;

struct opcode_row {
  std::string_view name;
  uint8_t opcode;
  /// The same as `opcode` if there is no quiet form.
  uint8_t quiet_opcode;
  action what;
  binary_kind kind = binary_kind::get;
  uint8_t extras_bytes = 0;
  bool has_value = false;
  bool shows_key = false;
};

constexpr opcode_row opcode_rows[] = {
  {"Get", 0x00, 0x09, action::item},
  {"GetK", 0x0c, 0x0d, action::item, binary_kind::get, 0, false, true},
  {"Set", 0x01, 0x11, action::item, binary_kind::set, 8, true},
  {"Add", 0x02, 0x12, action::item, binary_kind::add, 8, true},
  {"Replace", 0x03, 0x13, action::item, binary_kind::replace, 8, true},
  {"Delete", 0x04, 0x14, action::item, binary_kind::remove},
  {"Increment", 0x05, 0x15, action::item, binary_kind::increment,
   counter_extras_bytes},
  {"Decrement", 0x06, 0x16, action::item, binary_kind::decrement,
   counter_extras_bytes},
  {"Append", 0x0e, 0x19, action::item, binary_kind::append, 0, true},
  {"Prepend", 0x0f, 0x1a, action::item, binary_kind::prepend, 0, true},
  {"Touch", 0x1c, 0x1c, action::item, binary_kind::touch, 4},
  {"GAT", 0x1d, 0x1e, action::item, binary_kind::get, 4},
  {"GATK", 0x23, 0x24, action::item, binary_kind::get, 4, false, true},
  {"Quit", 0x07, 0x17, action::quit},
  {"Flush", 0x08, 0x18, action::flush, binary_kind::get, 4},
  {"No-op", 0x0a, 0x0a, action::no_operation},
  {"Version", 0x0b, 0x0b, action::version},
  {"Stat", 0x10, 0x10, action::statistics},
  {"SASL List Mechs", 0x20, 0x20, action::list_mechanisms},
  {"SASL Auth", 0x21, 0x21, action::log_in, binary_kind::get, 0, true},
};

struct packet_header {
  explicit packet_header(std::string_view bytes) {
    byte_reader in{bytes.substr(1)};
    opcode = in.u8();
    key_bytes = in.u16();
    extras_bytes = in.u8();
    // The data type and the bucket.
    in.raw(3);
    body_bytes = in.u32();
    opaque = in.u32();
    cas = in.u64();
  }

  bool fits(const opcode_row& row) const {
    auto needs_key = row.what == action::item || row.what == action::log_in;
    return (extras_bytes == row.extras_bytes
            || (row.what == action::flush && extras_bytes == 0))
           && (needs_key == (key_bytes > 0) || row.what == action::statistics)
           && (row.has_value || body_bytes == extras_bytes + key_bytes);
  }

  uint8_t opcode = 0;
  size_t key_bytes = 0;
  size_t extras_bytes = 0;
  size_t body_bytes = 0;
  uint32_t opaque = 0;
  uint64_t cas = 0;
};

const opcode_row* find_opcode(uint8_t opcode) {
  for (const auto& row : opcode_rows)
    if (row.opcode == opcode || row.quiet_opcode == opcode)
      return &row;
  return nullptr;
}

void read_extras(std::string_view extras, operation& op) {
  byte_reader in{extras};
  if (extras.size() == counter_extras_bytes) {
    op.delta = in.u64();
    op.initial = in.u64();
    if (auto ttl = in.u32(); ttl != UINT32_MAX)
      op.create_ttl = expiry_of(ttl);
    return;
  }
  if (extras.size() > sizeof(uint32_t))
    op.flags = in.u32();
  if (in.remaining() > 0)
    op.ttl = expiry_of(in.u32());
}

/// SASL PLAIN (RFC 4616): an identity to act as, the user and the password,
/// separated by zero bytes.
void read_plain_login(command& out) {
  auto message = out.op.value;
  auto first = message.find('\0');
  auto second = message.find('\0', first + 1);
  if (out.key != "PLAIN" || second == std::string_view::npos)
    return out.refuse(status::denied);
  out.key = message.substr(first + 1, second - first - 1);
  out.op.value = message.substr(second + 1);
}

/// After a malformed packet, the start of the next one is in doubt.
bool refuse_connection(status why, std::string_view& input, command& out) {
  out.refuse(why);
  out.closes = true;
  input = {};
  return true;
}

struct packet {
  uint16_t code = 0;
  std::string_view extras{};
  std::string_view key{};
  std::string_view value{};
  uint64_t cas = 0;
};

void write_packet(const reply_form& form, const packet& x, std::string& bytes) {
  byte_writer out{bytes};
  out.u8(response_magic);
  out.u8(form.opcode);
  out.u16(static_cast<uint16_t>(x.key.size()));
  out.u8(static_cast<uint8_t>(x.extras.size()));
  out.u8(0);
  out.u16(x.code);
  out.u32(
    static_cast<uint32_t>(x.extras.size() + x.key.size() + x.value.size()));
  out.u32(form.opaque);
  out.u64(x.cas);
  bytes.append(x.extras).append(x.key).append(x.value);
}

packet error_packet(const reply_form& form, const outcome& x) {
  struct error {
    uint16_t code;
    std::string_view text;
  };
  // By `status`.
  constexpr error errors[]
    = {{0x00, ""},
       {0x01, "Not found"},
       {0x02, "Data exists for key."},
       {0x05, "Not stored."},
       {0x03, "Too large."},
       {0x06, "Non-numeric server-side value for incr or decr"},
       {0x81, "Unknown command"},
       {0x04, "Invalid arguments"},
       {0x20, "Auth failure."},
       {0x86, "Temporary failure"},
       {0x82, "Out of memory"}};
  static_assert(std::size(errors)
                == static_cast<size_t>(status::out_of_memory) + 1);
  auto what = x.what;
  if (what == status::not_stored && form.operation_kind == binary_kind::add)
    what = status::exists;
  if (what == status::not_stored && form.operation_kind == binary_kind::replace)
    what = status::not_found;
  const auto& [code, text] = errors[static_cast<size_t>(what)];
  if (what == status::not_found && form.shows_key)
    return {code, {}, form.key};
  return {code, {}, {}, x.value.empty() ? text : x.value};
}

} // namespace

std::vector<std::string> binary_command_names() {
  std::vector<std::string> result;
  for (const auto& row : opcode_rows)
    result.push_back(std::string{row.name}
                     + (row.quiet_opcode != row.opcode ? "(Q)" : ""));
  return result;
}

bool parse_binary(std::string_view& input, parser_state& state,
                  const parser_limits& limits, command& out) {
  out.language = dialect::binary;
  if (static_cast<uint8_t>(input.front()) != request_magic)
    return refuse_connection(status::invalid, input, out);
  if (input.size() < packet_header_bytes)
    return false;
  packet_header header{input};
  out.opcode = header.opcode;
  out.opaque = header.opaque;
  auto value_start = header.extras_bytes + header.key_bytes;
  if (value_start > header.body_bytes)
    return refuse_connection(status::unknown_command, input, out);
  const auto* row = find_opcode(header.opcode);
  if (header.key_bytes > max_key_bytes
      || (row != nullptr && !header.fits(*row)))
    return refuse_connection(status::invalid, input, out);
  auto is_skipped
    = row == nullptr || header.body_bytes - value_start > limits.value_bytes;
  auto used = is_skipped ? value_start : header.body_bytes;
  if (input.size() - packet_header_bytes < used)
    return false;
  auto body = input.substr(packet_header_bytes, used);
  input.remove_prefix(packet_header_bytes + used);
  state.bytes_to_skip = header.body_bytes - used;
  if (row == nullptr) {
    out.refuse(status::unknown_command);
    return true;
  }
  out.what = row->what;
  out.is_quiet = header.opcode != row->opcode;
  out.shows_key = row->shows_key;
  out.closes = row->what == action::quit;
  out.key = body.substr(header.extras_bytes, header.key_bytes);
  out.op.what = row->kind;
  out.op.value = body.substr(value_start);
  out.op.returns_value = row->kind != binary_kind::touch;
  read_extras(body.substr(0, header.extras_bytes), out.op);
  if (header.cas != 0)
    out.op.cas = header.cas;
  if (is_skipped && row->kind == binary_kind::set && !out.op.cas)
    out.op.what = binary_kind::discard;
  else if (is_skipped)
    out.refuse(status::too_large);
  else if (row->what == action::log_in)
    read_plain_login(out);
  else if (row->kind == binary_kind::add && out.op.cas)
    out.op.what = binary_kind::set;
  return true;
}

void write_binary_reply(const reply_form& form, const outcome& x,
                        std::string& out) {
  auto kind = form.operation_kind;
  auto is_item = form.what == action::item;
  auto is_get = is_item && kind == binary_kind::get;
  if (form.is_quiet && x.what == (is_get ? status::not_found : status::ok))
    return;
  if (x.what != status::ok)
    return write_packet(form, error_packet(form, x), out);
  packet result{0, {}, form.shows_key ? form.key : "", x.value, x.cas};
  std::string number;
  if (is_get || kind == binary_kind::touch) {
    byte_writer{number}.u32(x.flags);
    result.extras = number;
  } else if (uint64_t counter = 0; is_item && read_number(x.value, counter)) {
    byte_writer{number}.u64(counter);
    result.value = number;
  } else if (form.what == action::log_in) {
    result.value = "Authenticated";
  } else if (form.what == action::list_mechanisms) {
    result.value = "PLAIN";
  }
  write_packet(form, result, out);
}

void write_binary_statistic(const reply_form& form, std::string_view name,
                            std::string_view value, std::string& out) {
  write_packet(form, {0, {}, name, value}, out);
}

} // namespace covey::core::memcached
