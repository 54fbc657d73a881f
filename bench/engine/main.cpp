// covey_engine_settings: which layout of the store serves data that is far
// larger than memory.

#include "covey/bench/engine/interruption.hpp"
#include "covey/bench/engine/trial.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <unistd.h>

namespace {

using namespace covey::bench;

struct settings {
  trial_plan plan;
  std::vector<std::string> tables{"runs-8", "btree-8", "btree-32", "lsm-8"};
  std::vector<std::string> compressors{"none", "snappy"};
  uint32_t rounds = 3;
  uint64_t print_values = 0;
  std::string directory = std::filesystem::temp_directory_path().string();
};

void add_sizes(CLI::App& app, trial_plan& out) {
  app
    .add_option("--data-mb", out.data_mb,
                "Total size of keys and records in each store")
    ->check(CLI::Range(uint64_t{1}, uint64_t{1} << 20))
    ->capture_default_str();
  app
    .add_option("--cache-mb", out.cache_mb,
                "Engine cache size (a node uses 75% of storage.cache-mb)")
    ->check(CLI::Range(uint64_t{16}, uint64_t{1} << 20))
    ->capture_default_str();
  app
    .add_option("--page-cache-mb", out.page_cache_mb,
                "Limit on the OS page cache; 0 means no limit")
    ->capture_default_str();
  app
    .add_option("--min-free-mb", out.min_free_mb,
                "Stop if free disk space would fall below this size")
    ->check(CLI::Range(uint64_t{64}, uint64_t{1} << 20))
    ->capture_default_str();
  app
    .add_option("--value-size", out.value_size,
                "Value size in bytes, excluding record metadata")
    ->check(CLI::Range(size_t{0}, size_t{1} << 20))
    ->capture_default_str();
}

void add_options(CLI::App& app, settings& out) {
  app
    .add_option("--tables", out.tables,
                "Table layouts as runs-KB, btree-KB or lsm-KB, where KB is "
                "storage.leaf-page-kb")
    ->delimiter(',')
    ->capture_default_str();
  app
    .add_option("--compressions", out.compressors,
                "Compressors to test with each layout: none, snappy, zlib")
    ->delimiter(',')
    ->capture_default_str();
  add_sizes(app, out.plan);
  app
    .add_option("--rounds", out.rounds, "Number of interleaved runs per store")
    ->check(CLI::Range(1u, 1000u))
    ->capture_default_str();
  app
    .add_option("--warm-up-s", out.plan.warm_up_s,
                "Duration of the unmeasured reads before each run")
    ->check(CLI::Range(0u, 3600u))
    ->capture_default_str();
  app
    .add_option("--slice-s", out.plan.slice_s,
                "Duration of each of the three workloads in a run")
    ->check(CLI::Range(1u, 3600u))
    ->capture_default_str();
  app.add_option("--group", out.plan.group, "Number of overwrites per flush")
    ->check(CLI::Range(1u, 100'000u))
    ->capture_default_str();
  app.add_option("--seed", out.plan.seed, "Random seed for keys and values")
    ->capture_default_str();
  app.add_option(
    "--print-values", out.print_values,
    "Print this many sample values and exit, to check their compressibility");
  app
    .add_option("--directory", out.directory,
                "Parent directory for the temporary stores")
    ->check(CLI::ExistingDirectory)
    ->capture_default_str();
}

/// A new folder, removed with everything in it.
class folder {
public:
  explicit folder(const std::string& parent) : path_(parent + "/covey-XXXXXX") {
    if (::mkdtemp(path_.data()) == nullptr)
      throw std::runtime_error("cannot create " + path_);
  }
  ~folder() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  folder(const folder&) = delete;
  folder& operator=(const folder&) = delete;

  const std::string& path() const {
    return path_;
  }

private:
  std::string path_;
};

/// Overwrites need room for pages in two places, logs a little more.
void require_space(const settings& asked, size_t stores) {
  auto free = std::filesystem::space(asked.directory).available >> 20;
  auto needed = asked.plan.data_mb * stores * 3 / 2 + asked.plan.min_free_mb;
  if (free < needed)
    throw std::runtime_error(asked.directory + " has " + std::to_string(free)
                             + " MB free, but the benchmark needs "
                             + std::to_string(needed)
                             + " MB: choose a smaller --data-mb");
}

void print_head(const trial& any, const trial_plan& plan) {
  std::printf("%llu rows of %zu bytes in each store, %zu-byte values; engine "
              "cache %llu MB, page cache %llu MB\n"
              "%-16s %25s %25s %25s %8s %8s %8s\n",
              static_cast<unsigned long long>(any.rows()), any.row_bytes(),
              plan.value_size, static_cast<unsigned long long>(plan.cache_mb),
              static_cast<unsigned long long>(plan.page_cache_mb), "",
              "gets/s (p99 ms)", "overwrites/s (p99 ms)",
              "mixed ops/s (p99 ms)", "KB read", "written", "stored");
}

void print_row(const setting& what, const trial& x) {
  std::printf("%-16s", what.name().c_str());
  for (auto load : loads) {
    const auto& result = x.result(load);
    std::printf(" %15.0f (%7.2f)", result.median_rate(),
                ms(result.latency.quantile(0.99)));
  }
  std::printf(" %8.1f %8.1f %8.2f\n", x.read_for_each_get() / 1024,
              x.written_for_each_put(), x.stored_for_each_put());
}

void print_progress(const setting& what, const trial& x, uint32_t round) {
  std::fprintf(stderr, "%s, round %u:", what.name().c_str(), round);
  for (auto load : loads)
    std::fprintf(stderr, " %.0f", x.result(load).rates.back());
  std::fprintf(stderr, " gets/s, overwrites/s, mixed ops/s\n");
}

void compare(const settings& asked) {
  auto all = make_settings(asked.tables, asked.compressors);
  require_space(asked, all.size());
  folder where{asked.directory};
  std::vector<std::unique_ptr<trial>> trials;
  for (const auto& x : all) {
    trials.push_back(
      std::make_unique<trial>(x, asked.plan, where.path() + "/" + x.name()));
    auto start = std::chrono::steady_clock::now();
    trials.back()->fill();
    std::chrono::duration<double> took
      = std::chrono::steady_clock::now() - start;
    std::fprintf(
      stderr, "%s: filled in %.0f s, %.2f bytes stored per input byte\n",
      x.name().c_str(), took.count(), trials.back()->stored_for_each_put());
  }
  for (uint32_t round = 1; round <= asked.rounds; ++round)
    for (size_t i = 0; i < all.size(); ++i) {
      trials[i]->run();
      print_progress(all[i], *trials[i], round);
    }
  print_head(*trials.front(), asked.plan);
  for (size_t i = 0; i < all.size(); ++i)
    print_row(all[i], *trials[i]);
}

void print_values(const settings& asked) {
  row_source source{1, asked.plan.value_size, asked.plan.seed};
  for (uint64_t i = 0; i < asked.print_values; ++i)
    std::puts(source.value().c_str());
}

} // namespace

int main(int argc, char** argv) try {
  settings asked;
  CLI::App app{
    "Compare storage layouts on data much larger than memory. One thread runs "
    "three workloads on uniformly distributed keys: gets, overwrites (a get "
    "and a put, as on a node) and a 50/50 mix. Rates are medians across rounds "
    "and exclude time spent waiting for a CPU. 'KB read' is per get; 'written' "
    "and 'stored' are bytes per input byte.",
    "covey_engine_settings"};
  add_options(app, asked);
  try {
    app.parse(argc, argv);
    // Files that the engine maps could not be forgotten by the system.
    ::setenv("WIREDTIGER_CONFIG", "mmap=false", 1);
    catch_signals();
    if (asked.print_values > 0)
      print_values(asked);
    else
      compare(asked);
  } catch (const CLI::Success& request) {
    return app.exit(request);
  } catch (const CLI::ParseError& wrong) {
    std::fprintf(stderr,
                 "covey_engine_settings: usage: %s. See --help for usage.\n",
                 wrong.what());
    return 2;
  } catch (const std::invalid_argument& wrong) {
    std::fprintf(stderr, "covey_engine_settings: usage: %s\n", wrong.what());
    return 2;
  }
  return 0;
} catch (const std::exception& failure) {
  std::fprintf(stderr, "covey_engine_settings: %s\n", failure.what());
  return 1;
}
