// covey restore: what a backup has, given to a cluster.

#include "covey/client/archive/archive_commands.hpp"
#include "covey/client/archive/backup_choice.hpp"
#include "covey/client/archive/backup_source.hpp"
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
#include "covey/scanner.hpp"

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

/// Ends the note of a keyspace that is complete, while the restore is not.
constexpr const char* finished_mark = " done";

/// What a restore does with one keyspace.
enum class keyspace_step {
  /// It must be empty.
  begin,
  resume,
  add_missing_keys,
  skip,
};

class restore_run {
public:
  restore_run(const restore_arguments& opts, client& kv)
    : opts_(opts), kv_(kv) {}

  int run();

private:
  std::string name_of(const backup_keyspace& ks) const {
    return restored_name(opts_, ks);
  }
  /// Empty if the backup has none of those that the arguments select.
  std::vector<const backup_keyspace*> selected_keyspaces() const;
  /// Returns an error, or nothing.
  std::string open_description(description_restore& settings);
  restore_note note_of(const backup_keyspace& ks) const {
    return {location_.store(), name_of(ks) + '@' + cluster_ + ".restoring"};
  }
  /// Fills `steps_`, and changes nothing. Returns an exit code.
  int choose_step(const backup_keyspace& ks, const wire::StatusReply& status);
  bool has_keys(const wire::KeyspaceStatus& here) const;
  void write_note(const backup_keyspace& ks, const std::string& mark);
  int restore_keyspaces(description_restore& settings,
                        wire::StatusReply& status);
  import_mode mode_for(const backup_keyspace& ks, keyspace_step step,
                       const wire::StatusReply& status) const;
  int fill(const backup_keyspace& ks, import_mode mode);
  /// What is to be known of the keyspace in the end, and the exit code.
  int tell(const backup_keyspace& ks, const import_counts& counts) const;

  const restore_arguments& opts_;
  client& kv_;
  std::string cluster_;
  bool uses_description_ = false;
  /// In the order of the backup.
  std::vector<std::pair<const backup_keyspace*, keyspace_step>> steps_;
  /// A keyspace has keys that no unfinished restore has written.
  bool is_in_use_ = false;
  /// Nothing is left to continue, although damage may have been skipped.
  bool is_complete_ = true;
  backup_location location_{opts_.location};
  chosen_backup chosen_ = choose_backup(location_, opts_, opts_.choice);
  const backup_chain& chain_ = chosen_.chain;
  // Of the keyspace that is being restored.
  uint64_t expired_ = 0;
  uint64_t damaged_blocks_ = 0;
  std::vector<std::string> damage_;
};

int restore_run::choose_step(const backup_keyspace& ks,
                             const wire::StatusReply& status) {
  const auto& id = chain_.back().id;
  const auto* here = find_keyspace(status, name_of(ks));
  auto note = opts_.go_on && here != nullptr ? note_of(ks).read() : "";
  auto begun = note.substr(0, note.find(' '));
  // Keys of two backups do not fit together, such as items and their indexes.
  if (!begun.empty() && begun != id)
    return stop_restore("keyspace " + name_of(ks)
                          + " was being restored from backup " + begun
                          + ", not " + id + ": use --at " + begun
                          + " to resume, or empty the keyspace and restore "
                            "without --continue",
                        exits::usage);
  auto step = begun.empty() ? keyspace_step::begin
              : note == id  ? keyspace_step::resume
                            : keyspace_step::skip;
  // The index entries of a DynamoDB table are keys of their own.
  if (opts_.adds_missing_keys && (here == nullptr || !here->ordered()))
    step = keyspace_step::add_missing_keys;
  if (here != nullptr && step == keyspace_step::begin
      && (opts_.go_on || opts_.adds_missing_keys) && has_keys(*here)) {
    if (opts_.adds_missing_keys)
      return stop_restore("keyspace " + name_of(ks)
                            + " is ordered, and old keys would corrupt the "
                              "indexes of its tables: restore a table with "
                              "--table, or choose another --keyspace",
                          exits::rejected);
    if (!opts_.with_description)
      return stop_restore(
        "keyspace " + name_of(ks)
          + " is not empty, and no restore into it was interrupted. Use --as "
            "NAME to restore into a new keyspace, or --missing-keys to add the "
            "keys that it lacks",
        exits::rejected);
    step = keyspace_step::skip;
    is_in_use_ = true;
  }
  steps_.emplace_back(&ks, step);
  auto arguments = opts_;
  arguments.go_on = step != keyspace_step::begin;
  return here != nullptr && step != keyspace_step::skip
           ? restore_target{arguments, kv_, false}.check(ks, *here)
           : exits::done;
}

bool restore_run::has_keys(const wire::KeyspaceStatus& here) const {
  scan_options what;
  what.request = opts_.request;
  what.request.keyspace = here.name();
  what.collections = large_collections::truncated;
  scanner pages{kv_, what};
  for (scan_page page; here.standby() == 0 && pages.next(page);)
    if (!checked(page).entries.empty())
      return true;
  return false;
}

void restore_run::write_note(const backup_keyspace& ks,
                             const std::string& mark) {
  try {
    note_of(ks).write(chain_.back().id + mark);
  } catch (const tool_error& error) {
    if (mark.empty())
      print_warning("restore",
                    error.what()
                      + ("; if the restore is interrupted, empty keyspace "
                         + name_of(ks) + " and begin again"));
  }
}

import_mode restore_run::mode_for(const backup_keyspace& ks, keyspace_step step,
                                  const wire::StatusReply& status) const {
  const auto* here = find_keyspace(status, name_of(ks));
  if (is_linearizable(here != nullptr ? *here : ks.settings))
    return import_mode::insert;
  return step == keyspace_step::begin    ? import_mode::restore
         : step == keyspace_step::resume ? import_mode::revive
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
  is_complete_ = is_complete_
                 && (code == exits::done
                     || (opts_.choice.skips_damage && !was_interrupted()
                         && to.counts().failures() == 0));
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
      damage_.front()
        + ". Add --continue --skip-damaged to restore the undamaged data",
      exits::unavailable);
  for (const auto& x : damage_)
    stop_restore(x, exits::unavailable);
  std::string retry
    = opts_.adds_missing_keys ? "Repeat the command" : "Use --continue";
  if (was_interrupted())
    return stop_restore("interrupted. " + retry + " to resume",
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
    return stop_restore("some keys were not restored. " + retry + " to retry",
                        exits::unavailable);
  return exits::done;
}

std::string restore_run::open_description(description_restore& settings) {
  const auto& newest = chain_.back();
  if (opts_.choice.is_data_only)
    return {};
  // Filling gaps in a cluster must not undo what its operator has changed.
  auto is_whole = !opts_.keyspace_given && opts_.as.empty()
                  && (!opts_.adds_missing_keys || opts_.with_description
                      || !opts_.secrets_key.empty());
  uses_description_ = is_whole && !newest.description.text.empty();
  if (!uses_description_)
    check_protection(opts_, kv_, newest);
  if (is_whole && !uses_description_ && newest.only.empty()
      && newest.point.number == 0)
    print_warning("restore",
                  "the backup is of a release before 0.5.0, so "
                  "users, access control and quotas are not restored");
  auto error = is_whole ? settings.open(newest.description) : "";
  if (!error.empty() || !uses_description_ || opts_.choice.at.empty())
    return error;
  // Going back to before a break-in must not bring back what was revoked since.
  for (const auto& x :
       {owner_of_backups(location_), owner_of_points(location_)})
    if (error.empty() && x.time_ms > newest.time_ms)
      error = settings.add_later_revocations(x.description);
  return error;
}

std::vector<const backup_keyspace*> restore_run::selected_keyspaces() const {
  std::vector<const backup_keyspace*> result;
  for (const auto& ks : chain_.back().keyspaces)
    if (!opts_.keyspace_given || ks.settings.name() == opts_.request.keyspace)
      result.push_back(&ks);
  return result;
}

int restore_run::restore_keyspaces(description_restore& settings,
                                   wire::StatusReply& status) {
  restore_target target{opts_, kv_, !uses_description_};
  for (auto [ks, step] : steps_)
    if (auto code = step != keyspace_step::skip ? target.make_ready(*ks, status)
                                                : exits::done;
        code != exits::done) {
      is_complete_ = false;
      return code;
    }
  for (auto [ks, step] : steps_) {
    if (const auto* here = find_keyspace(status, name_of(*ks));
        here != nullptr && step != keyspace_step::skip)
      target.warn_of_settings(
        *ks, uses_description_ ? settings.preview(*here) : *here,
        can_lead(ks->settings.leaders(), status));
    if (step == keyspace_step::begin)
      write_note(*ks, "");
  }
  catch_interrupt();
  auto result = exits::done;
  std::string skipped;
  for (auto [ks, step] : steps_) {
    if (step == keyspace_step::skip) {
      skipped += (skipped.empty() ? "" : ", ") + name_of(*ks);
      continue;
    }
    auto code = fill(*ks, mode_for(*ks, step, status));
    if (code == exits::done && step != keyspace_step::add_missing_keys)
      write_note(*ks, finished_mark);
    result = std::max(result, code);
  }
  if (!skipped.empty())
    print_warning("restore", "these keyspaces have no unfinished restore, and "
                             "keep their present keys: "
                               + skipped);
  auto has_versions
    = std::any_of(steps_.begin(), steps_.end(), [](const auto& x) {
        return is_linearizable(x.first->settings);
      });
  if (has_versions && chain_.back().point.number != 0 && result == exits::done
      && !is_in_use_)
    print_warning(
      "restore",
      "the restored keys of linearizable keyspaces have new versions, "
      "so earlier versions and fencing tokens no longer apply");
  return result;
}

int restore_run::run() {
  if (opts_.choice.at.rfind(table_backups_folder, 0) == 0)
    return stop_restore("this is the backup of one table: name it with --table",
                        exits::usage);
  const auto& newest = chain_.back();
  auto wanted = selected_keyspaces();
  if (wanted.empty())
    return stop_restore("backup " + newest.id + " has no keyspace "
                          + opts_.request.keyspace,
                        exits::usage);
  if (!opts_.as.empty() && wanted.size() != 1)
    return stop_restore(
      "--as requires a single keyspace: select one with --keyspace",
      exits::usage);
  auto status = describe_with_id(opts_, kv_);
  // A rehearsal may restore into another cluster with the same name.
  cluster_ = status.cluster() + '-' + text(status.cluster_id());
  note_cluster_clock(status);
  auto rules = description_rules_of(opts_);
  rules.is_source = !opts_.with_description && status.cluster_id() != 0
                    && status.cluster_id() == newest.point.cluster_id;
  description_restore settings{opts_, kv_, rules};
  if (auto error = open_description(settings); !error.empty())
    return stop_restore(error, exits::usage);
  for (const auto* ks : wanted)
    if (auto code = choose_step(*ks, status); code != exits::done)
      return code;
  // Its clients may have emptied the other keyspaces on purpose.
  for (auto& [ks, step] : steps_)
    if (is_in_use_ && step == keyspace_step::begin)
      step = keyspace_step::skip;
  if (is_in_use_ || opts_.adds_missing_keys)
    settings.guard_data();
  // Nothing has been written so far.
  if (uses_description_) {
    settings.protect();
    settings.raise_limits();
  }
  auto result = restore_keyspaces(settings, status);
  // A quota could keep --continue from restoring the rest.
  if (!is_complete_) {
    if (uses_description_)
      print_warning("restore",
                    "quotas and ports are restored only after all data");
    return result;
  }
  auto code = uses_description_ ? settings.finish() : exits::done;
  for (const auto* ks : wanted)
    if (code == exits::done)
      note_of(*ks).remove();
  return std::max(result, code);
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
