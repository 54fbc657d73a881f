// covey keyspace convert: copies a keyspace into a linearizable one.

#include "covey/client/backup/content_digest.hpp"
#include "covey/client/backup/manifest.hpp"
#include "covey/client/backup/record_scan.hpp"
#include "covey/client/command/commands.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/client/common/keyspace_list.hpp"
#include "covey/client/common/member_wait.hpp"
#include "covey/client/common/progress_line.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/tool_error.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/client/import/record_loader.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/messages/keyspace_fields.hpp"

#include <algorithm>
#include <cstdio>

namespace covey::client {

namespace {

bool has_several_values(const backup_row& row) {
  auto record = core::decode_record(row.record);
  return record
         && std::count_if(record->siblings.begin(), record->siblings.end(),
                          [](const core::sibling& x) {
                            return !x.tombstone
                                   && !has_expired(x.expires_at_ms);
                          })
              > 1;
}

/// The new keyspace has the source's settings, except for those that `given`
/// replaces or rules out.
wire::KeyspaceRequest creation_request(const wire::KeyspaceStatus& source,
                                       const wire::KeyspaceRequest& given) {
  wire::KeyspaceRequest result;
  result.set_name(given.name());
  result.set_policy("linearizable");
  result.set_replication(source.replication());
  *result.mutable_feed() = source.feed();
  result.set_splits(given.splits().empty() ? source.splits() : given.splits());
  if (result.splits() == "auto") {
    result.set_split_mb(source.split_mb());
    result.set_split_ops(source.split_ops());
  }
  result.set_transactions(given.transactions());
  if (given.transactions() == 0 && source.transactions()
      && result.splits() != "off")
    result.set_transactions(2);
  auto has_transactions = result.transactions() == 2;
  result.set_ordered(
    given.ordered()
    || (source.ordered() && has_transactions && given.partitions() <= 1));
  result.set_partitions(given.partitions() != 0 ? given.partitions()
                        : result.ordered()      ? 1
                                           : std::max(source.partitions(), 1U));
  for (const auto& option : core::keyspace_options())
    if (auto value = find_option(source, option);
        value && option.tag != 0 && !option.rules.needs_admin
        && option.applies_to(core::conflict_policy::linearizable))
      set_option(result, option, *value);
  result.set_has_ttl(true);
  result.set_default_ttl_s(source.default_ttl_s());
  auto may_split = result.ordered() || has_transactions
                   || (!result.splits().empty() && result.splits() != "off");
  result.set_hash_tags(
    source.hash_tags() || result.partitions() > 1 || may_split ? 2 : 1);
  return result;
}

/// The settings that `warn_of_conversion` compares.
wire::KeyspaceStatus planned_keyspace(const wire::KeyspaceRequest& creation) {
  wire::KeyspaceStatus result;
  result.set_name(creation.name());
  result.set_partitions(creation.partitions());
  result.set_splits(creation.splits());
  result.set_ordered(creation.ordered());
  result.set_transactions(creation.ordered() || creation.transactions() == 2);
  *result.mutable_feed() = creation.feed();
  return result;
}

void warn_of_conversion(const wire::KeyspaceStatus& source,
                        const wire::KeyspaceStatus& target) {
  if (source.ordered() && !target.ordered())
    print_warning("keyspace", source.name() + " is ordered, but "
                                + target.name()
                                + " will not be, so it cannot scan ranges");
  warn_of_slot_rules("keyspace", source, target);
  if (source.has_feed())
    print_warning("keyspace",
                  target.feed().content().empty()
                    ? target.name() + " has no change feed, unlike "
                        + source.name()
                    : "the records and cursors of the change feed of "
                        + source.name() + " are not copied");
}

/// Each step returns false after it has reported why the conversion stops.
class conversion {
public:
  conversion(const options& opts, client& kv)
    : opts_(opts), kv_(kv), target_name_(opts.change.name()) {}

  int run();

private:
  /// Returns false to end the scan.
  using row_consumer = std::function<bool(backup_row&)>;

  bool check_source();
  bool check_target();
  bool pause_writes();
  bool check_siblings();
  bool create_target();
  bool copy();
  bool compare();
  bool copy_quotas();
  void summarize() const;

  bool change(const wire::KeyspaceRequest& request);
  bool wait_for_members(const std::function<void(const member_wait&)>& wait);
  bool scan(const wire::KeyspaceStatus& keyspace, const row_consumer& consume);
  static void announce(const std::string& step);
  bool stop(const std::string& why, int code);
  std::string unlock_command() const {
    return "'covey keyspace alter " + opts_.source + " --read-only off'";
  }

  const options& opts_;
  client& kv_;
  std::string target_name_;
  wire::StatusReply status_;
  wire::KeyspaceStatus source_;
  /// Without a name until the keyspace exists.
  wire::KeyspaceStatus target_;
  wire::KeyspaceRequest creation_;
  uint64_t keys_ = 0;
  int exit_code_ = exits::done;
};

void conversion::announce(const std::string& step) {
  std::fprintf(stderr, "%s\n", step.c_str());
}

bool conversion::stop(const std::string& why, int code) {
  std::fprintf(stderr, "covey: convert: %s.\n", for_terminal(why).c_str());
  exit_code_ = code;
  return false;
}

bool conversion::change(const wire::KeyspaceRequest& request) {
  auto reply = kv_.change_keyspace(request, opts_.request);
  auto code = static_cast<errc>(reply.code());
  return code == errc::none || stop(reply.text(), exit_code(code));
}

bool conversion::wait_for_members(
  const std::function<void(const member_wait&)>& wait) {
  try {
    wait({status_, opts_, opts_.request.timeout});
    return true;
  } catch (const tool_error& error) {
    return stop(error.what(), error.exit_code());
  }
}

bool conversion::scan(const wire::KeyspaceStatus& keyspace,
                      const row_consumer& consume) {
  auto how = opts_.request;
  how.keyspace = keyspace.name();
  how.level = {core::consistency_level::all, 0};
  record_scan pages{kv_, {how, slot_rule_of(keyspace)}, was_interrupted};
  progress_line progress;
  auto goes_on = true;
  for (std::vector<backup_row> rows;
       goes_on && !was_interrupted() && pages.next(rows);) {
    goes_on = std::all_of(rows.begin(), rows.end(), consume);
    if (progress.is_due())
      progress.show("reading " + how.keyspace + ": "
                    + std::to_string(100 * pages.slot() / core::slot_count)
                    + '%');
  }
  progress.clear();
  if (was_interrupted())
    return stop("interrupted", exits::unavailable);
  return pages.error().ok()
         || stop("cannot read keyspace " + how.keyspace + ": "
                   + pages.error().text,
                 exit_code(pages.error().code));
}

bool conversion::check_source() {
  status_ = kv_.status(opts_.request);
  note_cluster_clock(status_);
  if (auto code = static_cast<errc>(status_.code()); code != errc::none) {
    exit_code_ = report("convert", {code, status_.text(), false, false});
    return false;
  }
  if (opts_.source == target_name_)
    return stop("the target must have another name than the source",
                exits::usage);
  const auto* found = find_keyspace(status_, opts_.source);
  if (found == nullptr)
    return stop("there is no keyspace " + opts_.source, exits::rejected);
  if (is_cache(*found))
    return stop("keyspace " + opts_.source
                  + " is a cache, whose keys cannot be copied; add a new "
                    "keyspace instead",
                exits::rejected);
  source_ = *found;
  return wait_for_members([](const member_wait& members) {
    members.until([](const wire::StatusReply&) {
      return true;
    });
  });
}

bool conversion::check_target() {
  auto partitions = opts_.change.partitions();
  const auto* found = find_keyspace(status_, target_name_);
  if (found == nullptr) {
    creation_ = creation_request(source_, opts_.change);
    // Invalid settings must show before writes are paused.
    auto reply = add_keyspace_copy("keyspace", creation_, [this](auto trial) {
      trial.set_dry_run(true);
      return kv_.change_keyspace(trial, opts_.request);
    });
    if (auto code = static_cast<errc>(reply.code()); code != errc::none)
      return stop(reply.text(), exit_code(code));
    warn_of_conversion(source_, planned_keyspace(creation_));
    return true;
  }
  if (!is_linearizable(*found) || found->read_only()
      || (partitions != 0 && partitions != found->partitions()))
    return stop("keyspace " + target_name_
                  + " exists, but is not linearizable, is read-only or has "
                    "another number of partitions; use another name",
                exits::rejected);
  if (auto transactions = opts_.change.transactions();
      (opts_.change.ordered() && !found->ordered())
      || (transactions != 0 && (transactions == 2) != found->transactions()))
    return stop("keyspace " + target_name_
                  + " exists, but does not match --ordered or --transactions; "
                    "use another name",
                exits::rejected);
  auto is_empty = true;
  if (!opts_.go_on && !scan(*found, [&](backup_row&) {
        return is_empty = false;
      }))
    return false;
  if (!is_empty)
    return stop("keyspace " + target_name_
                  + " is not empty; use another name, or --continue to resume "
                    "an interrupted conversion",
                exits::rejected);
  target_ = *found;
  warn_of_conversion(source_, target_);
  return true;
}

bool conversion::pause_writes() {
  announce("making " + opts_.source + " read-only on all members");
  if (!source_.read_only()) {
    wire::KeyspaceRequest request;
    request.set_name(opts_.source);
    request.set_alter(true);
    request.set_read_only(2);
    if (!change(request))
      return false;
  }
  return wait_for_members([this](const member_wait& members) {
    members.until_settled(source_);
  });
}

bool conversion::check_siblings() {
  if (source_.policy() != "siblings")
    return true;
  announce("looking for siblings");
  uint64_t count = 0;
  std::string names;
  if (!scan(source_, [&](backup_row& row) {
        if (has_several_values(row) && ++count <= max_named_keys)
          names += (count > 1 ? ", '" : "'") + row.key + "'";
        return true;
      }))
    return false;
  return count == 0
         || stop(
           std::to_string(count) + (count == 1 ? " key has" : " keys have")
             + " siblings: " + names
             + (count > max_named_keys ? " and others" : "")
             + ". Allow writes, and give each key one value with 'covey set'",
           exits::siblings);
}

bool conversion::create_target() {
  if (!target_.name().empty())
    return true;
  announce("creating " + target_name_);
  auto has_target = [this](const wire::StatusReply& x) {
    const auto* ks = find_keyspace(x, target_name_);
    if (ks != nullptr)
      target_ = *ks;
    return ks != nullptr;
  };
  return change(creation_) && wait_for_members([&](const member_wait& members) {
           members.until(has_target);
         });
}

bool conversion::copy() {
  announce("copying " + opts_.source + " to " + target_name_);
  auto how = opts_.request;
  how.keyspace = target_name_;
  record_loader loader{kv_, how, import_mode::insert, default_in_flight};
  auto is_read = scan(source_, [&](backup_row& row) {
    loader.add(std::move(row));
    return loader.counts().failed.empty();
  });
  loader.finish();
  auto counts = loader.counts();
  keys_ = counts.acknowledged;
  return is_read
         && (counts.failed.empty()
             || stop("some keys could not be copied",
                     exit_code(counts.failed.begin()->first)));
}

bool conversion::compare() {
  announce("comparing " + opts_.source + " with " + target_name_);
  // The source is read again, in case a slow write arrived during the copy.
  content_digest expected{wall_clock_ms()};
  auto actual = expected;
  auto add_to = [](content_digest& digest) {
    return [&digest](backup_row& row) {
      digest.add(row);
      return true;
    };
  };
  return scan(source_, add_to(expected)) && scan(target_, add_to(actual))
         && (expected.matches(actual, wall_clock_ms())
             || stop(target_name_ + " differs from " + opts_.source
                       + ", because one of them was written to after the copy "
                         "began. To start again, run 'covey keyspace empty "
                       + target_name_ + " --yes'",
                     exits::unavailable));
}

/// Last, because the copy may need more room than the source, or evict keys.
bool conversion::copy_quotas() {
  wire::KeyspaceRequest request;
  for (const auto& option : core::keyspace_options())
    if (auto text = find_option(source_, option).value_or(option.initial);
        option.rules.is_quota && text != option.initial
        && find_option(target_, option).value_or(option.initial)
             == option.initial)
      set_option(request, option, text);
  if (request.ByteSizeLong() == 0)
    return true;
  announce("copying the quotas");
  request.set_name(target_name_);
  request.set_alter(true);
  return change(request);
}

void conversion::summarize() const {
  if (opts_.json) {
    print(json_text({{"source", opts_.source},
                     {"target", target_name_},
                     {"partitions", target_.partitions()},
                     {"keys", keys_}})
          + '\n');
    return;
  }
  print(target_name_ + ": " + std::to_string(keys_) + " keys copied from "
        + opts_.source + " and verified\nNext, switch the clients to "
        + target_name_ + ", and a Redis database with 'covey keyspace alter "
        + target_name_
        + " --serves redis:N --delete-data'. Then run 'covey keyspace remove "
        + opts_.source + " --yes'.\nTo keep using " + opts_.source
        + " instead, run " + unlock_command() + ".\n");
}

int conversion::run() {
  catch_interrupt();
  if (!check_source() || !check_target())
    return exit_code_;
  if (pause_writes() && check_siblings() && create_target() && copy()
      && compare() && copy_quotas()) {
    summarize();
    return exits::done;
  }
  std::fprintf(stderr,
               "To resume, repeat the command with --continue. To allow writes "
               "to %s again, run %s.\n",
               opts_.source.c_str(), unlock_command().c_str());
  return exit_code_;
}

} // namespace

int run_convert(const options& opts, client& kv) {
  return conversion{opts, kv}.run();
}

} // namespace covey::client
