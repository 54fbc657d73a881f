#include "covey/runtime/startup/store_shards.hpp"

#include "covey/runtime/node_clocks.hpp"
#include "covey/runtime/startup/store_check.hpp"
#include "covey/storage/migration/store_swap.hpp"
#include "covey/storage/wiredtiger/files.hpp"

#include <spdlog/spdlog.h>

#include <csignal>
#include <random>

namespace covey::runtime {

namespace {

constexpr uint64_t rewrite_report_interval_ms = 5'000;

/// The main thread blocks these signals until the node has started.
bool is_stop_requested() {
  sigset_t pending;
  return ::sigpending(&pending) == 0
         && (::sigismember(&pending, SIGTERM) == 1
             || ::sigismember(&pending, SIGINT) == 1);
}

storage::failure
rewrite_store(const node_config& config, uint32_t stored,
              const std::shared_ptr<storage::failure_log>& failures) {
  storage::directory_options options;
  options.engine = engine_options_of(config);
  options.engine.failures = failures;
  options.member = config.epoch.members[config.self].id;
  options.now_s = wall_us() / 1'000'000;
  options.random = std::random_device{}();
  spdlog::info(
    "node: rewriting the store {}; it takes {} MB on disk",
    stored == options.engine.shards
      ? "in the current format"
      : fmt::format("from {} to {} shards", stored, options.engine.shards),
    storage::table_file_bytes(options.engine.directory) >> 20);
  auto began_ms = steady_ms();
  auto reported_ms = began_ms;
  uint64_t copied = 0;
  auto error = storage::data_directory::rewrite(
    options, [&](uint64_t rows, uint64_t bytes) {
      copied = rows;
      if (steady_ms() >= reported_ms + rewrite_report_interval_ms) {
        reported_ms = steady_ms();
        spdlog::info("node: rewriting the store: {} rows and {} MB copied",
                     rows, bytes >> 20);
      }
      return !is_stop_requested();
    });
  if (error.empty())
    spdlog::info("node: rewrote the store with {} shards: {} rows in {} ms",
                 options.engine.shards, copied, steady_ms() - began_ms);
  return error;
}

} // namespace

bool settle_shards(node_config& config,
                   const std::shared_ptr<storage::failure_log>& failures,
                   storage::failure& error) {
  const auto& directory = config.node.data_directory;
  error = storage::recover_from_rewrite(directory);
  if (!error.empty())
    return false;
  auto stored = storage::stored_shards(directory);
  auto workers = config.runtime.workers;
  auto& shards = config.storage.shards;
  if (shards == 0)
    shards = stored.value_or(workers);
  if (stored && *stored != shards)
    error = rewrite_store(config, *stored, failures);
  if (error.empty() && shards < workers)
    spdlog::info("node: only {} of {} workers do storage work, because the "
                 "store has fewer shards than the node has workers; to use "
                 "them all, set storage.shards to {} and restart the node, "
                 "which rewrites the store",
                 shards, workers, workers);
  return error.empty();
}

std::unique_ptr<storage::data_directory>
open_store(const node_config& config, const storage::directory_options& options,
           storage::failure& error) {
  auto result = storage::data_directory::open(options, error);
  if (error.kind != storage::failure_kind::old_layout)
    return result;
  error = rewrite_store(config, config.storage.shards, options.engine.failures);
  return error.empty() ? storage::data_directory::open(options, error)
                       : nullptr;
}

} // namespace covey::runtime
