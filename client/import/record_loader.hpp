// Writes the rows of a backup or a conversion to a keyspace.

#pragma once

#include "covey/client/backup/record_parts.hpp"
#include "covey/client/backup/row_file.hpp"
#include "covey/client/import/collection_writer.hpp"
#include "covey/client/import/importer.hpp"

namespace covey::client {

/// A linearizable keyspace takes a large collection in parts, and the other
/// policies take a hash or set as one value. This class splits and joins
/// records to suit the target, and passes whole ones to an importer.
class record_loader {
public:
  /// `how` names the keyspace. `mode` is `insert` if that is linearizable.
  record_loader(client& kv, request_options how, import_mode mode,
                size_t in_flight);

  /// Waits for the rows in flight, whose callbacks use this object.
  ~record_loader() {
    importer_.drain();
  }
  record_loader(const record_loader&) = delete;
  record_loader& operator=(const record_loader&) = delete;

  /// In a linearizable standby, a row replaces its key, and one without a
  /// record deletes it. No standby skips expired rows. Rows come in the order
  /// of a scan. Blocks while too many are in flight.
  void add(backup_row row);
  /// Waits for the rows in flight, and reports refused keys on stderr.
  void finish();
  /// Of keys, not of parts.
  import_counts counts() {
    return importer_.counts();
  }
  uint64_t expired() const {
    return expired_;
  }

private:
  /// Of the key whose parts are arriving, which is the writer's.
  struct open_key {
    uint32_t parts = 0;
    /// Unless the target is linearizable: the parts so far, and their size.
    std::vector<std::string> records{};
    size_t bytes = 0;
    /// In a standby: the key's old value has been deleted.
    bool is_cleared = false;
  };

  void begin_key(std::string key);
  void remove(std::string key);
  void add_whole(std::string key, std::string record);
  void add_part(backup_row row);
  void take_part(std::string record);
  void close_key(const std::string& last_record);
  std::string joined_parts() const;

  request_options how_;
  bool takes_parts_;
  collection_writer writer_;
  importer importer_;
  open_key open_;
  uint64_t expired_ = 0;
};

} // namespace covey::client
