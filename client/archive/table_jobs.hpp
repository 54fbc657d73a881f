// Runs the backups and restores that DynamoDB clients have asked for.

#pragma once

#include "covey/client/archive/keyspace_archiver.hpp"
#include "covey/client/archive/live_tables.hpp"
#include "covey/client/archive/table_backup_audit.hpp"

#include <future>

namespace covey::client {

/// The jobs of one keyspace. One thread uses it.
class table_jobs {
public:
  table_jobs(archive_context& context, const std::string& keyspace)
    : context_(context), keyspace_(keyspace),
      tables_(context.opts, context.kv, keyspace, default_in_flight) {}

  /// Chooses the points of new jobs, and starts the jobs that are due.
  void poll(keyspace_archiver& points);

private:
  using clock = std::chrono::steady_clock;

  struct job {
    /// For the log. Empty until the job has its point.
    std::string name;
    /// The ID of the backup that a restore reads.
    std::string source;
    /// The job key's value as last seen, and since when it has had that value.
    std::string claim;
    clock::time_point since;
    clock::time_point not_before;
    std::future<bool> running;
  };

  void prepare(const std::string& subject, job& x,
               const std::function<uint64_t()>& point_now) const;
  bool may_start(const std::string& subject, const job& x) const;
  void run(const std::string& subject, std::string claim) const;
  /// Returns the subject's new value.
  std::string run_backup_job(const std::string& value,
                             const heartbeat& beat) const;
  /// Whether the source is a deleted table as of its deletion.
  bool is_final_state(const ddb::restore_source& source) const;
  void run_restore_job(const std::string& subject, const std::string& value,
                       const heartbeat& beat) const;

  archive_context& context_;
  std::string keyspace_;
  live_tables tables_;
  table_backup_audit audit_{context_, keyspace_, tables_};
  /// Begins the claims of this process.
  std::string holder_ = std::to_string(context_.kv.new_request_id().high) + ' ';
  /// By the key of the backup or table.
  std::map<std::string, job> jobs_;
};

} // namespace covey::client
