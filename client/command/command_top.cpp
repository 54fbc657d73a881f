// covey top: what takes the time in the whole cluster.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/polling.hpp"
#include "covey/client/common/table.hpp"
#include "covey/core/base/printable.hpp"
#include "covey/messages/status/cluster_top.hpp"

#include <algorithm>
#include <cctype>
#include <nlohmann/json.hpp>
#include <sys/ioctl.h>
#include <unistd.h>

namespace covey::client {

namespace {

/// A node reuses a survey for this long.
constexpr auto top_refresh_period = std::chrono::seconds{2};
constexpr size_t default_top_rows = 10;
/// Of a label on the screen, before it is escaped. JSON has all of it.
constexpr size_t max_top_cell_bytes = 80;

std::vector<core::top_group> chosen_groups(const top_options& x) {
  std::vector<core::top_group> result;
  for (size_t i = 0; i < core::top_group_names.size(); ++i)
    if (x.groups.empty()
        || std::count(x.groups.begin(), x.groups.end(),
                      core::top_group_names[i])
             > 0)
      result.push_back(static_cast<core::top_group>(i));
  return result;
}

std::string name_of_group(core::top_group x) {
  return std::string{core::top_group_names.at(static_cast<size_t>(x))};
}

core::top_order chosen_order(const top_options& x) {
  return x.order == "requests"  ? &core::top_figures::requests
         : x.order == "waiting" ? &core::top_figures::waiting_us
                                : &core::top_figures::execution_us;
}

std::string top_cell(const std::string& bytes) {
  if (bytes.empty())
    return "-";
  return core::escaped_text(bytes.substr(0, max_top_cell_bytes))
         + (bytes.size() > max_top_cell_bytes ? "..." : "");
}

/// The labels come last, because they are of any length.
std::string group_text(core::top_group group,
                       const std::vector<core::top_row>& rows) {
  auto fields = fields_of(group);
  std::reverse(fields.begin(), fields.end());
  std::vector<std::string> head{"REQUESTS", "ERRORS",  "EXECUTION",
                                "MEAN",     "WAITING", "MEAN"};
  for (const auto& field : fields) {
    auto& title = head.emplace_back(field.name);
    for (auto& c : title)
      c = static_cast<char>(std::toupper(c));
  }
  table out{std::move(head), {0, 1, 2, 3, 4, 5}};
  for (const auto& [label, x] : rows) {
    auto figures = named_figures(x);
    std::vector<std::string> cells{std::to_string(figures[0].second),
                                   std::to_string(figures[1].second)};
    for (auto us : {x.execution_us, x.waiting_us})
      for (auto shown : {us, us / std::max(x.requests, 1.0)})
        cells.push_back(show_microseconds(static_cast<uint64_t>(shown)));
    for (const auto& field : fields)
      cells.push_back(top_cell(label.*field.text));
    out.add(std::move(cells));
  }
  return out.str();
}

std::string top_heading(const wire::StatusReply& reply,
                        const top_options& view) {
  const auto& top = reply.top();
  auto result = "cluster " + top_cell(reply.cluster()) + ", last "
                + std::to_string(top.window_s()) + " s, by " + view.order
                + '\n';
  std::string silent;
  for (const auto& x : top.silent_members())
    silent += (silent.empty() ? "" : ", ") + top_cell(x);
  if (!silent.empty())
    result += "without the clients of " + silent
              + ": no response; see 'covey status'\n";
  if (top.redacted())
    result += "without the keys and scripts that you may not read\n";
  return result;
}

/// `screen_lines` is 0 unless the text must fit the screen.
std::string top_text(const wire::StatusReply& reply, const top_options& view,
                     size_t screen_lines) {
  auto all = read_top(reply.top());
  auto groups = chosen_groups(view);
  groups.erase(std::remove_if(groups.begin(), groups.end(),
                              [&all](core::top_group x) {
                                return all.rows(x).empty();
                              }),
               groups.end());
  auto result = top_heading(reply, view);
  if (groups.empty())
    return result + "no requests to show\n";
  size_t limit = view.limit != 0 ? view.limit : default_top_rows;
  // Each group also takes an empty line and its headings.
  if (auto used
      = static_cast<size_t>(std::count(result.begin(), result.end(), '\n')) + 1;
      view.limit == 0 && screen_lines > used)
    limit = std::max<size_t>((screen_lines - used) / groups.size(), 3) - 2;
  for (auto group : groups)
    result
      += '\n' + group_text(group, all.ranked(group, chosen_order(view), limit));
  return result;
}

std::string top_json_text(const wire::StatusReply& reply,
                          const top_options& view) {
  const auto& top = reply.top();
  std::vector<std::string> silent(top.silent_members().begin(),
                                  top.silent_members().end());
  nlohmann::ordered_json result{{"cluster", reply.cluster()},
                                {"window_s", top.window_s()},
                                {"silent_members", silent},
                                {"redacted", top.redacted()}};
  auto all = read_top(top);
  auto limit = view.limit != 0 ? view.limit : default_top_rows;
  for (auto group : chosen_groups(view)) {
    auto rows = nlohmann::ordered_json::array();
    for (const auto& x : all.ranked(group, chosen_order(view), limit)) {
      nlohmann::ordered_json row;
      for (const auto& field : fields_of(group))
        set_bytes(row, field.name, x.label.*field.text);
      for (auto [name, value] : named_figures(x.figures))
        row[name] = value;
      rows.push_back(std::move(row));
    }
    result[name_of_group(group)] = std::move(rows);
  }
  return json_text(result, 2) + '\n';
}

size_t terminal_lines() {
  winsize size{};
  return ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_row : 0;
}

} // namespace

int run_top(const options& opts, client& kv) {
  auto is_live = !opts.json && !opts.top.is_once && ::isatty(STDOUT_FILENO);
  auto is_first = true;
  wire::StatusRequest request;
  request.set_top(true);
  for (poll_schedule polls{top_refresh_period}; polls.next();
       is_first = false) {
    auto reply = kv.status(opts.request, request);
    failure error{static_cast<errc>(reply.code()), reply.text()};
    // A live view outlasts the restart of a node.
    if (error.code != errc::none
        && (is_first || error.code == errc::permission_denied))
      return report("top", error);
    if (!is_live) {
      print(opts.json ? top_json_text(reply, opts.top)
                      : top_text(reply, opts.top, 0));
      return exits::done;
    }
    const std::string clear_screen = "\x1b[H\x1b[2J";
    if (!print(clear_screen
               + (error.code == errc::none
                    ? top_text(reply, opts.top, terminal_lines())
                    : error_line("top", error) + '\n')))
      break;
  }
  return exits::done;
}

} // namespace covey::client
