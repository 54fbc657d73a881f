// The process that the crash test kills.

#pragma once

#include "covey/storage/store/data_directory.hpp"

namespace covey::storage::crash {

/// Writes with one thread a shard and one flusher, from where the store stands,
/// until it is killed. Acknowledgements go to `out`. Returns only on failure.
int run_writer(const directory_options& options, int out);

/// Commits operation `sequence` of the workload.
void write_one(session& to, uint32_t shard, uint64_t sequence);

/// What all processes of the test have in common.
directory_options common_options(const std::string& directory);

/// The sequence of the shard's last commit.
uint64_t last_commit(session& from, uint32_t shard);

} // namespace covey::storage::crash
