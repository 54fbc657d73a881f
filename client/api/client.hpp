// The client library: puts, gets and scans against any node of a cluster.

#pragma once

#include "covey/client/connection/address.hpp"
#include "covey/client/connection/failover.hpp"
#include "covey/core/base/request_id.hpp"
#include "covey/core/cluster/ring/level.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/messages/client.pb.h"
#include "covey/messages/error_code.hpp"
#include "covey/messages/network/login_secret.hpp"
#include "covey/messages/network/tls_files.hpp"
#include "covey/transaction.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace covey::client {

struct settings {
  /// Where to begin, in this order, round and round. With none the constructor
  /// throws std::invalid_argument.
  std::vector<node_address> nodes;
  /// Learn the members and send each request to a home of its key. Otherwise
  /// only to `nodes`, one at a time.
  bool by_slot = true;
  /// Homes in this data centre are asked first. None: that of the first of
  /// `nodes` that answers.
  std::string data_centre;
  /// Program and version, for the nodes' logs.
  std::string agent = "covey";
  /// How often a request is repeated, with the same request id, after an error
  /// that makes this safe.
  uint32_t retries = 2;
  /// A get that its node has not answered after this long, and after as long as
  /// it nearly always takes, is sent to a second home too. The first answer
  /// counts. Such copies are `retries`, and share their budget. 0: never.
  std::chrono::milliseconds hedge_after{50};
  /// While a node answers `overloaded`, or late, answer what it would not
  /// answer in time with `overloaded` without sending it.
  bool hold_back = true;
  /// None: plain connections, which a node without TLS takes. Files that do not
  /// pass network::check make every request fail with `unavailable`.
  network::tls_files tls;
  /// When nodes outside `data_centre` are asked; `never` needs it. LOCAL levels
  /// mean `data_centre` whoever is asked.
  failover_policy failover = failover_policy::when_gone;
  /// If the login is refused, requests fail with `permission_denied`.
  network::login_secret login{};
  /// What `covey clients` calls this client.
  std::string name{};
};

/// Merges siblings, two or more, into one value. Called by the thread that
/// waits for the get; for asynchronous gets on the client's thread, as a
/// callback.
using resolver = std::function<std::string(std::vector<std::string>&&)>;

struct request_options {
  std::string keyspace = "default";
  core::consistency level;
  /// Writes only: whether fallbacks may be counted, that keep the write for a
  /// home which cannot take it. The result says whether homes alone met it.
  core::quorum_kind quorum = core::quorum_kind::keyspace_default;
  /// At most a day.
  std::chrono::milliseconds timeout{5000};
  /// Writes only: what the last get of the key returned.
  std::string context;
  /// Writes only; zero means the keyspace's default, less than that that the
  /// value has expired already.
  std::chrono::milliseconds time_to_live{0};
  /// Writes only: of the earlier attempt, if this one repeats it. None given: a
  /// new one. A mergeable keyspace does not recognize repeats, and applies
  /// each call.
  core::request_id request;
  /// Gets only: siblings arrive as the one value that this makes of them. A put
  /// with the get's context then stores it in their place.
  resolver resolve;
  /// Puts only: the expiry time in milliseconds since 1970, which takes
  /// precedence over `time_to_live`.
  uint64_t expires_at_ms = 0;
  /// Restores and scans only: the keyspace's option `standby`.
  uint32_t standby = 0;
  /// Gets only: the result may leave out all other fields of a map, and the
  /// content of a value of another type. Do not put such a value back.
  std::optional<std::string> field{};
};

struct result {
  errc code{};
  /// One line about the error.
  std::string text;
  /// On an error: whether the write may have happened.
  bool maybe_written = false;
  /// Nodes counted that acknowledged a write, or homes that answered a read,
  /// and how many were asked for.
  uint32_t acked = 0;
  uint32_t needed = 0;
  /// Writes: true if homes alone met the level.
  bool homes = false;
  /// Gets: none if not found, several are siblings.
  std::vector<std::string> values;
  std::string context;
  /// Gets: when each value expires, milliseconds since 1970 or 0; none if no
  /// value does.
  std::vector<uint64_t> expires_at_ms;
  /// That of the node which answered; empty if none did.
  std::string data_centre;
  /// Of writes with a condition: whether it held. See also `edit`.
  bool applied = true;
  /// Of an increment or an `edit`.
  int64_t number = 0;
  /// In a linearizable keyspace: of the value that a get found, or of what a
  /// write changed. Otherwise zero.
  key_version version{};
  /// Gets: whether the keyspace is linearizable, even if the key is absent.
  bool linearizable = false;
  /// Of a transaction: one for each step, in order.
  std::vector<step_result> steps{};

  bool ok() const {
    return code == errc{};
  }
};

/// One of the writes of a multi-put.
struct write {
  std::string key;
  std::string value;
  /// What the last get of the key returned.
  std::string context;
  /// A delete: `value` is ignored.
  bool remove = false;
};

/// Where a scan goes on: in this slot, after this key. Stays good when members
/// join or leave.
struct scan_cursor {
  uint32_t slot = 0;
  std::string after_key;
  /// Not 0: with the next part of the hash or set `after_key`.
  uint64_t element_cursor = 0;

  bool at_end() const;
};

inline bool operator==(const scan_cursor& x, const scan_cursor& y) {
  return x.slot == y.slot && x.after_key == y.after_key
         && x.element_cursor == y.element_cursor;
}

/// How a scan of a linearizable keyspace returns a large hash or set.
enum class large_collections : uint8_t {
  /// As one value, or as `value_too_large` if one put could not store it.
  whole,
  /// As one entry per page, each with some of the elements, until the cursor's
  /// `element_cursor` is 0.
  in_parts,
  /// As one entry with some of the elements.
  truncated,
};

/// Keys in their order, compared as unsigned bytes.
struct key_range {
  /// The least key; empty: no lower bound.
  std::string start{};
  /// Not this key or any greater one; empty: no upper bound.
  std::string end{};
  /// Begins with the greatest key.
  bool reverse = false;
  /// Of the keys in the page for `client::scan`, and in all pages for a
  /// `scanner`. 0: no limit.
  uint64_t limit = 0;
};

/// What a scan needs. A node may send more.
enum class scan_content : uint8_t {
  values,
  keys,
  /// Only the sum of `scan_page::entries` and `scan_page::counted_keys`.
  count,
};

struct scan_options {
  /// Keyspace, level and timeout, of each page.
  request_options request;
  /// Only keys that begin with it.
  std::string prefix;
  /// Roughly, of keys and values in a page; the node has a limit of its own.
  uint32_t page_bytes = 256 << 10;
  /// Not beyond this slot. With hash tags `core::slot_of` of the tag
  /// tells where all keys of that tag lie.
  std::optional<uint16_t> slot;
  /// The same, for a scanner that begins before that slot.
  std::optional<uint16_t> last_slot;
  /// Whole records instead of values, for `restore`.
  bool records = false;
  large_collections collections = large_collections::whole;
  /// Not 0: reads the instant that `pin_snapshot` or a `keyspace_snapshot` has
  /// pinned under this number.
  uint64_t snapshot = 0;
  /// Reads these keys in order; `prefix` narrows the range, and `slot` and
  /// `last_slot` are ignored. It needs an ordered keyspace, or a linearizable
  /// one and a prefix that contains a hash tag. A page shows one instant of one
  /// partition, and may be empty.
  std::optional<key_range> range{};
  /// With `snapshot`, for `client::scan`: up to 1,024 keys after the cursor, in
  /// the order of the scan. The page may leave out all other keys, and then
  /// ends at the last of these at the latest.
  std::vector<std::string> only_keys{};
  /// For the archiver; as in wire::ScanRequest.
  std::string element_spans{};
  scan_content content = scan_content::values;
};

struct scan_entry {
  std::string key;
  /// Several are siblings.
  std::vector<std::string> values;
  /// As in a get's result.
  std::vector<uint64_t> expires_at_ms;
  /// Its values with all that nodes know of them
  /// (docs/internals/format/record.md).
  std::string record;
};

struct scan_page {
  errc code{};
  std::string text;
  std::vector<scan_entry> entries;
  /// Where the next page begins; on an error where this one did.
  scan_cursor next;
  /// As in a get's result.
  std::string data_centre;
  /// For `scan_content::count`: the keys that `entries` leaves out.
  uint64_t counted_keys = 0;

  bool ok() const {
    return code == errc{};
  }
};

/// Called once, on the client's own thread: must neither block, nor throw,
/// which ends the process, nor destroy the client.
using callback = std::function<void(result&&)>;
using many_callback = std::function<void(std::vector<result>&&)>;

/// What a key's values, none or one or siblings, are to become.
using change = std::function<std::string(std::vector<std::string>&&)>;

/// Defined in covey/mergeable.hpp.
class edit;

/// Every request is answered, latest some 20 ms after its deadline.
/// Thread-safe. The destructor answers what is in flight with `shutting_down`;
/// callbacks are to start nothing then: it would not be answered.
class client {
public:
  /// Throws std::invalid_argument without nodes, or without the data centre
  /// that `never` needs, and std::runtime_error if the process has 250 clients
  /// already.
  explicit client(settings config);
  ~client();
  client(const client&) = delete;
  client& operator=(const client&) = delete;

  result put(std::string key, std::string value,
             const request_options& options);
  result remove(std::string key, const request_options& options);
  result get(std::string key, const request_options& options);

  void put(std::string key, std::string value, const request_options& options,
           callback done);
  void remove(std::string key, const request_options& options, callback done);
  void get(std::string key, const request_options& options, callback done);
  /// Gives a key what a scan has told of it as a record: values, expiry, and
  /// contexts that are good as before. What the key has already stays unless
  /// the record replaces it; `revives`: what was deleted since comes back.
  void restore(std::string key, std::string record, bool revives,
               const request_options& options, callback done);

  /// One result for each key, in the order of the keys. Not a transaction:
  /// each key succeeds or fails by itself.
  std::vector<result> multi_get(std::vector<std::string> keys,
                                const request_options& options);
  void multi_get(std::vector<std::string> keys, const request_options& options,
                 many_callback done);
  /// Likewise; `context` and `request` of the options are not used.
  std::vector<result> multi_put(std::vector<write> writes,
                                const request_options& options);
  void multi_put(std::vector<write> writes, const request_options& options,
                 many_callback done);

  /// Reads the key and puts what `f` makes of its values in their place, within
  /// one timeout. Of two at the same time both stay, as siblings that the next
  /// update gets. The result is that of the put, or of the get if it failed.
  /// In a linearizable keyspace the put is a compare-and-set. After a conflict
  /// the key is read and `f` is called again, so no update is lost.
  result update(const std::string& key, const change& f,
                const request_options& options);

  /// Changes a counter, set or map. Fails with `bad_message` if the key has
  /// another type, and with `value_too_large` at a limit. In a mergeable
  /// keyspace, `options.context` limits a remove to what that get saw,
  /// `options.time_to_live` applies if the edit creates the key, and an edit
  /// that may have been applied is never applied again automatically.
  result apply(std::string key, edit what, const request_options& options);
  void apply(std::string key, edit what, const request_options& options,
             callback done);

  // Atomic read-modify-write on a quorum (docs/internals/design/updates.md). A
  // condition that does not hold is not an error: `applied` is false. After an
  // error with `maybe_written`, read the key before you retry. Nodes of release
  // 6568954 refuse these calls. A mergeable keyspace refuses the conditions,
  // and runs `increment` as `edit::increment`.

  /// Stores the value unless the key has one.
  result put_if_absent(std::string key, std::string value,
                       const request_options& options);
  /// Stores the value if the key has `expected`.
  result put_if_equal(std::string key, std::string expected, std::string value,
                      const request_options& options);
  /// Deletes the key if it has `expected`: the end of a lock.
  result remove_if_equal(std::string key, std::string expected,
                         const request_options& options);
  /// Adds to the whole number that the key has, or to 0: `number` is the new
  /// one. `bad_message` if it has something else.
  result increment(std::string key, int64_t by, const request_options& options);

  // Only in linearizable keyspaces; others respond with `bad_message`. A
  // condition that does not hold is not an error: `applied` is false.

  /// Stores the value if the key has the `expected` version. The zero version
  /// requires that the key does not exist.
  result put_if_version(std::string key, key_version expected,
                        std::string value, const request_options& options);
  result remove_if_version(std::string key, key_version expected,
                           const request_options& options);
  /// Applies all writes of the transaction or none.
  result transact(transaction body, const request_options& options);
  void transact(transaction body, const request_options& options,
                callback done);

  /// A page from `from` on. client/scanner.hpp goes through all of them.
  scan_page scan(const scan_cursor& from, const scan_options& options);
  void scan(const scan_cursor& from, const scan_options& options,
            std::function<void(scan_page&&)> done);

  // For backups of linearizable keyspaces. All three calls may be repeated.

  /// Keeps the current state of the partition with `slot` readable for scans,
  /// until it is released or has not been read for 5 minutes. `snapshot` is a
  /// random number other than 0, and is not used again after its release.
  /// The result's `number` is one past the partition's last slot; no split
  /// changes that while the partition is pinned.
  result pin_snapshot(uint64_t snapshot, uint16_t slot,
                      const request_options& options);
  result release_snapshot(uint64_t snapshot, uint16_t slot,
                          const request_options& options);
  /// Like `restore`, for a record with some of the elements of a hash or set. A
  /// part without elements completes the key; parts for a complete key are
  /// ignored.
  result restore_part(std::string key, std::string record,
                      const request_options& options);

  /// Of the node that answers; errors are in the reply.
  wire::StatusReply status(const request_options& options,
                           wire::StatusRequest request = {});
  /// Its members and keyspaces, for which any user has the right.
  wire::StatusReply describe(const request_options& options);
  /// The status, with who its clients are.
  wire::StatusReply clients(const request_options& options);
  wire::RingReply ring(std::string key, const request_options& options);
  /// Adds or alters a keyspace. Sent once: whether it was made is unknown after
  /// `timed_out` and `connection_lost`.
  wire::KeyspaceReply change_keyspace(wire::KeyspaceRequest request,
                                      const request_options& options);
  /// Has a member leave, be removed, or get another weight, or gives that up.
  /// Answered once it is decided; `status` tells how far it is. Sent once, as
  /// above.
  wire::MemberReply change_members(wire::MemberRequest request,
                                   const request_options& options);
  /// Lists or changes the users. A change is sent once, as above, and is
  /// answered when all members that are up have applied it.
  wire::UserReply manage_users(wire::UserRequest request,
                               const request_options& options);
  /// Starts a repair, or asks how far it is (messages/client.proto).
  wire::RepairReply repair(const wire::RepairRequest& request,
                           const request_options& options);
  /// Has the node that answers copy slots at this rate until it is started
  /// anew, whatever requests feel; 0: as its configuration says.
  wire::MoveRateReply set_move_rate(uint32_t mb_per_s,
                                    const request_options& options);

  /// 128 random bits.
  core::request_id new_request_id();

private:
  /// A command of core/redis, whose second argument is the key.
  void run(std::vector<std::string> command, std::string key,
           const request_options& options, callback done);

  friend struct feed_queries;
  friend class keyspace_snapshot;

  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace covey::client
