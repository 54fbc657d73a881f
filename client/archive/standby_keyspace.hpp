// One keyspace of a standby (docs/internals/design/backups.md).

#pragma once

#include "covey/client/archive/archive_progress.hpp"
#include "covey/client/archive/point_series.hpp"
#include "covey/client/archive/standby_marks.hpp"

namespace covey::client {

/// Set in the tokens of --promote, so that no follower takes a keyspace back.
inline constexpr uint32_t promotion_flag = 1U << 30;

inline uint32_t new_standby_token(const restore_arguments& opts, client& kv) {
  return static_cast<uint32_t>(kv.new_request_id().high % promotion_flag)
         | promotion_flag >> (opts.promotes ? 0 : 1);
}

/// What the follower knows at one poll.
struct standby_poll {
  /// Of the primary.
  uint64_t cluster_id = 0;
  archive_progress progress;
};

/// The keyspace's option `standby` is a random token, and the cluster accepts
/// only writes that carry it. Failures throw `tool_error`.
class standby_keyspace {
public:
  standby_keyspace(const restore_arguments& opts, client& kv,
                   backup_location& location, const wire::KeyspaceStatus& here,
                   uint32_t token);

  /// Takes the keyspace over with a new token. No write of an earlier follower
  /// is applied after that. `saved` has the primary's settings.
  void claim(const wire::KeyspaceStatus& saved);
  uint32_t token() const {
    return how_.standby;
  }
  /// Applies the newest point, and returns the time up to which that has all
  /// writes. Repeat it after a failure.
  uint64_t catch_up(const standby_poll& poll);
  uint64_t point_ms() const {
    return position_.time_ms;
  }
  /// Admits clients.
  void promote() const;
  void remove() const;

private:
  wire::KeyspaceRequest request_with(uint32_t token) const;
  void send(const wire::KeyspaceRequest& request) const;
  /// Takes the position from the standby, and checks its number of keys.
  void read_position(const standby_poll& poll);
  void save_position();
  bool may_have_new_point(const archive_progress& progress);
  /// The changes since the applied point. Empty if the archive lacks them.
  backup_chain changes_up_to(const backup_manifest& newest) const;
  /// Whether the standby's nodes can list its keys, and replace those of a
  /// leaderless keyspace. Throws if they cannot although that `is_needed`.
  bool can_replace_keys(const wire::StatusReply& status, bool is_needed) const;
  /// Returns false if the result is not the chain's point.
  bool apply(const backup_chain& chain);
  /// Whether the standby's number of keys is that of `applied_`.
  bool has_keys_of_point(std::optional<uint64_t> keys) const;
  /// A node that has lost data still gets the mark from its peers.
  bool lacks_leaderless_keys() const;
  void advance(const standby_poll& poll);

  const restore_arguments& opts_;
  client& kv_;
  request_options how_;
  point_series series_;
  wire::KeyspaceStatus settings_;
  standby_marks marks_;
  standby_position position_;
  /// The position is still that of the note which a follower kept in the
  /// location while the standby had a cluster version below 0.6.0.
  bool is_from_note_ = false;
  /// Before its upgrade was finished, the standby has deleted expired keys. It
  /// may therefore have fewer keys than the points up to this time.
  uint64_t uncounted_until_ms_ = 0;
  /// The point of `position_`, once it has been read.
  backup_manifest applied_;
  /// The keyspace may have data that is worth keeping.
  bool has_data_;
  uint32_t polls_ = 0;
};

/// Whether `here`, which is not a standby now, has been one on this cluster's
/// present disks. `status` is the cluster's.
bool was_promoted(const restore_arguments& opts, client& kv,
                  const wire::StatusReply& status,
                  const wire::KeyspaceStatus& here);

/// Throws unless the standby keyspace `here` follows this cluster, or none yet.
void check_standby_source(const restore_arguments& opts, client& kv,
                          const wire::KeyspaceStatus& here,
                          uint64_t cluster_id);

} // namespace covey::client
