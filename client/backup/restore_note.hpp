// A file beside the backups: a restore has begun, and is not done.

#pragma once

#include <string>

namespace covey::client {

/// One for each keyspace that is being restored
/// (docs/internals/format/backup.md).
class restore_note {
public:
  restore_note(const std::string& directory, const std::string& cluster,
               const std::string& keyspace);

  /// The backup that is restored; empty if no restore is under way.
  std::string backup() const;
  /// False, and `why`, if it cannot be written.
  bool write(const std::string& backup, std::string& why) const;
  void remove() const;

private:
  std::string path_;
};

} // namespace covey::client
