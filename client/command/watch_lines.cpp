#include "covey/client/command/watch_lines.hpp"

#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/table.hpp"
#include "covey/core/base/utc_text.hpp"

#include <nlohmann/json.hpp>

namespace covey::client {

namespace {

using event_kind = node_event::kind;
using nlohmann::ordered_json;

std::string subject(const watched_node& node) {
  auto where = to_string(node.where);
  return node.name.empty() ? where : node.name + " (" + where + ")";
}

uint64_t restarts_of(const watched_node& node) {
  uint64_t result = 0;
  for (const auto& child : node.children)
    result += child.restarts;
  return result;
}

std::string count(uint64_t n, const std::string& one, const std::string& many) {
  return std::to_string(n) + " " + (n == 1 ? one : many);
}

std::string state_text(const watched_node& node) {
  return "run " + std::to_string(node.run) + ", "
         + count(node.children.size(), "child", "children") + ", "
         + count(restarts_of(node), "restart", "restarts");
}

std::string news(const node_event& e) {
  switch (e.what) {
    case event_kind::up:
      return "is up: " + state_text(e.node);
    case event_kind::restarted:
      return "has restarted: " + state_text(e.node) + "; was run "
             + std::to_string(e.previous_run);
    case event_kind::silent:
      return "is silent: " + e.reason;
    case event_kind::answers:
      return "is responding again";
    case event_kind::down:
      return "is down: " + e.reason;
    case event_kind::child_restarted:
      return "restarted " + e.child.name
             + (e.followers == 0 ? std::string{}
                                 : " and " + std::to_string(e.followers)
                                     + " dependent actor(s)")
             + ": " + e.reason + "; " + count(e.child.restarts, "time", "times")
             + " in this run";
    case event_kind::child_crashed:
      return "is exiting: " + e.reason;
    case event_kind::scaling:
      return "autoscaler: " + e.reason;
  }
  return {};
}

ordered_json children_json(const watched_node& node) {
  auto result = ordered_json::array();
  for (const auto& child : node.children)
    result.push_back({{"name", child.name},
                      {"restarts", child.restarts},
                      {"essential", child.essential}});
  return result;
}

} // namespace

std::string show_time(std::chrono::system_clock::time_point at) {
  auto ms = at.time_since_epoch() / std::chrono::milliseconds{1};
  return core::utc_text_with_ms(static_cast<uint64_t>(ms)) + 'Z';
}

std::string event_text(const node_event& event) {
  return show_time(event.at) + " " + subject(event.node) + " " + news(event);
}

std::string event_json(const node_event& event) {
  ordered_json object{
    {"time", show_time(event.at)}, {"event", to_string(event.what)},
    {"node", event.node.name},     {"address", to_string(event.node.where)},
    {"run", event.node.run},       {"data_centre", event.node.data_centre}};
  switch (event.what) {
    case event_kind::restarted:
      object["previous_run"] = event.previous_run;
      [[fallthrough]];
    case event_kind::up:
      object["children"] = children_json(event.node);
      break;
    case event_kind::child_restarted:
    case event_kind::child_crashed:
      object["child"] = event.child.name;
      object["restarts"] = event.child.restarts;
      object["essential"] = event.child.essential;
      object["followers"] = event.followers;
      [[fallthrough]];
    case event_kind::silent:
    case event_kind::down:
    case event_kind::scaling:
      object["reason"] = event.reason;
      break;
    case event_kind::answers:
      break;
  }
  return json_text(object);
}

std::string event_text(const data_centre_event& event) {
  auto start = show_time(event.at) + " data centre " + event.name;
  return event.up
           ? start + " is back: " + subject(event.node) + " is up"
           : start + " is down: none of its "
               + count(event.members, "member", "members") + " can be reached";
}

std::string event_json(const data_centre_event& event) {
  return json_text({{"time", show_time(event.at)},
                    {"event", event.up ? "data_centre_up" : "data_centre_down"},
                    {"data_centre", event.name},
                    {"members", event.members},
                    {"node", event.node.name},
                    {"address", to_string(event.node.where)},
                    {"run", event.node.run}});
}

static bool is_full(const watched_node& x) {
  return x.disk_full && x.phase != node_phase::down;
}

std::string nodes_text(const std::vector<watched_node>& nodes) {
  table t{{"NODE", "ADDRESS", "STATE", "RUN", "CHILDREN", "RESTARTS", "REASON"},
          {3, 4, 5}};
  table crashed{{"NODE", "CHILD", "RESTARTS"}, {2}};
  auto any = false;
  for (const auto& node : nodes) {
    auto met = node.run != 0;
    t.add(
      {node.name.empty() ? "?" : node.name, to_string(node.where),
       to_string(node.phase) + std::string{is_full(node) ? ", disk full" : ""},
       met ? std::to_string(node.run) : "-",
       met ? std::to_string(node.children.size()) : "-",
       met ? std::to_string(restarts_of(node)) : "-", node.reason});
    for (const auto& child : node.children) {
      if (child.restarts == 0)
        continue;
      any = true;
      crashed.add({node.name, child.name, std::to_string(child.restarts)});
    }
  }
  return any ? t.str() + '\n' + crashed.str() : t.str();
}

std::string nodes_json(const std::vector<watched_node>& nodes) {
  auto array = ordered_json::array();
  for (const auto& node : nodes)
    array.push_back({{"node", node.name},
                     {"address", to_string(node.where)},
                     {"state", to_string(node.phase)},
                     {"disk_full", is_full(node)},
                     {"reason", node.reason},
                     {"run", node.run},
                     {"data_centre", node.data_centre},
                     {"children", children_json(node)}});
  return json_text({{"nodes", std::move(array)}}, 2) + '\n';
}

} // namespace covey::client
