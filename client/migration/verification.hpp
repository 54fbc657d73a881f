// Compares the keys of a source that may still be written with their copies.

#pragma once

#include "covey/client/migration/source_link.hpp"

namespace covey::client {

/// Reads keys together with the source's offset, and replays up to exactly that
/// offset before it reads their copies. Differences are named in the report.
class verification {
public:
  /// The arguments outlive this object.
  verification(const redis_endpoint& source, source_link& link,
               replay_target& target, import_report& report)
    : endpoint_(source), link_(link), target_(target), report_(report) {}

  void run();

  uint64_t compared = 0;
  uint64_t different = 0;
  /// Keys that DUMP cannot return.
  uint64_t too_large = 0;

private:
  using key_list = std::vector<std::string>;

  /// Empty if the import has stopped.
  target_port::replies ask_source(const std::vector<redis_command>& commands);
  /// In groups of bounded size.
  void compare_page(key_list keys);
  void compare(const key_list& keys);
  void compare_extra_keys(key_list copies);
  void note(uint64_t& counter, const std::string& key, const std::string& what);

  const redis_endpoint& endpoint_;
  redis_connection source_{source_timeout};
  source_link& link_;
  replay_target& target_;
  import_report& report_;
  uint64_t database_ = 0;
  uint64_t port_database_ = 0;
};

} // namespace covey::client
