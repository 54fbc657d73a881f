// covey restore: what a backup has, given to a cluster.

#include "covey/client/backup/chain_reader.hpp"
#include "covey/client/backup/restore_note.hpp"
#include "covey/client/command/commands.hpp"
#include "covey/client/command/interrupt.hpp"
#include "covey/client/command/keyspace_list.hpp"
#include "covey/client/command/report.hpp"
#include "covey/client/command/warnings.hpp"
#include "covey/client/description/saved_description.hpp"
#include "covey/client/import/record_loader.hpp"
#include "covey/core/cluster/ring/key_span.hpp"
#include "covey/messages/keyspace_fields.hpp"
#include "covey/scanner.hpp"

#include <algorithm>
#include <cstdio>
#include <thread>
#include <unistd.h>

namespace covey::client {

namespace {

/// For all members to learn that a keyspace is read-only, and for admitted
/// writes to finish.
constexpr auto read_only_settle_time = std::chrono::milliseconds{1500};

std::string text(uint64_t n) {
  return std::to_string(n);
}

/// Siblings and mergeable entries have a meaning only under their own policy. A
/// linearizable keyspace takes the value, and refuses keys that have several.
bool can_restore(const wire::KeyspaceStatus& saved,
                 const wire::KeyspaceStatus& target) {
  return saved.policy() == target.policy()
         || (is_linearizable(saved) && !is_cache(target))
         || is_linearizable(target)
         || (saved.policy() == "lww" && is_mergeable(target));
}

/// What follows from restoring under another policy that `can_restore` allows.
const char* effect_of_policy(const wire::KeyspaceStatus& saved,
                             const wire::KeyspaceStatus& target) {
  if (is_linearizable(saved))
    return "requests are no longer linearizable, and lists, sorted sets, "
           "streams and large collections are not restored";
  if (is_mergeable(target))
    return "concurrent writes are merged, and some Redis commands are refused";
  return saved.policy() == "siblings"
           ? "every request needs a majority of the replicas, and keys with "
             "siblings are not restored"
           : "every request needs a majority of the replicas";
}

wire::KeyspaceRequest request_to_create(const wire::KeyspaceStatus& s,
                                        bool with_quotas) {
  wire::KeyspaceRequest request;
  request.set_name(s.name());
  for (const auto& option : core::keyspace_options())
    if (auto value = find_option(s, option);
        value && (with_quotas || !option.rules.needs_admin))
      set_option(request, option, *value);
  return request;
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
  restore_run(const options& opts, client& kv) : opts_(opts), kv_(kv) {}

  int run();

private:
  using clock = std::chrono::steady_clock;

  std::string name_of(const backup_keyspace& ks) const {
    return opts_.as.empty() ? ks.settings.name() : opts_.as;
  }
  /// An exit code, if it is not to go on.
  int check_target(const backup_keyspace& ks, const wire::KeyspaceStatus& here);
  /// Creates the keyspace if that is needed.
  int make_ready(const backup_keyspace& ks, wire::StatusReply& status);
  int make(const backup_keyspace& ks);
  /// Returns an error, or nothing.
  std::string open_description(description_restore& settings,
                               const wire::StatusReply& status);
  wire::KeyspaceReply add(wire::KeyspaceRequest& request) {
    return add_keyspace_copy("restore", request, [this](const auto& x) {
      return kv_.change_keyspace(x, opts_.request);
    });
  }
  /// A keyspace of the same name may be just the default of a new cluster. Only
  /// --as makes a linearizable keyspace leaderless.
  bool must_recreate(const backup_keyspace& ks,
                     const wire::KeyspaceStatus& here) const {
    return opts_.as.empty() && is_linearizable(ks.settings)
           && !is_linearizable(here) && !is_cache(here);
  }
  /// Replaces the empty keyspace `here`, and updates `here`.
  int recreate(const backup_keyspace& ks, wire::KeyspaceStatus& here);
  void warn_of_settings(const backup_keyspace& ks,
                        const wire::KeyspaceStatus& here,
                        bool has_leaders) const;
  int replace(const wire::KeyspaceStatus& next);
  int set_read_only(const std::string& name, bool is_on);
  int check_empty(const std::string& name, const core::consistency& level,
                  const std::string& otherwise);
  /// Reads all replicas, because the keys of `here` would be deleted.
  int check_replaceable(const wire::KeyspaceStatus& here);
  restore_note note_of(const backup_keyspace& ks) const {
    return {opts_.directory, cluster_, name_of(ks)};
  }
  /// An exit code, if it is not clear what --continue goes on with.
  int check_begun(const backup_keyspace& ks);
  void note_begin(const backup_keyspace& ks);
  import_mode mode_for(const backup_keyspace& ks,
                       const wire::StatusReply& status) const;
  int fill(const backup_keyspace& ks, import_mode mode);
  void show_progress(const backup_keyspace& ks, record_loader& to);
  /// What is to be known of the keyspace in the end, and the exit code.
  int tell(const backup_keyspace& ks, const import_counts& counts) const;
  static int stop(const std::string& why, int code);

  const options& opts_;
  client& kv_;
  std::string cluster_;
  bool uses_description_ = false;
  std::vector<backup_manifest> chain_;
  /// What is wrong with a backup on which those of `chain_` are based.
  std::string broken_chain_;
  clock::time_point next_second_ = clock::now();
  // Of the keyspace that is being restored.
  uint64_t expired_ = 0;
  uint64_t damaged_blocks_ = 0;
  std::vector<std::string> damage_;
};

int restore_run::stop(const std::string& why, int code) {
  std::fprintf(stderr, "covey: restore: %s.\n", why.c_str());
  return code;
}

int restore_run::make(const backup_keyspace& ks) {
  const auto& s = ks.settings;
  auto request = request_to_create(s, false);
  request.set_name(name_of(ks));
  if (!opts_.replication.empty())
    request.set_replication(opts_.replication);
  auto reply = add(request);
  if (auto code = static_cast<errc>(reply.code()); code != errc::none)
    return report("restore",
                  {code,
                   "keyspace " + request.name()
                     + " cannot be added: " + reply.text()
                     + " (use --replication to override its replication)",
                   false, false});
  if (!uses_description_)
    warn_of_lost_quota("restore", s, request.name());
  return exits::done;
}

int restore_run::check_empty(const std::string& name,
                             const core::consistency& level,
                             const std::string& otherwise) {
  scan_options what;
  what.request = opts_.request;
  what.request.keyspace = name;
  what.request.level = level;
  what.collections = large_collections::truncated;
  scanner pages{kv_, what};
  for (scan_page page; pages.next(page);) {
    if (!page.ok())
      return report("restore", {page.code,
                                "cannot check that keyspace " + name
                                  + " is empty: " + page.text,
                                false, false});
    if (!page.entries.empty())
      return stop(("keyspace " + name).append(otherwise), exits::rejected);
  }
  return exits::done;
}

int restore_run::check_replaceable(const wire::KeyspaceStatus& here) {
  return check_empty(
    here.name(), {core::consistency_level::all, 0},
    " has policy " + here.policy()
      + " in the cluster but linearizable in the backup, and is not empty: use "
        "--as NAME to restore into a new keyspace, or --as "
      + here.name() + " to keep the policy " + here.policy());
}

int restore_run::set_read_only(const std::string& name, bool is_on) {
  wire::KeyspaceRequest request;
  request.set_name(name);
  request.set_alter(true);
  request.set_read_only(is_on ? 2 : 1);
  auto reply = kv_.change_keyspace(request, opts_.request);
  if (auto code = static_cast<errc>(reply.code()); code != errc::none)
    return report("restore",
                  {code,
                   reply.text() + " (if keyspace " + name
                     + " is left read-only, run 'covey keyspace alter " + name
                     + " --read-only off')",
                   false, false});
  return exits::done;
}

int restore_run::replace(const wire::KeyspaceStatus& next) {
  auto request = request_to_create(next, true);
  request.set_replace(true);
  auto reply = add(request);
  if (auto code = static_cast<errc>(reply.code()); code != errc::none)
    return report("restore",
                  {code,
                   "keyspace " + next.name()
                     + " cannot be created again: " + reply.text()
                     + " (use --as NAME to restore into a new keyspace)",
                   false, false});
  return exits::done;
}

int restore_run::recreate(const backup_keyspace& ks,
                          wire::KeyspaceStatus& here) {
  print_warning(
    "restore",
    "keyspace " + here.name() + " is empty and has the policy " + here.policy()
      + "; it refuses writes until it is created again with the policy "
        "linearizable and the backup's settings, except replication, hash "
        "tags and quotas");
  // The records of deleted keys are stored by these two settings.
  auto next = ks.settings;
  next.set_replication(here.replication());
  next.set_hash_tags(here.hash_tags());
  *next.mutable_quota() = here.quota();
  next.set_serves(here.serves());
  next.clear_table_max_mb();
  next.clear_table_max_rate();
  // A key that has arrived since the first check must not be deleted.
  auto code = set_read_only(here.name(), true);
  if (code != exits::done)
    return code;
  std::this_thread::sleep_for(read_only_settle_time);
  code = check_replaceable(here);
  if (code == exits::done)
    code = replace(next);
  if (code == exits::done)
    here = std::move(next);
  else
    set_read_only(here.name(), false);
  return code;
}

int restore_run::make_ready(const backup_keyspace& ks,
                            wire::StatusReply& status) {
  for (auto& here : *status.mutable_keyspaces())
    if (here.name() == name_of(ks))
      return must_recreate(ks, here) ? recreate(ks, here) : exits::done;
  return make(ks);
}

int restore_run::check_target(const backup_keyspace& ks,
                              const wire::KeyspaceStatus& here) {
  const auto& name = here.name();
  const auto& saved = ks.settings;
  auto mismatch = " has policy " + here.policy() + " in the cluster but "
                  + saved.policy() + " in the backup";
  std::string advice = ": use --as NAME to restore into a new keyspace";
  if (!can_restore(saved, here))
    return stop("keyspace " + name + mismatch + advice, exits::rejected);
  if (here.read_only())
    return stop("keyspace " + name + " is read-only: run 'covey keyspace alter "
                  + name + " --read-only off', or use --as NAME",
                exits::rejected);
  if (!must_recreate(ks, here))
    return opts_.go_on
             ? exits::done
             : check_empty(name, opts_.request.level,
                           " is not empty. Use --as NAME to restore into "
                           "a new keyspace, or --continue to resume an "
                           "interrupted restore");
  if (!here.hash_tags() && (saved.partitions() > 1 || !saved.splits().empty()))
    return stop("keyspace " + name + mismatch
                  + ", and lacks the hash tags that the backup's partitions "
                    "need"
                  + advice
                  + ", or create the cluster with the policy linearizable and "
                    "hash tags for "
                  + name,
                exits::rejected);
  return check_replaceable(here);
}

/// An existing keyspace keeps its settings: its operator may have chosen them.
void restore_run::warn_of_settings(const backup_keyspace& ks,
                                   const wire::KeyspaceStatus& here,
                                   bool has_leaders) const {
  const auto& saved = ks.settings;
  if (here.policy() != saved.policy())
    print_warning("restore", "keyspace " + here.name() + " has the policy "
                               + here.policy() + " instead of " + saved.policy()
                               + ", so " + effect_of_policy(saved, here));
  warn_of_slot_rules("restore", saved, here);
  std::string differences;
  std::string flags;
  auto compare = [&](const std::string& name, const std::string& now,
                     const std::string& then) {
    if (now == then)
      return;
    auto shown = [](const std::string& x) {
      return x.empty() ? "\"\"" : x;
    };
    differences += (flags.empty() ? "" : ", ") + name + " " + shown(now)
                   + " (backup: " + shown(then) + ")";
    flags += " --" + name + " " + shown(then);
  };
  compare("ttl-s", text(here.default_ttl_s()), text(saved.default_ttl_s()));
  for (const auto& option : core::keyspace_options())
    if (auto then = find_option(saved, option);
        then
        && (option.rules.is_quota
            || (option.tag != 0 && find_option(here, option)
                && here.policy() == saved.policy()))
        && option.rules.why_fixed.empty() && option.key != "serves"
        && (has_leaders || option.key != std::string_view{"leaders"}))
      compare(option.key, find_option(here, option).value_or(option.initial),
              *then);
  if (!is_linearizable(here) && !is_linearizable(saved)) {
    compare("read", here.default_read(), saved.default_read());
    compare("write", here.default_write(), saved.default_write());
    compare("write-quorum", here.write_quorum(), saved.write_quorum());
  }
  if (is_linearizable(here) && saved.has_feed() && !here.has_feed())
    compare("feed", "off", saved.feed().content());
  if (is_linearizable(here) && here.hash_tags() && saved.transactions()
      && !here.transactions())
    compare("transactions", "off", "on");
  const auto* name = here.name().c_str();
  if (!flags.empty())
    std::fprintf(stderr,
                 "covey: restore: keyspace %s keeps its settings: %s. To apply "
                 "the backup's settings, run 'covey keyspace alter %s%s'.\n",
                 name, differences.c_str(), name, flags.c_str());
  if (opts_.replication.empty() && here.replication() != saved.replication())
    std::fprintf(stderr,
                 "covey: restore: keyspace %s keeps replication %s (backup: "
                 "%s). Use 'covey keyspace alter' to change it.\n",
                 name, here.replication().c_str(), saved.replication().c_str());
  if (here.ordered() != saved.ordered())
    std::fprintf(stderr,
                 "covey: restore: keyspace %s is %s, unlike the backup. This "
                 "cannot be altered; --as NAME restores into a new keyspace "
                 "with the backup's settings.\n",
                 name, here.ordered() ? "ordered" : "not ordered");
  if (here.hash_tags() != saved.hash_tags())
    std::fprintf(stderr,
                 "covey: restore: keyspace %s has hash-tags %s, unlike the "
                 "backup. This cannot be altered; --as NAME restores into a "
                 "new keyspace with the backup's settings.\n",
                 name, here.hash_tags() ? "on" : "off");
}

void restore_run::show_progress(const backup_keyspace& ks, record_loader& to) {
  if (::isatty(STDERR_FILENO) != 1 || clock::now() < next_second_)
    return;
  next_second_ = clock::now() + std::chrono::seconds{1};
  auto done = to.counts().acknowledged + to.expired();
  std::fprintf(stderr, "\r\033[K%s: %llu of %llu keys", name_of(ks).c_str(),
               static_cast<unsigned long long>(done),
               static_cast<unsigned long long>(ks.keys));
  std::fflush(stderr);
}

int restore_run::check_begun(const backup_keyspace& ks) {
  const auto& newest = chain_.back().id;
  auto begun = note_of(ks).backup();
  // A newer one may be of what the first half had brought back.
  if (!opts_.go_on || !opts_.at.empty() || begun.empty() || begun == newest)
    return exits::done;
  return stop("keyspace " + name_of(ks) + " was being restored from backup "
                + begun + ", but " + newest + " is newer: use --at " + begun
                + " to resume the original restore, or --at " + newest
                + " to switch to the newer backup",
              exits::usage);
}

void restore_run::note_begin(const backup_keyspace& ks) {
  std::string why;
  if (!opts_.go_on && !note_of(ks).write(chain_.back().id, why))
    std::fprintf(stderr,
                 "covey: restore: %s. If the restore is interrupted, "
                 "--continue will skip keys that were deleted.\n",
                 why.c_str());
}

import_mode restore_run::mode_for(const backup_keyspace& ks,
                                  const wire::StatusReply& status) const {
  const auto* here = find_keyspace(status, name_of(ks));
  if (is_linearizable(here != nullptr ? *here : ks.settings))
    return import_mode::insert;
  if (!opts_.go_on)
    return import_mode::restore;
  return note_of(ks).backup() == chain_.back().id ? import_mode::revive
                                                  : import_mode::complete;
}

int restore_run::fill(const backup_keyspace& ks, import_mode mode) {
  auto how = opts_.request;
  how.keyspace = name_of(ks);
  record_loader to{kv_, how, mode, opts_.in_flight};
  auto awaits_catalog = ks.settings.ordered();
  damaged_blocks_ = 0;
  damage_.clear();
  if (!broken_chain_.empty())
    damage_.push_back(broken_chain_);
  for (uint32_t part = 0; part < parts_of_keyspace; ++part) {
    chain_reader rows{opts_.directory, chain_, ks.settings.name(), part,
                      opts_.skips_damage};
    for (backup_row row; !was_interrupted() && rows.next(row);) {
      if (awaits_catalog
          && core::group_of_key(row.key) == core::catalog_group) {
        awaits_catalog = false;
        to.finish();
        // `tell` reports the failures, and how to continue.
        if (to.counts().failures() > 0)
          break;
      }
      to.add(std::move(row));
      show_progress(ks, to);
    }
    for (auto& x : rows.damage())
      damage_.push_back(std::move(x));
    damaged_blocks_ += rows.damaged_blocks();
    if (was_interrupted() || !rows.why().empty())
      break;
  }
  if (::isatty(STDERR_FILENO) == 1)
    std::fputs("\r\033[K", stderr);
  to.finish();
  expired_ = to.expired();
  auto code = tell(ks, to.counts());
  if (code == exits::done)
    note_of(ks).remove();
  return code;
}

int restore_run::tell(const backup_keyspace& ks,
                      const import_counts& counts) const {
  if (opts_.json) {
    print(json_text({{"keyspace", name_of(ks)},
                     {"keys", ks.keys},
                     {"restored", counts.acknowledged},
                     {"expired", expired_},
                     {"deleted", counts.deleted},
                     {"failed", counts.failures() + counts.hidden},
                     {"damaged_files", damage_.size()},
                     {"damaged_blocks", damaged_blocks_}})
          + '\n');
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
    print(line + '\n');
  }
  if (!damage_.empty() && !opts_.skips_damage)
    return stop(damage_.front()
                  + ". Use --skip-damaged to restore the undamaged data",
                exits::unavailable);
  for (const auto& x : damage_)
    stop(x, exits::unavailable);
  if (was_interrupted())
    return stop("interrupted. Use --continue to resume", exits::unavailable);
  if (!damage_.empty())
    return stop("keys in the damaged parts are missing or have their values "
                "from an older backup",
                exits::unavailable);
  if (counts.failed.count(errc::permission_denied) != 0)
    return report("restore",
                  {errc::permission_denied,
                   "this user may not restore into keyspace " + name_of(ks)});
  if (counts.failures() > 0
      || counts.acknowledged + counts.deleted + expired_ != ks.keys)
    return stop("some keys were not restored. Retry with --continue",
                exits::unavailable);
  return exits::done;
}

std::string restore_run::open_description(description_restore& settings,
                                          const wire::StatusReply& status) {
  if (opts_.is_data_only || opts_.keyspace_given || !opts_.as.empty())
    return {};
  const auto& saved = chain_.back().description;
  // Filling gaps in a cluster must not undo what its operator has changed.
  const auto& all = chain_.back().keyspaces;
  if (opts_.go_on && !opts_.with_description && opts_.secrets_key.empty()
      && std::none_of(all.begin(), all.end(), [this](const auto& ks) {
           return note_of(ks).backup() == chain_.back().id;
         })) {
    if (!saved.text.empty())
      print_warning("restore", "quotas, ports and users stay as they are; "
                               "--with-description restores them too");
    return {};
  }
  auto is_supported
    = !status.keyspaces().empty() && status.keyspaces(0).has_serves();
  uses_description_ = is_supported && !saved.text.empty();
  if (!uses_description_ && chain_.back().only.empty())
    print_warning("restore",
                  std::string{is_supported ? "the backup" : "the node"}
                    + " is of a release before 0.5.0, so users, access control "
                      "and quotas are not restored");
  return settings.open(saved);
}

int restore_run::run() {
  chain_ = backup_chain(opts_.directory, opts_.at, broken_chain_,
                        opts_.skips_damage);
  if (chain_.empty())
    return stop(broken_chain_, exits::usage);
  const auto& newest = chain_.back();
  std::vector<const backup_keyspace*> wanted;
  for (const auto& ks : newest.keyspaces)
    if (!opts_.keyspace_given || ks.settings.name() == opts_.request.keyspace)
      wanted.push_back(&ks);
  if (wanted.empty())
    return stop("backup " + newest.id + " has no keyspace "
                  + opts_.request.keyspace,
                exits::usage);
  if (!opts_.as.empty() && wanted.size() != 1)
    return stop("--as requires a single keyspace: select one with --keyspace",
                exits::usage);
  auto status = kv_.describe(opts_.request);
  if (auto code = static_cast<errc>(status.code()); code != errc::none)
    return report("restore", {code, status.text(), false, false});
  cluster_ = status.cluster();
  note_cluster_clock(status);
  // Before anything is written.
  description_restore settings{opts_, kv_};
  if (auto error = open_description(settings, status); !error.empty())
    return stop(error, exits::usage);
  for (const auto* ks : wanted)
    if (auto code = check_begun(*ks); code != exits::done)
      return code;
  for (const auto* ks : wanted)
    if (const auto* here = find_keyspace(status, name_of(*ks)))
      if (auto code = check_target(*ks, *here); code != exits::done)
        return code;
  for (const auto* ks : wanted)
    if (auto code = make_ready(*ks, status); code != exits::done)
      return code;
  for (const auto* ks : wanted) {
    if (const auto* here = find_keyspace(status, name_of(*ks)))
      warn_of_settings(*ks, uses_description_ ? settings.preview(*here) : *here,
                       can_lead(ks->settings.leaders(), status));
    note_begin(*ks);
  }
  catch_interrupt();
  auto result = exits::done;
  for (const auto* ks : wanted)
    result = std::max(result, fill(*ks, mode_for(*ks, status)));
  if (!uses_description_)
    return result;
  // A quota could keep --continue from restoring the rest.
  if (result == exits::done || (opts_.skips_damage && !was_interrupted()))
    return std::max(result, settings.finish());
  print_warning("restore",
                "quotas, ports and users are restored only after all data");
  return result;
}

} // namespace

int run_restore(const options& opts, client& kv) {
  return restore_run{opts, kv}.run();
}

} // namespace covey::client
