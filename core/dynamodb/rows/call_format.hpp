// The calls that gateways send to partitions, their replies, and the stored
// values that both read (docs/internals/format/dynamodb.md).

#pragma once

#include "covey/core/dynamodb/rows/item_requests.hpp"

namespace covey::core::dynamodb {

inline constexpr size_t max_tables = 2500;
/// Of the items of one transaction.
inline constexpr size_t max_transaction_bytes = 4 << 20;
/// Of one `call_kind::purge`.
inline constexpr size_t max_purged_keys = 1024;

/// A scan ends with the row that reaches either limit.
struct slice_size {
  size_t rows = 0;
  size_t bytes = 0;
};

/// Holds an event loop for a fraction of a millisecond.
inline constexpr slice_size short_slice{256, 64 << 10};
inline constexpr slice_size longest_slice{2048, 2 << 20};

/// DO NOT REORDER: the numbers travel. The function that runs a call describes
/// its arguments and its reply. Never reuse 13, 20 or 28, which are retired.
enum class call_kind : uint8_t {
  // These need the table's schema at the leader.
  get = 0,
  write = 1,
  read_slice = 2,
  expire = 3,
  backfill = 4,
  take_deliveries = 5,
  deliver = 6,
  // These do not.
  settle_delivery = 7,
  check_deliveries = 8,
  read_records = 9,
  close_shard = 10,
  read_counter = 11,
  purge = 12,
  poll = 14,
  install_schema = 15,
  forget_schema = 16,
  use_token = 17,
  find_by_name = 18,
  find_by_id = 19,
  list_stream_tables = 21,
  allocate_id = 22,
  store_record = 23,
  record_attempt = 24,
  find_stale_records = 25,
  // Any replica can run these.
  get_eventually = 26,
  read_slice_eventually = 27,
  // Only leaders run these.
  list_backups = 29,
  swap_backup = 30,
  request_point = 31,
};

inline bool needs_schema(call_kind x) {
  return x <= call_kind::deliver;
}

/// The details of `errc::procedure_refused`.
namespace refusal {

/// Followed by the table's ID, the leader's nonce and a key in base64.
inline constexpr std::string_view schema = "dynamodb: schema ";
/// The transaction must not be applied.
inline constexpr std::string_view cancelled = "dynamodb: cancelled";
inline constexpr std::string_view lagging = "dynamodb: lagging";
inline constexpr std::string_view too_large = "dynamodb: too large";
/// The catalog has another version of the schema, or none.
inline constexpr std::string_view outdated = "dynamodb: outdated";

} // namespace refusal

/// DO NOT REORDER: the numbers travel.
enum class write_mode : uint8_t {
  single = 0,
  /// Anything but success cancels the transaction.
  transaction = 1,
  /// Only reports the outcome.
  dry_run = 2,
  /// As `single`, with an attempt's stamp.
  stamped = 3,
};

/// Added to a `write_mode` while the table is at its size quota. Tables have no
/// quotas until all members know it.
inline constexpr uint8_t table_is_full = 0x80;

/// Begins a reply in the form that release 0.5 has added, which a leader sends
/// only on request. No reply in the earlier form begins with it.
inline constexpr uint8_t extended_reply = 0xff;

/// DO NOT REORDER: the numbers travel.
enum class attempt_verdict : uint8_t { belongs_to_call = 0, overtaken = 1 };

/// DO NOT REORDER: the numbers travel.
enum class token_state : uint8_t { unused = 0, same = 1, different = 2 };

/// An InternalServerError unless `in` has read only what was there.
void check_intact(const byte_reader& in);
/// Reads what follows the first byte, and fails unless that is `format`.
byte_reader reader_of_format(std::string_view bytes, uint8_t format);
/// Skips the byte `extended_reply`. False if the reply begins otherwise.
bool take_extension(byte_reader& in);

/// The value of an item or index entry.
struct stored_item {
  /// Its `size_of`.
  size_t size = 0;
  /// As from `write_item`.
  std::string_view attributes;

  item decode() const;
  /// Only the attributes with these names, which are sorted.
  item decode(const std::vector<std::string>& names) const;
};

std::string encode_attributes(const item& x);
std::string encode(const stored_item& x, uint64_t time_ms);
stored_item decode_stored_item(std::string_view bytes);

void write_optional_item(byte_writer& out, const std::optional<item>& x);
std::optional<item> read_optional_item(byte_reader& in);
void write_condition(byte_writer& out, const std::optional<expression>& x);
std::optional<expression> read_condition(byte_reader& in);

/// An `item_write` whose attributes are decoded only if they are needed.
struct received_write {
  item_write write;
  stored_item attributes;
};

void write_request(byte_writer& out, const item_write& x);
received_write read_request(byte_reader& in);
void write_outcome_to(byte_writer& out, const write_outcome& x);
write_outcome read_outcome(byte_reader& in);

/// Its shard puts the sequence number before these bytes, and
/// `latest_earlier_ms` after them.
std::string encode(const stream_record& x);
stream_record decode_stream_record(std::string_view bytes);
/// As `decode_stream_record(bytes).time_ms`, without decoding the items.
uint64_t time_of_record(std::string_view bytes);

/// A change that an item's partition owes to an index or stream.
struct delivery {
  /// DO NOT REORDER: the numbers are stored.
  enum class kind : uint8_t {
    put_entry = 0,
    remove_entry = 1,
    /// `key` is the shard's counter.
    append = 2,
    /// As `append`, for the removal of an item. A full disk accepts it.
    append_removal = 3,
  };

  kind what = kind::put_entry;
  std::string key{};
  std::string value{};

  bool is_for_stream() const {
    return what >= kind::append;
  }
};

std::string encode(const delivery& x);
delivery decode_delivery(std::string_view bytes);

} // namespace covey::core::dynamodb
