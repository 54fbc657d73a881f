// covey restore: what a backup has, given to a cluster.

#include "covey/client/archive/archive_commands.hpp"
#include "covey/client/archive/backup_choice.hpp"
#include "covey/client/archive/restore_target.hpp"
#include "covey/client/backup/chain_reader.hpp"
#include "covey/client/backup/restore_note.hpp"
#include "covey/client/command/commands.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/client/common/progress_line.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/client/description/saved_description.hpp"
#include "covey/client/import/record_loader.hpp"
#include "covey/core/cluster/ring/key_span.hpp"
#include "covey/core/dynamodb/values/api_error.hpp"

#include <algorithm>
#include <cstdio>

namespace covey::client {

namespace {

std::string text(uint64_t n) {
  return std::to_string(n);
}

/// Whether the cluster has all data centres of a `--leaders` list.
bool can_lead(const std::string& leaders, const wire::StatusReply& status) {
  auto names
    = core::parse_name_list(leaders).value_or(std::vector<std::string>{});
  for (const auto& m : status.members())
    names.erase(std::remove(names.begin(), names.end(), m.data_centre()),
                names.end());
  return names.empty();
}

class restore_run {
public:
  restore_run(const restore_arguments& opts, client& kv)
    : opts_(opts), kv_(kv) {}

  int run();

private:
  std::string name_of(const backup_keyspace& ks) const {
    return restored_name(opts_, ks);
  }
  /// Returns an error, or nothing.
  std::string open_description(description_restore& settings,
                               const wire::StatusReply& status);
  restore_note note_of(const backup_keyspace& ks) const {
    return {location_.store(), name_of(ks) + '@' + cluster_ + ".restoring"};
  }
  /// An exit code, if it is not clear what --continue goes on with.
  int check_begun(const backup_keyspace& ks);
  void note_begin(const backup_keyspace& ks);
  void warn_of_deleted_keys(const backup_keyspace& ks,
                            const wire::KeyspaceStatus& here) const;
  import_mode mode_for(const backup_keyspace& ks,
                       const wire::StatusReply& status) const;
  int fill(const backup_keyspace& ks, import_mode mode);
  /// What is to be known of the keyspace in the end, and the exit code.
  int tell(const backup_keyspace& ks, const import_counts& counts) const;

  const restore_arguments& opts_;
  client& kv_;
  std::string cluster_;
  bool uses_description_ = false;
  backup_location location_{opts_.location};
  chosen_backup chosen_ = choose_backup(location_, opts_, opts_.choice);
  const backup_chain& chain_ = chosen_.chain;
  // Of the keyspace that is being restored.
  uint64_t expired_ = 0;
  uint64_t damaged_blocks_ = 0;
  std::vector<std::string> damage_;
};

int restore_run::check_begun(const backup_keyspace& ks) {
  const auto& newest = chain_.back().id;
  auto begun = note_of(ks).read();
  // A newer one may be of what the first half had brought back.
  // An age selects other points each time.
  auto is_explicit
    = !opts_.choice.at.empty() && parse_time(opts_.choice.at, 0) != 0U;
  if (!opts_.go_on || is_explicit || begun.empty() || begun == newest)
    return exits::done;
  return stop_restore("keyspace " + name_of(ks)
                        + " was being restored from backup " + begun + ", but "
                        + newest + " is newer: use --at " + begun
                        + " to resume the original restore, or --at " + newest
                        + " to switch to the newer backup",
                      exits::usage);
}

void restore_run::note_begin(const backup_keyspace& ks) {
  try {
    if (!opts_.go_on)
      note_of(ks).write(chain_.back().id);
  } catch (const tool_error& error) {
    std::fprintf(stderr,
                 "covey: restore: %s. If the restore is interrupted, "
                 "--continue will skip keys that were deleted.\n",
                 error.what());
  }
}

void restore_run::warn_of_deleted_keys(const backup_keyspace& ks,
                                       const wire::KeyspaceStatus& here) const {
  if (opts_.go_on && ks.keys != 0 && is_linearizable(here)
      && note_of(ks).read().empty())
    print_warning(
      "restore",
      "no restore of keyspace " + here.name()
        + " was interrupted, so --continue also brings back the keys that were "
          "deleted after the backup"
        + (here.ordered() ? ", including stale index entries of DynamoDB tables"
                          : ""));
}

import_mode restore_run::mode_for(const backup_keyspace& ks,
                                  const wire::StatusReply& status) const {
  const auto* here = find_keyspace(status, name_of(ks));
  if (is_linearizable(here != nullptr ? *here : ks.settings))
    return import_mode::insert;
  if (!opts_.go_on)
    return import_mode::restore;
  return note_of(ks).read() == chain_.back().id ? import_mode::revive
                                                : import_mode::complete;
}

int restore_run::fill(const backup_keyspace& ks, import_mode mode) {
  auto how = opts_.request;
  how.keyspace = name_of(ks);
  record_loader to{kv_, how, mode, opts_.in_flight};
  auto awaits_catalog = ks.settings.ordered();
  chain_reader rows{location_.store(),
                    chain_,
                    {ks.settings.name(), {}, false, opts_.choice.skips_damage}};
  backup_row row;
  for (progress_line progress; !was_interrupted() && rows.next(row);) {
    if (awaits_catalog && core::group_of_key(row.key) == core::catalog_group) {
      awaits_catalog = false;
      to.finish();
      // `tell` reports the failures, and how to continue.
      if (to.counts().failures() > 0)
        break;
    }
    to.add(std::exchange(row, {}));
    if (progress.is_due())
      progress.show(how.keyspace + ": "
                    + text(to.counts().acknowledged + to.expired()) + " of "
                    + text(ks.keys) + " keys");
  }
  damage_ = rows.damage();
  if (!chosen_.damage.empty())
    damage_.insert(damage_.begin(), chosen_.damage);
  damaged_blocks_ = rows.damaged_blocks();
  to.finish();
  expired_ = to.expired();
  auto code = tell(ks, to.counts());
  if (code == exits::done)
    note_of(ks).remove();
  return code;
}

int restore_run::tell(const backup_keyspace& ks,
                      const import_counts& counts) const {
  auto time = chosen_.times.find(ks.settings.name());
  if (opts_.json) {
    nlohmann::ordered_json fields{{"keyspace", name_of(ks)},
                                  {"keys", ks.keys},
                                  {"restored", counts.acknowledged},
                                  {"expired", expired_},
                                  {"deleted", counts.deleted},
                                  {"failed", counts.failures() + counts.hidden},
                                  {"damaged_files", damage_.size()},
                                  {"damaged_blocks", damaged_blocks_}};
    if (time != chosen_.times.end())
      fields["time"] = time_text(time->second);
    print(json_text(fields) + '\n');
  } else {
    std::string line = name_of(ks) + ": " + text(counts.acknowledged) + " of "
                       + text(ks.keys) + " keys";
    if (expired_ > 0)
      line += ", " + text(expired_) + " expired since the backup";
    if (counts.deleted > 0)
      line += ", " + text(counts.deleted)
              + " skipped because they were deleted in the cluster";
    if (counts.hidden > 0)
      line += ", " + text(counts.hidden) + " still read as deleted";
    if (counts.failures() > 0)
      line += ", " + text(counts.failures()) + " failed";
    if (time != chosen_.times.end())
      line += ", as of " + time_text(time->second);
    print(line + '\n');
  }
  if (!damage_.empty() && !opts_.choice.skips_damage)
    return stop_restore(
      damage_.front() + ". Use --skip-damaged to restore the undamaged data",
      exits::unavailable);
  for (const auto& x : damage_)
    stop_restore(x, exits::unavailable);
  if (was_interrupted())
    return stop_restore("interrupted. Use --continue to resume",
                        exits::unavailable);
  if (!damage_.empty())
    return stop_restore(
      "keys in the damaged parts are missing or have their values "
      "from an older backup",
      exits::unavailable);
  if (counts.failed.count(errc::permission_denied) != 0)
    return report("restore",
                  {errc::permission_denied,
                   "this user may not restore into keyspace " + name_of(ks)});
  if (counts.failures() > 0
      || counts.acknowledged + counts.deleted + expired_ != ks.keys)
    return stop_restore("some keys were not restored. Retry with --continue",
                        exits::unavailable);
  return exits::done;
}

std::string restore_run::open_description(description_restore& settings,
                                          const wire::StatusReply& status) {
  if (opts_.choice.is_data_only || opts_.keyspace_given || !opts_.as.empty())
    return {};
  const auto& saved = chain_.back().description;
  // Filling gaps in a cluster must not undo what its operator has changed.
  const auto& all = chain_.back().keyspaces;
  if (opts_.go_on && !opts_.with_description && opts_.secrets_key.empty()
      && std::none_of(all.begin(), all.end(), [this](const auto& ks) {
           return note_of(ks).read() == chain_.back().id;
         })) {
    if (!saved.text.empty())
      print_warning("restore", "quotas, ports and users stay as they are; "
                               "--with-description restores them too");
    return {};
  }
  auto is_supported
    = !status.keyspaces().empty() && status.keyspaces(0).has_serves();
  uses_description_ = is_supported && !saved.text.empty();
  if (!uses_description_ && chain_.back().only.empty()
      && chain_.back().point.number == 0)
    print_warning("restore",
                  std::string{is_supported ? "the backup" : "the node"}
                    + " is of a release before 0.5.0, so users, access control "
                      "and quotas are not restored");
  return settings.open(saved);
}

int restore_run::run() {
  if (opts_.choice.at.rfind(table_backups_folder, 0) == 0)
    return stop_restore("this is the backup of one table: name it with --table",
                        exits::usage);
  const auto& newest = chain_.back();
  std::vector<const backup_keyspace*> wanted;
  for (const auto& ks : newest.keyspaces)
    if (!opts_.keyspace_given || ks.settings.name() == opts_.request.keyspace)
      wanted.push_back(&ks);
  if (wanted.empty())
    return stop_restore("backup " + newest.id + " has no keyspace "
                          + opts_.request.keyspace,
                        exits::usage);
  if (!opts_.as.empty() && wanted.size() != 1)
    return stop_restore(
      "--as requires a single keyspace: select one with --keyspace",
      exits::usage);
  auto status = kv_.describe(opts_.request);
  if (auto code = static_cast<errc>(status.code()); code != errc::none)
    return report("restore", {code, status.text(), false, false});
  cluster_ = status.cluster();
  note_cluster_clock(status);
  // Before anything is written.
  description_restore settings{opts_, kv_, description_rules_of(opts_)};
  if (auto error = open_description(settings, status); !error.empty())
    return stop_restore(error, exits::usage);
  restore_target target{opts_, kv_, !uses_description_};
  for (const auto* ks : wanted)
    if (auto code = check_begun(*ks); code != exits::done)
      return code;
  for (const auto* ks : wanted)
    if (const auto* here = find_keyspace(status, name_of(*ks)))
      if (auto code = target.check(*ks, *here); code != exits::done)
        return code;
  for (const auto* ks : wanted)
    if (auto code = target.make_ready(*ks, status); code != exits::done)
      return code;
  for (const auto* ks : wanted) {
    if (const auto* here = find_keyspace(status, name_of(*ks))) {
      target.warn_of_settings(
        *ks, uses_description_ ? settings.preview(*here) : *here,
        can_lead(ks->settings.leaders(), status));
      warn_of_deleted_keys(*ks, *here);
    }
    note_begin(*ks);
  }
  catch_interrupt();
  auto result = exits::done;
  for (const auto* ks : wanted)
    result = std::max(result, fill(*ks, mode_for(*ks, status)));
  if (newest.point.number != 0 && result == exits::done)
    print_warning(
      "restore",
      "the restored keys of linearizable keyspaces have new versions, "
      "so earlier versions and fencing tokens no longer apply");
  if (!uses_description_)
    return result;
  // A quota could keep --continue from restoring the rest.
  if (result == exits::done
      || (opts_.choice.skips_damage && !was_interrupted()))
    return std::max(result, settings.finish());
  print_warning("restore",
                "quotas, ports and users are restored only after all data");
  return result;
}

} // namespace

int run_restore(const options& all, client& kv) {
  const auto& opts = all.restore;
  try {
    if (opts.follows || opts.promotes)
      return run_standby(opts, kv);
    return opts.table.empty() ? restore_run{opts, kv}.run()
                              : run_table_restore(opts, kv);
  } catch (const tool_error& error) {
    return report_failure(opts.command, error);
  } catch (const core::dynamodb::api_error& damage) {
    return stop_restore(damage.text, exits::unavailable);
  }
}

} // namespace covey::client
