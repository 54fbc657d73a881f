#include "covey/bench/options.hpp"

#include "covey/client/command/option_groups.hpp"

#include <CLI/CLI.hpp>
#include <cmath>
#include <iostream>

namespace covey::bench {

namespace {

constexpr const char* description
  = "covey-bench generates load on a covey cluster through the client library, "
    "and\n"
    "reports throughput, latency, errors and CPU time.";

constexpr const char* footer = R"(
Workloads (A to F follow YCSB) and their key distributions:
  A  50 % reads, 50 % updates            zipfian
  B  95 % reads, 5 % updates             zipfian
  C  reads                               zipfian
  D  95 % reads, 5 % inserts             latest
  E  95 % scans of 1 to 100 keys, 5 % inserts   zipfian
  F  50 % reads, 50 % read-modify-writes zipfian
  M  90 % reads, 10 % updates            uniform
  W  updates                             uniform

Updates are blind writes, so use an lww keyspace: in a siblings keyspace they
accumulate as siblings. A read-modify-write passes the context from its read.

By default the load is a closed loop that keeps --clients requests in flight.
With --rate it is an open loop: requests start on schedule even if earlier ones
are pending, and latency is measured from the scheduled start.

Exit codes:
  0  success
  2  usage error
  3  unavailable, timed out, overloaded, or ended early: see the report
  5  rejected: too large, unknown keyspace, bad value
If several kinds of error occur, the most frequent determines the exit code.

Examples:
  covey-bench --load --workload A --clients 64
  covey-bench --workload W --rate 2000 --duration-s 30 --pids 101,102,103
  covey-bench --load --duration-s 0            # load the keys and exit
bench/README.md explains how to read the report.)";

// What CLI11 fills, before it is checked.
struct raw_options {
  client::raw_cluster_options cluster;
  std::string workload = "A";
  std::string keys;
  std::string servers;
  uint32_t duration_s = 10;
  uint32_t warm_up_s = 1;
};

template <class T>
CLI::Option& add_number(CLI::App& app, const char* name, T& out, T least,
                        T most, const char* help, const char* text) {
  return *app.add_option(name, out, help)
            ->check(CLI::Range(least, most))
            ->option_text(text);
}

void add_cluster_options(CLI::App& app, options& out, raw_options& raw) {
  client::add_cluster_options(
    app, out, raw.cluster, "Seed nodes; connection i starts at node i",
    "Keyspace to use; the benchmark overwrites keys in it");
  add_number(app, "--retries", out.retries, 0u, 100u,
             "Maximum retries per request, when retrying is safe",
             "0..100 (default 2)");
}

void add_load_options(CLI::App& app, options& out, raw_options& raw) {
  app
    .add_option("--workload", raw.workload,
                "Operation mix; see the workloads below")
    ->option_text("A..F, M, W (default A)");
  app
    .add_option("--distribution", raw.keys,
                "Override the workload's key distribution")
    ->option_text("uniform, zipfian, latest");
  add_number(app, "--keys", out.keys, uint64_t{1}, uint64_t{1'000'000'000},
             "Number of keys (16 bytes each)",
             "1..1000000000 (default 100000)");
  add_number(app, "--value-size", out.values.size, size_t{0}, size_t{64} << 20,
             "Value size in bytes", "BYTES (default 100)");
  app.add_flag("--compressible", out.values.compressible,
               "Fill values with repeated letters instead of random bytes");
  app.add_flag("--load", out.fill, "Put every key once before the run");
  add_number(app, "--clients", out.clients, size_t{1}, size_t{16'000},
             "Closed loop: number of requests in flight",
             "1..16000 (default 64)");
  add_number(app, "--connections", out.connections, size_t{1}, size_t{64},
             "Number of client instances, each with its own connections",
             "1..64 (default 1)");
  add_number(app, "--rate", out.rate, 0.001, 10e6,
             "Open loop: requests per second", "0.001..10000000");
  add_number(app, "--max-in-flight", out.max_in_flight, size_t{1},
             size_t{16'000},
             "Open loop: maximum requests in flight; further requests wait",
             "1..16000 (default 4096)");
  add_number(app, "--duration-s", raw.duration_s, 0u, 1'000'000u,
             "Measurement duration; use 0 with --load to load keys only",
             "SECONDS (default 10)");
  add_number(app, "--warm-up-s", raw.warm_up_s, 0u, 1'000'000u,
             "Duration of the unmeasured warm-up", "SECONDS (default 1)");
  add_number(app, "--seed", out.seed, uint64_t{0}, UINT64_MAX,
             "Random seed for operations, keys and values", "N (default 1)");
}

void add_report_options(CLI::App& app, options& out, raw_options& raw) {
  app
    .add_option("--pids", raw.servers,
                "Process IDs of the nodes, for reporting their CPU time")
    ->option_text("PID,...");
  app.add_flag("--series", out.series, "Also report results for each second");
  app.add_flag("--json", out.json,
               "Print one JSON object, including the per-second results");
  app.set_help_flag("-h,--help", "Print this help and exit");
  app.set_version_flag("--version", core::version_line("covey-bench"),
                       "Print the version and exit");
  app.footer(footer);
}

/// Calls `take` for each part of `text` between commas.
template <class F>
void split(const std::string& text, F take) {
  for (size_t from = 0; from <= text.size();) {
    auto to = std::min(text.find(',', from), text.size());
    take(text.substr(from, to - from));
    from = to + 1;
  }
}

pid_t parse_pid(const std::string& text) {
  pid_t result = 0;
  if (!CLI::detail::lexical_cast(text, result) || result <= 0)
    throw CLI::ValidationError(
      "--pids",
      "'" + text + "' is not a process ID; expected a number such as 4711");
  return result;
}

workload parse_load(const raw_options& raw) {
  auto result = parse_workload(raw.workload);
  if (!result)
    throw CLI::ValidationError(
      "--workload",
      "'" + raw.workload + "' is not a workload; use A, B, C, D, E, F, M or W");
  if (raw.keys.empty())
    return *result;
  auto keys = parse_key_choice(raw.keys);
  if (!keys)
    throw CLI::ValidationError(
      "--distribution",
      "'" + raw.keys
        + "' is not a distribution; use uniform, zipfian or latest");
  result->keys = *keys;
  return *result;
}

// Options that make no sense together.
void check_together(const options& out, const CLI::App& app) {
  auto given = [&app](const char* name) {
    return app.count(name) > 0;
  };
  auto refuse = [](bool wrong, const char* name, const char* why) {
    if (wrong)
      throw CLI::ValidationError(name, why);
  };
  // It passes every comparison with the bounds.
  refuse(std::isnan(out.rate), "--rate", "'nan' is not a valid rate");
  refuse(given("--rate") && given("--clients"), "--clients",
         "cannot be combined with --rate; choose a closed loop (--clients) or "
         "an open loop (--rate)");
  refuse(given("--max-in-flight") && !given("--rate"), "--max-in-flight",
         "applies only to the open loop and requires --rate");
  refuse(out.duration.count() == 0 && !out.fill, "--duration-s",
         "a duration of 0 requires --load");
  refuse(out.connections > (out.rate > 0 ? out.max_in_flight : out.clients),
         "--connections", "must not exceed the number of requests in flight");
}

// Translates what CLI11 filled; throws CLI::ValidationError.
void check(options& out, const raw_options& raw, const CLI::App& app) {
  check_cluster_options(out, raw.cluster);
  if (!raw.servers.empty())
    split(raw.servers, [&](const std::string& part) {
      out.servers.push_back(parse_pid(part));
    });
  out.load = parse_load(raw);
  out.duration = std::chrono::seconds{raw.duration_s};
  out.warm_up = std::chrono::seconds{raw.warm_up_s};
  out.values.seed = out.seed;
  check_together(out, app);
}

} // namespace

std::variant<options, int> parse_options(int argc, const char* const* argv) {
  options result;
  raw_options raw;
  CLI::App app{description, "covey-bench"};
  app.get_formatter()->column_width(32);
  add_cluster_options(app, result, raw);
  add_load_options(app, result, raw);
  add_report_options(app, result, raw);
  client::read_decimals(app);
  try {
    app.parse(argc, const_cast<char**>(argv));
    check(result, raw, app);
  } catch (const CLI::Success& request) {
    app.exit(request, std::cout, std::cerr);
    return 0;
  } catch (const CLI::ParseError& wrong) {
    std::cerr << "covey-bench: usage: " << wrong.what()
              << ". Run 'covey-bench --help' for usage.\n";
    return 2;
  }
  return result;
}

} // namespace covey::bench
