// One keyspace of a standby (docs/internals/design/backups.md).

#pragma once

#include "covey/client/archive/point_series.hpp"
#include "covey/client/backup/restore_note.hpp"

namespace covey::client {

/// Set in the tokens of --promote, so that no follower takes a keyspace back.
inline constexpr uint32_t promotion_flag = 1U << 30;

inline uint32_t new_standby_token(const restore_arguments& opts, client& kv) {
  return static_cast<uint32_t>(kv.new_request_id().high % promotion_flag)
         | promotion_flag >> (opts.promotes ? 0 : 1);
}

/// The keyspace's option `standby` is a random token, and the cluster accepts
/// only writes that carry it. Failures throw `backup_error`.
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
  /// Applies the newest point, and returns its time. Repeat it after a failure.
  uint64_t catch_up();
  /// Admits clients.
  void promote() const;
  void remove() const;

private:
  restore_note note_of(uint32_t token) const;
  wire::KeyspaceRequest request_with(uint32_t token) const;
  /// The changes since the applied point. Empty if the archive lacks them.
  backup_chain changes_up_to(const backup_manifest& newest) const;
  void send(const wire::KeyspaceRequest& request) const;
  void save_position() const;
  void advance();
  void apply(const backup_chain& chain) const;

  const restore_arguments& opts_;
  client& kv_;
  request_options how_;
  point_series series_;
  wire::KeyspaceStatus settings_;
  /// Of the last point that was applied completely; 0: none.
  uint64_t number_ = 0;
  uint64_t time_ms_ = 0;
  /// Some keys may be those of later points.
  bool is_partial_ = true;
  uint32_t polls_ = 0;
};

} // namespace covey::client
