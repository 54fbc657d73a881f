// The numbered points of one keyspace, or of the cluster's description
// (docs/internals/format/backup.md).

#pragma once

#include "covey/client/archive/backup_location.hpp"

#include <functional>

namespace covey::client {

/// Every point whose number is a multiple of this may also have a merged form.
inline constexpr uint64_t points_per_merge = 32;

/// All forms of a point restore the same data.
enum class point_form : uint8_t {
  /// As the archiver read it from the cluster.
  original,
  /// An increment on a much older point.
  merged,
  /// Without a base.
  full,
};

/// It keeps no state, so that any thread or process can use the same series.
/// Numbers count from 1, and 0 means none. Failures throw `tool_error`.
class point_series {
public:
  /// An empty name selects the series of the description.
  point_series(backup_location& location, std::string keyspace);

  /// The keyspaces that have a series.
  static std::vector<std::string> keyspaces_in(const backup_location& location);

  const std::string& keyspace() const {
    return keyspace_;
  }
  backup_location& location() const {
    return location_;
  }
  object_store& store() const {
    return location_.store();
  }

  uint64_t newest() const;
  /// The first point that has not lost its base to expiry.
  uint64_t oldest() const;
  /// The newest point up to `number` that has the full form.
  uint64_t full_up_to(uint64_t number) const;

  backup_manifest read(uint64_t number,
                       point_form form = point_form::original) const;
  /// Nothing if the manifest is missing.
  std::optional<backup_manifest> find(uint64_t number, point_form form) const;
  /// The newest point up to `number` whose manifest can be read. Its number is
  /// 0 if there is none nearby.
  backup_manifest readable_up_to(uint64_t number) const;
  /// Throws unless the chain's files exist.
  void check_files(const backup_chain& chain) const;

  /// Writes the files of the manifest's keyspace, and returns their list.
  /// Nothing means that it has written none, and that no point is needed.
  using file_writer
    = std::function<std::optional<backup_keyspace>(const part_target&)>;
  /// Stores `x`, which has its number, and returns true unless `write_files`
  /// declines. A failure leaves no point, or a valid one.
  bool write(backup_manifest& x, point_form form,
             const file_writer& write_files = {}) const;
  void remove_before(uint64_t number) const;

private:
  std::string folder_of(uint64_t number, point_form form) const;
  std::string id_of(uint64_t number, point_form form) const;
  /// The numbers of the folder's entries that end with `suffix`, in order.
  std::vector<uint64_t> numbers_in(const std::string& folder,
                                   const std::string& suffix) const;
  uint64_t outermost(bool is_newest) const;

  backup_location& location_;
  std::string keyspace_;
  std::string root_;
};

} // namespace covey::client
