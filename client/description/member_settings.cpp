#include "covey/client/description/member_settings.hpp"

#include "covey/client/common/ask_members.hpp"
#include "covey/client/common/warnings.hpp"

#include <algorithm>

namespace covey::client {

std::vector<wire::StatusReply> ask_for_settings(const wire::StatusReply& first,
                                                const common_arguments& opts) {
  std::vector<node_address> others;
  std::vector<std::string> names;
  for (const auto& m : first.members())
    if (auto where = parse_node_address(m.address());
        where && m.name() != first.node()) {
      others.push_back(*where);
      names.push_back(m.name());
    }
  wire::StatusRequest request;
  request.set_settings(true);
  auto result = ask_members(others, opts, opts.request.timeout, request);
  for (size_t i = 0; i < result.size(); ++i)
    result[i].set_node(names[i]);
  result.push_back(first);
  std::sort(result.begin(), result.end(), [](const auto& x, const auto& y) {
    return x.node() < y.node();
  });
  return result;
}

void warn_of_ignored_settings(const core::cluster_settings& values,
                              const common_arguments& opts, client& kv) {
  wire::StatusRequest request;
  request.set_settings(true);
  auto first = kv.status(opts.request, request);
  for (const auto& member : ask_for_settings(first, opts)) {
    if (member.code() != 0 && !member.node().empty())
      print_warning(opts.command,
                    member.node()
                      + " did not respond; it takes the new settings when it "
                        "is connected to the cluster");
    for (const auto& x : member.settings()) {
      auto wanted = values.find(x.name());
      if (wanted == values.end() || wanted->second.empty()
          || wanted->second == x.value())
        continue;
      auto is_own = x.source() == "file" || x.source() == "environment"
                    || x.source() == "flag";
      print_warning(opts.command,
                    member.node() + " keeps " + x.name() + " = " + x.value()
                      + (is_own ? ", which comes from its own " + x.source()
                                : "; its log says why"));
    }
  }
}

} // namespace covey::client
