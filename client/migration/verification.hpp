// Compares the keys of a source that may still be written with their copies.

#pragma once

#include "covey/client/migration/key_reader.hpp"

namespace covey::client {

/// Reads keys together with the source's offset, and replays up to exactly that
/// offset before it reads their copies. Differences are named in the report.
class verification {
public:
  struct counts {
    uint64_t compared = 0;
    uint64_t different = 0;
    /// Keys that neither DUMP nor pages can read.
    uint64_t too_large = 0;
  };

  /// `context` outlives this object.
  explicit verification(link_context& context) : context_(context) {}

  /// Adds the keys of one shard to `total`. Starts again after a failover.
  void run(source_link& link);

  counts total;

private:
  /// Returns false if the link was lost.
  bool compare_databases(source_link& link);
  /// A line for each library that a keyspace lacks, or should not have.
  std::vector<std::string> library_differences(source_link& link);
  void compare_libraries(source_link& link);
  void compare_page(source_link& link, key_reader& reader,
                    const key_list& keys);
  /// Compares each page at its own offset, so the key may change meanwhile.
  void compare_large_key(source_link& link, key_reader& reader,
                         const std::string& key);
  /// Makes one pass. Returns how the key differs, or else sets `failure` if the
  /// pass did not reach the end.
  std::string large_difference(source_link& link, key_reader& reader,
                               const std::string& key, std::string& failure);
  /// A clause that says how the replies to `checks` differ; or empty.
  std::string check(source_link& link, key_reader& reader,
                    const std::string& key,
                    const std::vector<redis_command>& checks);
  /// For each key that differs, a clause that says how.
  std::map<std::string, std::string> differences(source_link& link,
                                                 const key_sample& sample);
  void note(uint64_t& counter, const std::string& key, const std::string& what);

  link_context& context_;
  uint64_t database_ = 0;
  uint64_t port_database_ = 0;
};

} // namespace covey::client
