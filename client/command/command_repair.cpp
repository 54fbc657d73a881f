// covey repair: makes replicas equal now, and tells how far it is.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/polling.hpp"
#include "covey/client/common/progress_line.hpp"
#include "covey/client/common/report.hpp"

#include <chrono>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <random>
#include <set>

namespace covey::client {

namespace {

constexpr auto repair_poll = std::chrono::milliseconds(100);
/// Questions that may fail one after the other: the repair goes on meanwhile.
constexpr int max_repair_failures = 20;

uint64_t draw_run() {
  std::random_device entropy;
  return uint64_t{entropy()} << 32 | entropy() | 1;
}

std::string repair_progress(const wire::RepairReply& r) {
  return std::to_string(r.compared()) + " of " + std::to_string(r.slots())
         + " slots compared, " + std::to_string(r.sent()) + " records sent, "
         + std::to_string(r.fetched()) + " fetched, "
         + std::to_string(r.bytes() / 1024) + " kB";
}

std::string last_line(const wire::RepairReply& r) {
  auto n = [](uint64_t x) {
    return std::to_string(x);
  };
  std::string skipped;
  for (const auto& name : r.skipped())
    skipped += (skipped.empty() ? "; not compared with " : ", ") + name;
  return "compared " + n(r.compared()) + " of " + n(r.slots()) + " slots, "
         + n(r.differing()) + " differed; " + n(r.sent()) + " records sent, "
         + n(r.fetched()) + " fetched, " + n(r.bytes()) + " bytes, "
         + n(r.elapsed_ms()) + " ms; " + n(r.left()) + " slots left" + skipped
         + '\n';
}

std::string json_line(const wire::RepairReply& r) {
  nlohmann::ordered_json object{
    {"slots", r.slots()},
    {"compared", r.compared()},
    {"differing", r.differing()},
    {"left", r.left()},
    {"sent", r.sent()},
    {"fetched", r.fetched()},
    {"bytes", r.bytes()},
    {"elapsed_ms", r.elapsed_ms()},
    {"skipped",
     std::vector<std::string>{r.skipped().begin(), r.skipped().end()}}};
  return json_text(object) + '\n';
}

void note_skipped_keyspaces(const wire::StatusReply& s) {
  for (const auto& k : s.keyspaces())
    if (k.partitions() != 0)
      std::fprintf(stderr,
                   "covey: repair: skipped keyspace %s, which is linearizable; "
                   "Raft keeps its replicas in sync.\n",
                   k.name().c_str());
}

int report_incomplete_repair(const wire::RepairReply& r) {
  std::string why;
  for (const auto& name :
       std::set<std::string>{r.skipped().begin(), r.skipped().end()})
    why += (why.empty() ? "could not compare with " : ", ") + name;
  if (r.left() != 0)
    why += (why.empty() ? "" : ", and ") + std::to_string(r.left())
           + " slots still differ";
  std::fprintf(stderr,
               "covey: repair: incomplete: %s. Check 'covey members' for "
               "members that are down or have a full disk, and repeat the "
               "command.\n",
               why.c_str());
  return exits::unavailable;
}

} // namespace

int run_repair(const options& opts, client& kv) {
  wire::RepairRequest request;
  request.set_run(draw_run());
  request.set_first_slot(opts.first_slot);
  request.set_last_slot(opts.last_slot);
  progress_line progress;
  wire::RepairReply r;
  auto begun = false;
  int failures = 0;
  for (poll_schedule polls{repair_poll}; polls.next();) {
    r = kv.repair(request, opts.request);
    auto code = static_cast<errc>(r.code());
    // The first answer says whether there is a repair at all.
    if (code != errc::none && (!begun || ++failures == max_repair_failures)) {
      progress.clear();
      return report("repair", {code, r.text(), false, false});
    }
    if (code == errc::none) {
      begun = true;
      failures = 0;
      if (progress.is_due())
        progress.show(repair_progress(r));
      if (r.done())
        break;
    }
  }
  progress.clear();
  note_skipped_keyspaces(kv.status(opts.request));
  print(opts.json ? json_line(r) : last_line(r));
  return r.left() == 0 && r.skipped().empty() ? exits::done
                                              : report_incomplete_repair(r);
}

} // namespace covey::client
