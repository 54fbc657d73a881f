// covey moves: what each member has copied, and the rate at which it does.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/table.hpp"

#include <algorithm>
#include <cstdio>
#include <nlohmann/json.hpp>

namespace covey::client {

namespace {

using nlohmann::ordered_json;

std::string show_rate(uint32_t mb_per_s) {
  return mb_per_s == 0 ? "auto" : std::to_string(mb_per_s) + " MB/s";
}

int show_moves(const options& opts, const wire::StatusReply& s) {
  auto array = ordered_json::array();
  table t{{"MEMBER", "SLOTS TO COPY", "COPIED", "BYTES", "RATE"}, {1, 2, 3, 4}};
  for (const auto& m : s.members()) {
    array.push_back({{"name", m.name()},
                     {"slots_to_copy", m.slots_to_copy()},
                     {"slots_copied", m.slots_copied()},
                     {"bytes_copied", m.bytes_copied()},
                     {"set_mb_per_s", m.copy_mb_per_s()}});
    t.add({m.name(), std::to_string(m.slots_to_copy()),
           std::to_string(m.slots_copied()), show_bytes(m.bytes_copied()),
           show_rate(m.copy_mb_per_s())});
  }
  print(opts.json ? json_text({{"members", array}}, 2) + '\n' : t.str());
  return exits::done;
}

/// Where the members listen, or the nodes that were given.
std::vector<node_address> receivers(const options& opts,
                                    const wire::StatusReply& s) {
  if (opts.only_given)
    return opts.nodes;
  std::vector<node_address> result;
  for (const auto& m : s.members())
    if (auto address = parse_node_address(m.address()))
      result.push_back(*address);
  return result;
}

int set_rate(const options& opts, const std::vector<node_address>& nodes) {
  auto rate = *opts.move_mb_per_s;
  auto exit = exits::done;
  auto told = ordered_json::array();
  for (const auto& node : nodes) {
    settings config;
    config.nodes = {node};
    config.by_slot = false;
    config.tls = opts.tls;
    config.login = opts.login;
    config.agent = std::string{"covey "} + version;
    client only{std::move(config)};
    auto r = only.set_move_rate(rate, opts.request);
    if (auto code = static_cast<errc>(r.code()); code != errc::none)
      exit = std::max(
        exit, report("moves",
                     {code, to_string(node) + ": " + r.text(), false, false}));
    else
      told.push_back(r.node());
  }
  if (opts.json) {
    print(json_text({{"set_mb_per_s", rate}, {"members", told}}) + '\n');
    return exit;
  }
  for (const auto& name : told)
    print(name.get<std::string>() + ": " + show_rate(rate) + '\n');
  return exit;
}

} // namespace

int run_moves(const options& opts, client& kv) {
  wire::StatusReply s;
  if (!opts.move_mb_per_s || !opts.only_given) {
    s = kv.status(opts.request);
    if (auto code = static_cast<errc>(s.code()); code != errc::none)
      return report("moves", {code, s.text(), false, false});
  }
  return opts.move_mb_per_s ? set_rate(opts, receivers(opts, s))
                            : show_moves(opts, s);
}

} // namespace covey::client
