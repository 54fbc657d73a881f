#include "covey/client/archive/table_jobs.hpp"

#include "covey/client/common/interrupt.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/core/dynamodb/rows/key_layout.hpp"

namespace covey::client {

namespace {

constexpr int max_running_table_jobs = 4;
constexpr auto claim_renewal_period = std::chrono::seconds{2};
/// By then, the writes of an archiver that has stopped renewing have timed out.
constexpr auto claim_lifetime = std::chrono::seconds{40};
constexpr auto table_job_retry_pause = std::chrono::seconds{10};

bool is_backup_key(const std::string& key) {
  return key.rfind(ddb::backup_key({}), 0) == 0;
}

} // namespace

void table_jobs::prepare(const std::string& subject, job& x,
                         const std::function<uint64_t()>& point_now) const {
  auto value = tables_.get(subject);
  auto next = value;
  std::string name = "cleanup in " + keyspace_;
  if (value.empty() && is_backup_key(subject)) {
    point_now();
    tables_.change_if({{ddb::archive_job_key(subject), x.claim, {}}});
    return;
  }
  if (is_backup_key(subject)) {
    auto backup = ddb::decode_backup_record(value);
    name = "backup " + backup.id + " of table " + backup.table.name;
    if (backup.state == ddb::backup_record::kind::requested) {
      backup.state = ddb::backup_record::kind::copying;
      backup.data_ms = point_now();
      // After an outage, the backup must not claim the time of its request.
      if (backup.data_ms > backup.created_ms + point_grace_ms)
        backup.created_ms = backup.data_ms;
      next = encode(backup);
    }
  } else if (!value.empty()) {
    auto table = table_of_stored(value);
    name = "restore of table " + table.name;
    auto& source = table.restored;
    x.source
      = source.is_copy ? ddb::backup_key(source.table, source.backup) : "";
    // No point up to the wanted time may still be on its way to the archive.
    auto latest_ms = source.is_copy ? 0 : point_now();
    if (source.time_ms == 0 && !table.schema.is_deleted) {
      source.time_ms = latest_ms;
      ++table.revision;
      next = stored_record(table);
    }
  }
  if (next == value || tables_.change_if({{subject, value, next}}))
    x.name = name;
}

bool table_jobs::may_start(const std::string& subject, const job& x) const {
  auto running = 0;
  for (const auto& [key, other] : jobs_) {
    running += other.running.valid() ? 1 : 0;
    // A deleted backup keeps its files while a restore reads them.
    if (other.source == subject)
      return false;
  }
  auto now = clock::now();
  return !x.name.empty() && !x.running.valid()
         && running < max_running_table_jobs && now >= x.not_before
         && (x.claim == ddb::unclaimed_job || x.claim.rfind(holder_, 0) == 0
             || now >= x.since + claim_lifetime);
}

void table_jobs::poll(keyspace_archiver& points) {
  for (auto& [subject, x] : jobs_)
    if (x.running.valid()
        && x.running.wait_for(std::chrono::seconds{0})
             == std::future_status::ready
        && !x.running.get())
      x.not_before = clock::now() + table_job_retry_pause;
  auto prefix = ddb::archive_job_key({});
  auto listed = tables_.first_page(prefix);
  for (const auto& [key, claim] : listed)
    if (auto& x = jobs_[key.substr(prefix.size())];
        std::exchange(x.claim, claim) != claim)
      x.since = clock::now();
  auto audit = [this] {
    context_.problems.attempt("table backups of " + keyspace_, [this] {
      try {
        audit_.run();
      } catch (const tool_error& error) {
        // No restore can begin in a read-only keyspace or a standby.
        if (error.code != errc::read_only)
          throw;
      }
    });
  };
  uint64_t point_ms = 0;
  auto point_now = [&] {
    if (point_ms == 0) {
      point_ms = points.take_point_now();
      // RestoreTableFromBackup waits for a point, and then finds its backup.
      audit();
    }
    return point_ms;
  };
  if (audit_.is_due())
    audit();
  for (auto i = jobs_.begin(); i != jobs_.end();) {
    auto& [subject, x] = *i;
    if (listed.count(prefix + subject) == 0 && !x.running.valid()) {
      context_.problems.forget(x.name);
      i = jobs_.erase(i);
      continue;
    }
    if (x.name.empty())
      prepare(subject, x, point_now);
    ++i;
  }
  for (auto& [subject, x] : jobs_)
    if (may_start(subject, x))
      x.running
        = std::async(std::launch::async,
                     [this, key = subject, name = x.name, claim = x.claim] {
                       return context_.problems.attempt(name, [&] {
                         run(key, claim);
                       });
                     });
}

std::string table_jobs::run_backup_job(const std::string& value,
                                       const heartbeat& beat) const {
  using kind = ddb::backup_record::kind;
  auto backup = ddb::decode_backup_record(value);
  if (backup.state == kind::deleted) {
    auto folder = folder_of_table_backup(keyspace_, backup.id);
    context_.location.store().remove(folder + "/manifest.json");
    context_.location.store().remove_all(folder);
    return {};
  }
  if (backup.state != kind::copying)
    return value;
  if (!write_table_backup(context_.location, keyspace_, backup, beat)) {
    print_warning("backup",
                  "backup " + backup.id
                    + " is dropped, because its point is not in this location");
    return {};
  }
  backup.state = kind::available;
  return encode(backup);
}

bool table_jobs::is_final_state(const ddb::restore_source& source) const {
  for (const auto& [key, value] :
       tables_.all_keys(ddb::backup_key(source.table))) {
    auto backup = ddb::decode_backup_record(value);
    if (backup.state == ddb::backup_record::kind::system
        && backup.table.schema.id == source.table_id
        && backup.data_ms <= source.time_ms)
      return true;
  }
  return false;
}

void table_jobs::run_restore_job(const std::string& subject,
                                 const std::string& value,
                                 const heartbeat& beat) const {
  auto table = value.empty() ? ddb::table_record{} : table_of_stored(value);
  if (value.empty() || table.schema.is_deleted)
    return tables_.purge(ddb::table_of_key(subject), beat);
  if (!table.restored.is_in_progress)
    return;
  if (auto from = find_saved_table(context_.location, keyspace_, table.restored,
                                   is_final_state(table.restored))) {
    tables_.fill(table, *from, beat);
    return;
  }
  // A client that waits for the table then gets an error.
  tables_.purge(table.schema.id, beat);
  tables_.change_if(
    {{subject, value, {}}, {ddb::name_key(table.name), subject, {}}});
  print_warning("backup", "table " + table.name
                            + " is dropped, because its source is not in this "
                              "location, or cannot be restored; "
                              "use 'covey restore LOCATION --table'");
}

void table_jobs::run(const std::string& subject, std::string claim) const {
  auto key = ddb::archive_job_key(subject);
  auto value = tables_.get(subject);
  auto due = clock::now();
  auto beat = [&] {
    if (was_interrupted())
      throw tool_error{"interrupted"};
    if (clock::now() < due)
      return;
    due = clock::now() + claim_renewal_period;
    auto next = holder_ + std::to_string(due.time_since_epoch().count());
    if (!tables_.change_if({{key, claim, next}, {subject, value, value}}))
      throw tool_error{
        "the job was cancelled, or another archiver has taken it over"};
    claim = next;
  };
  beat();
  if (is_backup_key(subject)) {
    auto next = value.empty() ? value : run_backup_job(value, beat);
    tables_.change_if({{key, claim, {}}, {subject, value, next}});
  } else {
    run_restore_job(subject, value, beat);
    tables_.change_if({{key, claim, {}}});
  }
}

} // namespace covey::client
