// Reads a large stream in pages, with its consumer groups.

#pragma once

#include "covey/core/redis/migration/key_pager.hpp"

namespace covey::core::migration {

/// As `make_key_pager`.
std::unique_ptr<key_pager> make_stream_pager(const std::string& key,
                                             const key_measure& size,
                                             const std::string& copy);

/// What is compared of the reply to a check with XINFO or XPENDING.
std::vector<std::string> stream_facts(const command& check, const reply& x);

} // namespace covey::core::migration
