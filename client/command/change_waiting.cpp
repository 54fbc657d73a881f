#include "covey/client/command/change_waiting.hpp"

#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/polling.hpp"
#include "covey/client/common/progress_line.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/table.hpp"

#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <nlohmann/json.hpp>
#include <string_view>
#include <unistd.h>
#include <utility>

namespace covey::client {

namespace {

using nlohmann::ordered_json;
using steady = std::chrono::steady_clock;
using phase = change_progress::phase;

constexpr auto change_poll = std::chrono::milliseconds(250);
/// Questions that may fail one after the other: the change goes on meanwhile.
constexpr int max_change_failures = 60;
constexpr int max_rows = 20;

/// An estimate of nothing is none.
std::string about(uint64_t bytes) {
  return bytes == 0 ? "-" : show_bytes(bytes);
}

/// For the signal handler.
const char* how_to_cancel = "";

extern "C" void leave_it_alone(int) {
  constexpr std::string_view first
    = "\ncovey: the change continues in the background. Run 'covey members' to "
      "see its progress, or '";
  constexpr std::string_view last = "' to cancel it.\n";
  // Nothing is left to do if this fails.
  if (::write(STDERR_FILENO, first.data(), first.size()) < 0
      || ::write(STDERR_FILENO, how_to_cancel, std::strlen(how_to_cancel)) < 0
      || ::write(STDERR_FILENO, last.data(), last.size()) < 0)
    ::_exit(exits::unavailable);
  ::_exit(exits::unavailable);
}

} // namespace

move_total total_of(const move_list& moves) {
  move_total result;
  for (const auto& move : moves) {
    result.slots += move.slots();
    result.bytes += move.bytes();
  }
  return result;
}

std::string moves_text(const move_list& moves) {
  if (moves.empty())
    return "no slots need to move\n";
  table t{{"FROM", "TO", "SLOTS", "ABOUT"}, {2, 3}};
  for (int i = 0; i < moves.size() && i < max_rows; ++i) {
    const auto& move = moves[i];
    t.add({move.from().empty() ? "the others" : move.from(), move.to(),
           std::to_string(move.slots()), about(move.bytes())});
  }
  auto all = total_of(moves);
  t.add({"in all", "", std::to_string(all.slots), about(all.bytes)});
  auto result = t.str();
  if (moves.size() > max_rows)
    result
      += "(" + std::to_string(moves.size() - max_rows) + " more with --json)\n";
  return result;
}

ordered_json moves_json(const move_list& moves) {
  auto result = ordered_json::array();
  for (const auto& move : moves)
    result.push_back({{"from", move.from()},
                      {"to", move.to()},
                      {"slots", move.slots()},
                      {"partitions", move.partitions()},
                      {"about_bytes", move.bytes()}});
  return result;
}

int wait_for_change(const options& opts, client& kv, change_progress what,
                    const change_words& words) {
  how_to_cancel = words.cancel.c_str();
  std::signal(SIGINT, leave_it_alone);
  std::signal(SIGTERM, leave_it_alone);
  auto began = steady::now();
  progress_line line;
  auto has_shown = false;
  auto at = phase::unknown;
  int failures = 0;
  for (poll_schedule polls{change_poll};
       at != phase::finished && at != phase::given_up && polls.next();) {
    auto s = kv.status(opts.request);
    auto now_ms = static_cast<uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(steady::now()
                                                            - began)
        .count());
    auto code = static_cast<errc>(s.code());
    if (code != errc::none && ++failures == max_change_failures) {
      line.clear();
      return report(
        opts.command,
        {code, "the change continues, but no node is reporting its progress",
         false, false});
    }
    if (code == errc::none) {
      failures = 0;
      auto before = std::exchange(at, what.update(s, now_ms + 1));
      if (at != phase::finished && at != phase::given_up
          && (at != before || !has_shown || line.is_due())) {
        line.show(what.text());
        has_shown = true;
      }
    }
  }
  line.clear();
  auto done = at == phase::finished;
  auto took_s = static_cast<uint64_t>(
    std::chrono::duration_cast<std::chrono::seconds>(steady::now() - began)
      .count());
  if (opts.json)
    print(json_text({{"finished", done}, {"elapsed_s", took_s}}) + '\n');
  else if (done)
    print("done after " + show_seconds(took_s) + '\n');
  if (!done)
    std::fprintf(stderr, "covey: %s: %s.\n", opts.command.c_str(),
                 words.given_up.c_str());
  return done ? exits::done : exits::unavailable;
}

} // namespace covey::client
