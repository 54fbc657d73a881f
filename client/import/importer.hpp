// The window of writes in flight of an import, a restore or a conversion.

#pragma once

#include "covey/client.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/retries.hpp"
#include "covey/client/common/wall_clock.hpp"
#include "covey/client/import/ack_log.hpp"
#include "covey/client/import/bulk_writer.hpp"
#include "covey/core/values/value_limits.hpp"

#include <condition_variable>
#include <list>
#include <map>
#include <mutex>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace covey::client {

struct import_counts {
  uint64_t acknowledged = 0;
  /// By error, of writes that were not acknowledged.
  std::map<errc, uint64_t> failed;
  /// `complete` only: keys that had been deleted, and stay so.
  uint64_t deleted = 0;
  /// Restored keys that read back as deleted: the replica that executed the
  /// write had missed the deletion.
  uint64_t hidden = 0;
  /// Of the failed writes, how many may have been written.
  uint64_t maybe_written = 0;

  uint64_t failures() const;
  /// Adds the acknowledged and the failed writes of `other`.
  void add(const import_counts& other);
};

/// What the log of acknowledgements tells records of one key apart by: the same
/// in every version.
uint64_t mark_of(const record_fields& x);

/// By `wall_clock_ms`; zero means no expiry.
bool has_expired(uint64_t expires_at_ms);
/// Whether an encoded record has no readable value left.
bool has_expired(const std::string& record);

/// For an import of keys without an expiry time. Empty if the keyspace has no
/// default TTL.
std::string default_ttl_warning(const wire::KeyspaceStatus& keyspace);

/// The line about a key that a restore or conversion could not store.
std::string refusal_line(const std::string& key, const result& answer);
/// How many keys are named for each kind of error in their own data.
inline constexpr uint64_t max_named_keys = 10;

inline constexpr const char* too_large_for_leaderless
  = "only a linearizable keyspace can hold a hash or set of this size";

/// What to do about values that a key has already.
enum class import_mode : uint8_t {
  /// Nothing: the record becomes their sibling.
  plain,
  /// An earlier import was interrupted: a record that it wrote without hearing
  /// of it is not written again.
  resume,
  /// The record replaces them.
  overwrite,
  /// The value of the record is one of a backup, and says it itself.
  restore,
  /// The same, where the key has none and was not deleted.
  complete,
  /// The same, where the key has none, deleted or not.
  revive,
  /// The same in a linearizable keyspace, whose leader checks that itself.
  insert,
};

/// Writes records concurrently, and those of one key in order. A retry has the
/// same request ID. One thread uses the importer, and must keep calling a
/// function that sends retries. Responses arrive on the client's thread.
class importer {
public:
  /// `in_flight` is the size of the window, which includes pending retries.
  importer(client& kv, request_options options, import_mode mode,
           size_t in_flight)
    : kv_(kv), options_(std::move(options)), mode_(mode), limit_(in_flight),
      bulk_(kv, options_, in_flight / 2) {}

  /// Waits briefly unless fewer than `count` records are in the window, and
  /// returns whether that is so. Sends the retries that are due.
  bool wait_until_below(size_t count);
  void send_retries() {
    wait_until_below(SIZE_MAX);
  }
  /// Waits until the window is empty.
  void drain();
  /// Waits for room in the window.
  void put(record_fields what);
  /// Does not wait. `line`, unless it is 0, is named in errors.
  void put_now(record_fields what, uint64_t line);
  /// Counts a key that the caller has written in parts, or has refused.
  void count_key(const std::string& key, const result& outcome);
  /// Makes `write_log` append acknowledged keys to `log`. Call it before `put`.
  void log_to(ack_log& log) {
    log_ = &log;
  }
  /// Returns false if the log cannot be written.
  bool write_log();
  import_counts counts();
  /// Makes `take_news` name every key that is not stored. Call it before `put`.
  void name_all_refused_keys() {
    names_keys_ = true;
  }
  /// Merging and restoring can store more under a key than a put may. This
  /// makes the importer restore an exported sibling or collection that a put
  /// cannot store. Call it before `put`.
  void accept_merged_keys() {
    accepts_merged_keys_ = true;
  }
  void add_news(std::string line);
  /// New lines for stderr, about refused keys and new kinds of errors.
  std::vector<std::string> take_news();
  /// Records that were not acknowledged, from the first call on.
  std::vector<record_fields> take_refused();

private:
  using clock = retry_schedule::clock;

  struct record {
    record_fields what;
    uint64_t line = 0;
    core::request_id request;
    retry_schedule retries;
    /// An attempt may have been applied.
    bool maybe_written = false;
    /// The key's values have been read, and this is their context.
    bool looked = false;
    /// The key has no value, but had one.
    bool deleted = false;
    std::string context;
  };
  using record_ptr = std::shared_ptr<record>;

  /// The options for a request that ends at the deadline of `r`.
  request_options options_for(const record& r) const;
  void begin(record_ptr r);
  /// Returns false if `r` needs a request of its own.
  bool begin_in_bulk(const record_ptr& r);
  void send(record_ptr r);
  bool restores() const {
    return mode_ == import_mode::restore || mode_ == import_mode::insert
           || fills_gaps();
  }
  bool revives() const {
    return mode_ == import_mode::restore || mode_ == import_mode::revive;
  }
  bool fills_gaps() const {
    return mode_ == import_mode::complete || mode_ == import_mode::revive;
  }
  bool may_retry(errc code) const;
  void look(record_ptr r);
  bool is_merged_key(const record& r, const result& answer) const;
  void restore_merged_key(record_ptr r, result&& refusal);
  /// Tells whether `r`, which was restored, is there.
  void look_again(record_ptr r);
  /// Whether the key has what `r` would write, and nothing else that matters.
  bool is_settled(const record& r, const result& found) const;
  void answered(record_ptr r, result&& answer);
  /// Needs the mutex.
  void refused(record& r, const result& answer);
  /// The record of the same key that waits for `r`, if any; needs the mutex.
  record_ptr next_after(const record& r, result& answer);

  client& kv_;
  request_options options_;
  import_mode mode_;
  size_t limit_;
  bulk_writer bulk_;
  ack_log* log_ = nullptr;

  std::mutex mutex_;
  std::condition_variable changed_;
  /// Records in flight, in `retries_`, or waiting in `keys_`.
  size_t size_ = 0;
  std::multimap<clock::time_point, record_ptr> retries_;
  /// The keys with a write in progress, and the records that wait for it.
  std::unordered_map<std::string, std::list<record_ptr>> keys_;
  /// Keys of which a record failed. What comes after it is not logged, so that
  /// a resumed import begins again there.
  std::unordered_set<std::string> failed_;
  bool keeps_refused_ = false;
  bool names_keys_ = false;
  bool accepts_merged_keys_ = false;
  std::vector<record_fields> refused_;
  std::vector<std::pair<std::string, uint64_t>> acked_;
  import_counts counts_;
  /// Of `count_key`.
  import_counts caller_counts_;
  std::vector<std::string> news_;
};

} // namespace covey::client
