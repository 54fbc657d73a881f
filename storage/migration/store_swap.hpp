// Replaces the store of a data directory with one that was built inside it
// (docs/internals/design/storage.md#rewriting-a-store).

#pragma once

#include "covey/storage/failure.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace covey::storage {

/// Where the new store is built. It is inside `directory`, which may be a mount
/// point.
std::string staging_directory(const std::string& directory);

/// The files of the store in `directory`, except LAYOUT.
std::vector<std::filesystem::path> store_files(const std::string& directory,
                                               failure& error);

/// The size of the store's tables, without WiredTiger's log.
uint64_t table_file_bytes(const std::string& directory);

/// Whether `finish_swap` has anything to do.
bool has_unfinished_swap(const std::string& directory);

// These require the directory lock, and that neither store is open.

/// Replaces the store with the complete one in the staging directory. Files
/// that belong to no store are left alone.
failure swap_stores(const std::string& directory);

/// Completes a swap that had begun. Otherwise removes the staging directory.
failure finish_swap(const std::string& directory);

} // namespace covey::storage
