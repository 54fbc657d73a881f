// covey keyspace: adds one, alters or deletes one, or lists them.

#include "covey/client/command/change_waiting.hpp"
#include "covey/client/command/commands.hpp"
#include "covey/client/command/split_waiting.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/keyspace_list.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/client/description/data_guard.hpp"
#include "covey/messages/keyspace_fields.hpp"

#include <cstdio>
#include <nlohmann/json.hpp>

namespace covey::client {

namespace {

int list_keyspaces(const options& opts, client& kv) {
  auto s = kv.describe(opts.request);
  if (auto code = static_cast<errc>(s.code()); code != errc::none)
    return report("keyspace", {code, s.text(), false, false});
  print(opts.json ? json_text({{"keyspaces", keyspaces_json(s)}}, 2) + '\n'
                  : keyspaces_text(s));
  return exits::done;
}

/// Emptying and removal always need the confirmation, which the parser checks.
failure guard_data(const options& opts, client& kv) {
  const auto& x = opts.change;
  return opts.deletes_data || x.empty() || x.has_split() || x.has_merge()
           ? failure{}
           : guard_keyspace_change(x, opts, kv);
}

} // namespace

int run_keyspace(const options& opts, client& kv) {
  if (!opts.source.empty())
    return run_convert(opts, kv);
  // Only a change names one.
  if (opts.change.name().empty())
    return list_keyspaces(opts, kv);
  auto send = [&](const wire::KeyspaceRequest& x) {
    return kv.change_keyspace(x, opts.request);
  };
  // A new keyspace gives up nothing, unless it takes over a port.
  auto may_give_up = (opts.change.alter() || !opts.change.serves().empty())
                     && !opts.change.cancel();
  if (auto error = may_give_up ? guard_data(opts, kv) : failure{};
      error.code != errc::none)
    return report("keyspace", error);
  auto r = may_give_up ? send_after_warnings("keyspace", opts.change, send)
                       : send(opts.change);
  if (auto code = static_cast<errc>(r.code()); code != errc::none)
    return report("keyspace", {code, r.text(), false, false});
  auto dry = opts.change.dry_run();
  // Of whatever is decided at once there is nothing to tell.
  auto moves = r.begins();
  if (opts.json) {
    nlohmann::ordered_json object;
    object["decided"] = !dry;
    object["epoch"]
      = {{"generation", r.epoch_generation()}, {"number", r.epoch_number()}};
    set_bytes(object, "change", r.plan());
    if (moves) {
      auto all = total_of(r.moves());
      object["slots"] = all.slots;
      object["about_bytes"] = all.bytes;
      object["moves"] = moves_json(r.moves());
    }
    print(json_text(object) + '\n');
  } else {
    auto epoch = std::to_string(r.epoch_generation()) + "."
                 + std::to_string(r.epoch_number());
    print((dry ? "would be epoch " + epoch : "epoch " + epoch + " is decided")
          + ": " + for_terminal(r.plan()) + '\n');
    if (moves)
      print(moves_text(r.moves()));
  }
  if ((r.split_slot() != 0 || opts.change.has_merge()) && !dry && !opts.no_wait)
    return wait_for_split_or_merge(opts, kv, r);
  if (dry || !moves || opts.no_wait)
    return exits::done;
  const auto& name = opts.change.name();
  return wait_for_change(
    opts, kv,
    {name, opts.change.replication(), {r.epoch_generation(), r.epoch_number()}},
    {"covey keyspace cancel " + name,
     "the change was cancelled; the replication of " + name + " is unchanged"});
}

} // namespace covey::client
