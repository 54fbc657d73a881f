// The Redis port of the cluster that an import writes to.

#pragma once

#include "covey/client/import/import_arguments.hpp"
#include "covey/client/migration/import_report.hpp"
#include "covey/client/migration/redis_connection.hpp"

namespace covey::client {

class target_port {
public:
  using replies = std::vector<core::reply>;

  /// The arguments outlive this object. Connects at the first use.
  target_port(const import_arguments& opts, client& kv, import_report& report);

  /// The number with which SELECT reaches the keyspace. Finding it also proves
  /// that the port belongs to this cluster. Nothing if the import has stopped.
  std::optional<uint64_t> find_database(const std::string& keyspace);
  /// One attempt. Nothing if it may be retried, or if the import has stopped.
  std::optional<replies> attempt(uint64_t database,
                                 const std::vector<redis_command>& commands);
  /// Repeats `step` for up to a minute, until it returns true. Returns false if
  /// the import has stopped.
  bool retry(const std::function<bool()>& step);
  /// For commands that may be repeated. Empty if the import has stopped.
  replies run(uint64_t database, const std::vector<redis_command>& commands);
  /// As `run`, but an error reply stops the import.
  replies require(uint64_t database,
                  const std::vector<redis_command>& commands);
  /// Passes on the keys of a database page by page.
  void scan(uint64_t database,
            const std::function<void(std::vector<std::string>)>& consume);

private:
  bool connect();
  /// Returns false, and disconnects, if the attempt has to be repeated.
  bool is_settled(const core::reply& x);
  /// The number of the database in which the probe key has this value.
  std::optional<uint64_t> find_probe(const std::string& token);

  const import_arguments& opts_;
  client& kv_;
  import_report& report_;
  std::vector<redis_endpoint> nodes_;
  size_t next_node_ = 0;
  redis_connection connection_;
  std::optional<uint64_t> selected_;
  /// The last failure, with the node's address.
  std::string failure_;
};

/// Reads one reply of SCAN, and advances `cursor`, which is "0" at the end.
std::vector<std::string> keys_of_page(core::reply page, std::string& cursor);

} // namespace covey::client
