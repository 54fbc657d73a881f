// The record of the cluster's last backup, and of its triggers' reports.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/survey/peer_surveyors.hpp"
#include "covey/messages/backup_update.hpp"
#include "covey/messages/status/trigger_reports.hpp"

#include <cstdint>
#include <functional>

namespace covey {

/// Every member stores the record with the highest version, and sends it to its
/// peers when it changes and when a link comes up. The reports of triggers have
/// many writers, so each is merged by its own version.
class backup_register {
public:
  backup_register(const peer_surveyors& peers, node_context_ptr node,
                  row_keeper_actor rows);

  const wire::BackupRecord& last() const {
    return last_;
  }
  /// Applies a client's update. Tells `done` whether the record is on disk.
  void record(const backup_update& x, const std::function<void(bool)>& done);
  /// Adopts a peer's record if it is newer.
  void merge(const wire::BackupRecord& x);
  void send_to(core::member_index peer) const;
  /// Reads the stored record, repeats a read or a write that has failed, takes
  /// the reports of triggers, and gives a new or upgraded cluster its ID.
  void tick(uint64_t now_ms);

private:
  void choose_cluster_id();
  /// Whether this node should choose the ID without being asked.
  bool owes_cluster_id() const;
  /// `last_` with the changes of `x`, which is not a `cluster_id_request`.
  wire::BackupRecord changed_by(const backup_update& x) const;
  void adopt(const wire::BackupRecord& x);
  /// A later tick stores them, so that many reports share one write.
  void adopt_triggers(const trigger_reports& news);
  void load();
  void save(const std::function<void(bool)>& done);

  const peer_surveyors& peers_;
  node_context_ptr node_;
  row_keeper_actor rows_;
  wire::BackupRecord last_;
  bool is_loaded_ = false;
  bool is_saved_ = true;
  uint64_t next_attempt_ms_ = 0;
};

} // namespace covey
