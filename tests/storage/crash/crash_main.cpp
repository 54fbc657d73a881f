// Crash test of the store: a writer is killed again and again, each time at
// another moment, and every row is checked. See `usage` for the modes.

#include "covey/storage/file_system.hpp"
#include "covey/tests/storage/crash/checker.hpp"
#include "covey/tests/storage/crash/model_disk.hpp"
#include "covey/tests/storage/crash/writer.hpp"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <optional>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>
#include <vector>

namespace covey::storage::crash {

namespace {

constexpr const char* usage
  = "usage: crash_test MODE ROUNDS DISK_MODEL_LIBRARY DISK_MODEL_SCRIPT\n"
    "  kill                 kill -9: nothing acknowledged may be lost\n"
    "  power_loss           and a power cut: the same\n"
    "  control              the disk ignores syncs: must lose something\n"
    "  periodic_kill        fsync switched off, kill -9: nothing lost\n"
    "  periodic_power_loss  fsync switched off: a prefix survives and opens\n"
    "  first_start          loss of power while the directory is made\n";

/// File system calls (or, without the disk model, milliseconds) in which a
/// writer opens its store.
constexpr uint64_t max_early = 180;

/// A writer that says nothing for so many milliseconds hangs.
constexpr uint64_t max_silent_polls = 60000;

struct mode {
  std::string name;
  bool power_loss = false;
  bool ignores_syncs = false;
  bool fsync = true;
  bool may_lose = false;
  /// Every round starts with no directory and ends while it is being made.
  bool first_start = false;
};

std::vector<mode> all_modes() {
  std::vector<mode> result(6);
  result[0].name = "kill";
  result[1].name = "power_loss";
  result[1].power_loss = true;
  result[2].name = "control";
  result[2].power_loss = true;
  result[2].ignores_syncs = true;
  result[2].may_lose = true;
  result[3].name = "periodic_kill";
  result[3].fsync = false;
  result[4].name = "periodic_power_loss";
  result[4].fsync = false;
  result[4].power_loss = true;
  result[4].may_lose = true;
  result[5].name = "first_start";
  result[5].power_loss = true;
  result[5].first_start = true;
  return result;
}

directory_options options_of(const mode& x, const std::string& directory) {
  auto result = common_options(directory);
  result.engine.fsync = x.fsync;
  return result;
}

struct totals {
  uint64_t acknowledged = 0;
  uint64_t lost = 0;
  uint64_t wrong = 0;
  uint64_t unsynced = 0;
};

struct driver {
  driver(mode x, model_programs programs)
    : kind(std::move(x)), disk(std::move(programs)) {}

  mode kind;
  model_disk disk;
  std::string directory = disk / "data";
  /// Per shard, the last commit that survived, and the last acknowledged one.
  uint64_t base[shards] = {};
  uint64_t acknowledged[shards] = {};
  totals sum;

  /// `early` is the number of the call at which it dies, 0 for none.
  pid_t start_writer(int out, uint64_t early) const {
    if (kind.power_loss && early > 0)
      disk.kill_at(early);
    if (kind.ignores_syncs)
      disk.ignore_syncs();
    auto child = ::fork();
    if (child != 0)
      return child;
    if (kind.power_loss)
      disk.preload();
    ::dup2(out, STDOUT_FILENO);
    ::execl("/proc/self/exe", "crash_test", "writer", kind.name.c_str(),
            directory.c_str(), nullptr);
    ::_exit(127);
  }

  /// Reads acknowledgements until it is time to kill. False if the writer ended
  /// or hung, which one that dies early may.
  bool follow_writer(int in, uint64_t early) {
    uint64_t polls_left
      = early > 0 && !kind.power_loss ? early : max_silent_polls;
    uint64_t wanted = disk.random() % 12000;
    uint64_t seen = 0;
    while (seen < wanted && polls_left > 0) {
      pollfd readable{in, POLLIN, 0};
      if (::poll(&readable, 1, 1) == 0) {
        --polls_left;
        continue;
      }
      acknowledgement x;
      if (::read(in, &x, sizeof(x)) != sizeof(x))
        return early > 0;
      seen += x.sequence - acknowledged[x.shard];
      acknowledged[x.shard] = x.sequence;
    }
    return polls_left > 0 || early > 0;
  }

  /// What was acknowledged between the decision to kill and the death counts.
  void drain(int in) {
    acknowledgement x;
    while (::read(in, &x, sizeof(x)) == sizeof(x))
      acknowledged[x.shard] = x.sequence;
  }

  bool run_round(int number) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0)
      return false;
    if (kind.first_start) {
      std::filesystem::remove_all(directory);
      std::fill(base, base + shards, 0);
    }
    std::copy(base, base + shards, acknowledged);
    // Some die while they open the store, most after some work.
    bool opening
      = kind.first_start || (!kind.ignores_syncs && disk.random() % 5 == 0);
    auto early = opening ? disk.random() % max_early + 1 : 0;
    auto child = start_writer(ends[1], early);
    ::close(ends[1]);
    bool sane = follow_writer(ends[0], early);
    ::kill(child, SIGKILL);
    drain(ends[0]);
    ::close(ends[0]);
    ::waitpid(child, nullptr, 0);
    if (!sane) {
      std::printf("round %d: the writer ended or hung\n", number);
      return false;
    }
    auto unsynced = kind.power_loss ? disk.cut_power() : 0;
    return judge(number, unsynced,
                 check_store(options_of(kind, directory), number % 2 == 0));
  }

  bool judge(int number, uint64_t unsynced, const findings& found) {
    uint64_t count = 0;
    uint64_t lost = 0;
    for (uint32_t shard = 0; shard < shards; ++shard) {
      count += acknowledged[shard] - base[shard];
      if (found.last[shard] < acknowledged[shard])
        lost += acknowledged[shard] - found.last[shard];
      base[shard] = found.last[shard];
    }
    std::printf("round %d: %llu acknowledged, %llu lost, %llu rows and %llu "
                "mirrors wrong, %llu sectors and names unsynced%s\n",
                number, static_cast<unsigned long long>(count),
                static_cast<unsigned long long>(lost),
                static_cast<unsigned long long>(found.wrong_rows),
                static_cast<unsigned long long>(found.wrong_mirrors),
                static_cast<unsigned long long>(unsynced),
                found.opened ? "" : ", NOT OPENED");
    sum.acknowledged += count;
    sum.lost += lost;
    sum.wrong += found.wrong_rows + found.wrong_mirrors + found.orphans;
    sum.unsynced += unsynced;
    return found.opened;
  }

  bool verdict() const {
    bool ok = sum.wrong == 0 && (sum.acknowledged > 0 || kind.first_start)
              && (kind.may_lose || sum.lost == 0)
              && (!kind.ignores_syncs || sum.lost > 0)
              && (!kind.power_loss || sum.unsynced > 0);
    std::printf("%s: %llu acknowledged, %llu lost: %s\n", kind.name.c_str(),
                static_cast<unsigned long long>(sum.acknowledged),
                static_cast<unsigned long long>(sum.lost),
                ok ? "ok" : "FAILED");
    return ok;
  }
};

std::optional<mode> find_mode(const char* name) {
  for (const auto& x : all_modes())
    if (x.name == name)
      return x;
  return std::nullopt;
}

int run_driver(const mode& kind, int rounds, model_programs programs) {
  driver x{kind, std::move(programs)};
  for (int number = 0; number < rounds; ++number) {
    if (!x.run_round(number))
      return 1;
    std::fflush(stdout);
  }
  return x.verdict() ? 0 : 1;
}

} // namespace

} // namespace covey::storage::crash

int main(int argc, char** argv) try {
  using namespace covey::storage::crash;
  auto kind = find_mode(argc > 2 ? argv[2] : "");
  if (argc == 4 && std::strcmp(argv[1], "writer") == 0 && kind)
    return run_writer(options_of(*kind, argv[3]), STDOUT_FILENO);
  kind = find_mode(argc > 1 ? argv[1] : "");
  if (argc != 5 || !kind) {
    std::fputs(usage, stderr);
    return 2;
  }
  return run_driver(*kind, std::atoi(argv[2]), {argv[3], argv[4]});
} catch (const std::exception& failure) {
  std::fprintf(stderr, "%s\n", failure.what());
  return 1;
}
