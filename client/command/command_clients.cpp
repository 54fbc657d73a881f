// covey clients: who sends what to a node.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/table.hpp"
#include "covey/core/base/printable.hpp"

#include <nlohmann/json.hpp>

namespace covey::client {

namespace {

std::string label_cell(const std::string& label) {
  return label.empty() ? "-" : label;
}

std::string library_of(const wire::ClientStatus& x) {
  return x.library_version().empty() ? x.library()
                                     : x.library() + '/' + x.library_version();
}

} // namespace

int run_clients(const options& opts, client& kv) {
  auto s = kv.clients(opts.request);
  if (auto code = static_cast<errc>(s.code()); code != errc::none)
    return report("clients", {code, s.text(), false, false});
  auto array = nlohmann::ordered_json::array();
  table t{{"ADDRESS", "PROGRAM", "FOR", "PUTS", "GETS", "SCANS", "FAILED",
           "IN FLIGHT", "SENT", "GOT", "USER", "NAME", "LIBRARY"},
          {3, 4, 5, 6, 7, 8, 9}};
  for (const auto& c : s.clients()) {
    // Any client chooses this text, so it must not control the terminal.
    auto agent = core::printable_text(c.agent(), c.agent().size());
    array.push_back({{"address", c.address()},
                     {"agent", agent},
                     {"connected_s", c.connected_s()},
                     {"puts", c.puts()},
                     {"gets", c.gets()},
                     {"scans", c.scans()},
                     {"failed", c.failed()},
                     {"in_flight", c.in_flight()},
                     {"bytes_in", c.bytes_in()},
                     {"bytes_out", c.bytes_out()},
                     {"user", c.user()},
                     {"name", c.name()},
                     {"library", c.library()},
                     {"library_version", c.library_version()}});
    t.add({c.address(), agent, show_seconds(c.connected_s()),
           std::to_string(c.puts()), std::to_string(c.gets()),
           std::to_string(c.scans()), std::to_string(c.failed()),
           std::to_string(c.in_flight()), show_bytes(c.bytes_in()),
           show_bytes(c.bytes_out()), label_cell(c.user()),
           label_cell(c.name()), label_cell(library_of(c))});
  }
  print(opts.json
          ? json_text({{"node", s.node()}, {"clients", array}}, 2) + '\n'
          : t.str());
  return exits::done;
}

} // namespace covey::client
