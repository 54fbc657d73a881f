// The manifests in a directory or bucket, and their encryption.

#pragma once

#include "covey/client/archive/archive_arguments.hpp"
#include "covey/client/backup/manifest.hpp"
#include "covey/client/backup/part_writer.hpp"

#include <map>
#include <mutex>

namespace covey::client {

/// Failures throw `tool_error`. Thread-safe.
class backup_location {
public:
  explicit backup_location(const location_arguments& opts);

  object_store& store() const {
    return *store_;
  }
  /// For the files of one keyspace of `backup`.
  part_target target(const backup_manifest& backup, std::string folder,
                     std::string stem) const;

  /// The manifest in the object `name`, which must have this `id`.
  backup_manifest read(const std::string& name, const std::string& id);
  /// Never replaces a manifest.
  void write(const std::string& name, const backup_manifest& x);

  /// For a small object that is not a manifest, and is replaced often. Its text
  /// is empty if it is missing or damaged.
  std::string read_text(const std::string& name);
  void write_text(const std::string& name, const std::string& text);

  /// The IDs of the complete backups that are not points, the oldest first.
  std::vector<std::string> backups() const;
  backup_manifest backup(const std::string& id) {
    return read(id + "/manifest.json", id);
  }
  /// The backup and its bases. If one is missing or damaged, sets `why`, and
  /// returns the newer ones.
  backup_chain chain(const std::string& id, std::string& why);

private:
  /// `header` has the salt and the nonce of a manifest.
  std::string key_for(std::string_view header);
  std::string encrypted(const std::string& text);
  std::string decrypted(std::string bytes, const std::string& path);

  std::unique_ptr<object_store> store_;
  std::string password_;
  std::mutex mutex_;
  /// By salt. Deriving one is slow, so new manifests reuse a salt.
  std::map<std::string, std::string> keys_;
};

} // namespace covey::client
