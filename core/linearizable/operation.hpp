// What a gateway asks the leader of a partition to do, and the results
// (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/base/shared_bytes.hpp"
#include "covey/core/linearizable/feed/feed_record.hpp"
#include "covey/core/linearizable/mark_request.hpp"
#include "covey/core/linearizable/rows/database.hpp"
#include "covey/core/linearizable/splits/split_requests.hpp"
#include "covey/core/linearizable/transaction.hpp"
#include "covey/core/linearizable/transactions/transaction_step.hpp"
#include "covey/core/values/listed_key.hpp"
#include "covey/core/values/reply.hpp"

#include <variant>

namespace covey::core {

struct watched_key {
  std::string key;
  /// What `command_mode::watch` has returned.
  std::string token;
};

/// DO NOT REORDER: the numbers travel.
enum class command_mode : uint8_t {
  /// Each command is atomic by itself. The result is an array of replies, which
  /// is shorter than the list if the leader has stopped early. It is empty only
  /// if the first command needs one of the `sources` that the list lacks, or as
  /// `shared_reads` says.
  pipeline = 0,
  /// The result is an array of replies, or nil if a watched key has changed.
  atomic = 1,
  /// No commands. The result is an array with a token for each watched key.
  watch = 2,
  /// As `atomic`, for one command that may block. Without a command, it reports
  /// that the waiter has left.
  blocking = 3,
  /// No commands. Does not wait for other operations, and kills the long script
  /// that is running. The result is an array with 1 if there was one, else 0.
  interrupt = 4,
};

/// A first argument of this size, such as a script, is sent only once.
inline constexpr size_t min_shared_argument_bytes = 256;

/// A call of a pipeline with this name has one argument: an encoded
/// `command_list` in the mode `atomic`.
inline constexpr std::string_view block_call = "|block";

/// The `waiter` of a pipeline with the reads of several clients. If its first
/// read must wait for the log, none runs, so that the others need not wait too.
inline constexpr uint64_t shared_reads = 1;

/// Calls of procedures. The result is an encoded `reply`.
struct command_list {
  command_mode mode = command_mode::pipeline;
  std::vector<watched_key> watched;
  std::vector<std::vector<std::string>> commands;
  /// For `blocking`: the member to wake, and the waiter's ticket in the upper
  /// 32 bits, which release 0.3 ignores. Otherwise it only tells calls apart.
  uint64_t waiter = 0;
  /// Not 0: replaces the keyspace's default TTL. Unused in a `pipeline`.
  uint64_t default_ttl_ms = 0;
  /// Empty, or one for each command: 0, or 1 plus the index of an earlier
  /// command whose first argument stands for this command's empty one.
  std::vector<uint32_t> references{};
  /// Only in a `pipeline`: names that its commands use, and the texts that they
  /// stand for.
  std::vector<std::pair<std::string, std::string>> sources{};
};

/// An encoded `command_list` in the mode `pipeline`, as views of its bytes.
class pipeline_view {
public:
  /// Reuses its memory. False if `encoded` is another operation, is malformed,
  /// or has an empty command.
  bool decode(std::string_view encoded);

  size_t size() const {
    return lines_.size();
  }
  uint64_t waiter() const {
    return waiter_;
  }
  const source_list& sources() const {
    return sources_;
  }
  /// Whether the command's first argument is that of an earlier command.
  bool is_reference(size_t index) const {
    return lines_[index].is_reference;
  }
  /// Overwrites `out` with the whole command, and reuses its memory.
  void copy_command(size_t index, std::vector<std::string>& out) const;

private:
  /// A range of `words_`.
  struct line {
    size_t first = 0;
    size_t count = 0;
    bool is_reference = false;
  };

  std::vector<std::string_view> words_;
  std::vector<line> lines_;
  source_list sources_;
  uint64_t waiter_ = 0;
};

/// Reads a page of keys in the order of slot and key.
struct page_request {
  uint32_t slot = 0;
  uint32_t last_slot = slot_count - 1;
  std::string after_key;
  std::string prefix;
  uint64_t max_bytes = 0;
  /// Each value is replaced by an empty one of its type.
  bool types_only = false;
  /// Not 0: reads the rows as they were when this pin was taken.
  uint64_t snapshot = 0;
  /// A large collection ends the page with its first part, instead of failing.
  bool in_parts = false;
  /// Not 0: the page is the next part of `after_key`.
  uint64_t element_cursor = 0;
  /// As in wire::ScanRequest.
  std::optional<std::vector<std::string>> only_keys{};
  /// Encoded `element_changes`: the page is the next piece of a patch of
  /// `after_key`. It needs `only_keys` to be set.
  std::optional<std::string> element_spans{};
};

/// Reads a page of the keys of one slot in their order. The result is a
/// `page_result`, whose next slot is 0 until the range has ended, and then one
/// past `page.last_slot`.
struct range_request {
  /// Its `after_key` counts only with an `element_cursor`.
  page_request page;
  key_span keys{};
  bool is_reverse = false;
  /// Of the keys; 0: none.
  uint32_t limit = 0;
};

/// As its `page`, but if that covers the whole partition, the result may have
/// `counted_keys` instead of entries.
struct count_request {
  page_request page;
};

struct page_result {
  std::vector<std::pair<std::string, step_result>> entries;
  uint32_t next_slot = 0;
  std::string next_after_key;
  /// Not 0: the last entry has further parts.
  uint64_t next_element_cursor = 0;
  /// Only for a `count_request`.
  std::optional<uint64_t> counted_keys{};
};

/// Makes a restore replace or delete its key.
struct standby_write {
  /// Must be that of the partition's logged settings.
  uint32_t token = 0;
  bool deletes = false;
};

/// Stores a value from a backup, unless the key exists. The result is empty.
struct restore_request {
  std::string key;
  std::string value;
  /// 0: never, whatever the keyspace's default.
  uint64_t expires_at_ms = 0;
  /// `value` has some of the elements of a collection. Further parts are added
  /// to it until one has no elements. In a standby it may also be a piece of a
  /// patch.
  bool is_part = false;
  /// The same for all parts of one value.
  std::string origin;
  std::optional<standby_write> standby{};
};

/// DO NOT REORDER: the numbers travel.
enum class snapshot_action : uint8_t {
  read = 0,
  pin = 1,
  release = 2,
  // For all partitions of a keyspace that allows splits.
  /// The pins are one cut of the keyspace.
  pin_all = 3,
  release_all = 4,
  /// Counts as a read of each pin, and fails if one is gone.
  keep_all = 5,
};

/// Takes or releases a pin. The result is an empty page that ends the
/// partition.
struct pin_request {
  uint64_t snapshot = 0;
  snapshot_action action = snapshot_action::pin;
};

/// DO NOT REORDER: the index of the alternative travels.
using operation
  = std::variant<command_list, transaction, page_request, restore_request,
                 pin_request, feed_request, export_request, import_request,
                 range_request, transaction_step, mark_request, count_request>;

std::string encode_operation(const operation& x);
void append_operation(const operation& x, std::string& out);
std::optional<operation> decode_operation(std::string_view bytes);
/// Reuses the memory of `out`. False for other operations, too.
bool decode_into(command_list& out, std::string_view bytes);
inline bool is_command_list(std::string_view encoded) {
  return !encoded.empty() && encoded[0] == 0;
}
/// Whether the operation is a `command_list` in that mode.
bool has_mode(std::string_view encoded, command_mode mode);
/// Whether it is an `export_request` or `import_request`.
bool is_split_operation(std::string_view encoded);
bool is_transaction_step(std::string_view encoded);
/// For an operation that does not write: whether it may run on the applied
/// rows, because it reads keys and leaves nothing behind at the leader.
bool is_plain_read(std::string_view encoded);

std::string encode(const transaction_result& x);
std::optional<transaction_result> decode_transaction_result(std::string_view);
std::string encode(const page_result& x);
std::optional<page_result> decode_page_result(std::string_view bytes);
std::string encode(const feed_page& x);
std::optional<feed_page> decode_feed_page(std::string_view bytes);
std::string encode(const split_chunk& x);
std::optional<split_chunk> decode_split_chunk(std::string_view bytes);
std::string encode(const import_status& x);
std::optional<import_status> decode_import_status(std::string_view bytes);

struct operation_result {
  operation_status status = operation_status::ok;
  /// Of the operation's last write; all zero if it has changed nothing.
  write_version version;
  /// The encoded result, or the text of the error.
  std::string bytes;
  /// Encoded `operation_events`; empty if there are none.
  std::string events{};
};

struct step_reply {
  /// DO NOT REORDER: the numbers travel.
  enum class kind : uint8_t {
    done = 0,
    /// Nothing was locked, and the transaction must begin again.
    conflict = 1,
    /// An earlier attempt of the request has ended with this `result`.
    known = 2,
    /// These answer `decide` and `inquire`.
    pending = 3,
    committed = 4,
    aborted = 5,
  };

  kind what = kind::done;
  /// Of the body, if the conditions of all other parts hold.
  operation_result result{};
  /// Of a native transaction with gets and writes: the encoded result of its
  /// gets alone.
  std::string gets{};
  std::vector<watched_key> tokens{};
  /// For a step with `replay`, if its body has run.
  std::optional<replay_report> replay{};

  /// The body is a list of commands, and a watched key has changed. No other
  /// part can alter that outcome, so nothing was locked.
  bool fails_watch() const {
    return result.status == operation_status::ok
           && result.bytes == encode(reply{});
  }
};

std::string encode(const step_reply& x);
std::optional<step_reply> decode_step_reply(std::string_view bytes);

/// An `operation_result` that shares the buffer of its batch.
struct shared_result {
  operation_status status = operation_status::ok;
  write_version version;
  shared_bytes bytes;
  shared_bytes events;
};

std::string encode(const operation_events& x);
std::optional<operation_events> decode_events(std::string_view bytes);

void write_result(byte_writer& out, const operation_result& x);
operation_result read_result(byte_reader& in);
/// `in` reads from `buffer`.
shared_result read_result(byte_reader& in, const shared_bytes& buffer);

/// The failure that a result with a status other than `ok` stands for.
request_failure failure_of(operation_status status, const std::string& bytes);

} // namespace covey::core
