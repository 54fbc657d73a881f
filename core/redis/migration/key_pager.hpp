// Reads a key that is too large for DUMP in pages
// (docs/internals/design/migration.md#large-keys).

#pragma once

#include "covey/core/redis/migration/translation.hpp"
#include "covey/core/values/reply.hpp"

#include <memory>

namespace covey::core::migration {

/// What a source says about a key.
struct key_measure {
  /// As TYPE returns it; empty if that is refused.
  std::string type;
  /// By MEMORY USAGE; 0 if that is refused.
  uint64_t bytes = 0;
  /// Elements, or the bytes of a string.
  uint64_t length = 0;
  /// The source has ZMSCORE and SMISMEMBER.
  bool has_batch_reads = false;
  /// The key is a hash, and the source lets fields expire.
  bool has_field_expiry = false;

  /// `bytes`, or a guess.
  uint64_t estimate() const;
  /// DUMP would stall the source, or RESTORE might refuse the payload.
  bool is_large() const;
};

/// The command that returns the length of such a key, or an empty one.
command length_command(const std::string& type, const std::string& key);

struct key_page {
  /// They add the page to the copy.
  std::vector<command> writes;
  /// Reads of the key that cover the page, for `same_replies`.
  std::vector<command> checks;
};

/// Makes one pass over a key, which ends even if the key keeps growing. If the
/// key changes meanwhile, the pages may omit or repeat elements.
class key_pager {
public:
  virtual ~key_pager() = default;

  /// The reads to send to the source next. Empty at the end.
  virtual std::vector<command> request() const = 0;
  /// Takes one reply for each of them. Afterwards, `error` may be set.
  virtual key_page take(std::vector<reply> replies) = 0;

  /// The source has refused a read, perhaps because the key was replaced.
  std::string error;
};

/// The writes go to the key `copy`, which must not exist. Null if the type
/// cannot be read in pages.
std::unique_ptr<key_pager> make_key_pager(const std::string& key,
                                          const key_measure& size,
                                          const std::string& copy);

/// Whether the source and covey agree in their replies to a check. Like
/// `difference`, it ignores what also differs between Redis and its replicas.
bool same_replies(const command& check, const reply& source, const reply& copy);

/// The key in which a copy of `key` is assembled. It has the same slot.
std::string staging_key(std::string_view key);
bool is_staging_key(std::string_view key);

} // namespace covey::core::migration
