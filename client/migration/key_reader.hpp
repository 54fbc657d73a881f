// Lists and reads the keys of one database of a running source.

#pragma once

#include "covey/client/migration/source_link.hpp"
#include "covey/core/redis/migration/comparison.hpp"
#include "covey/core/redis/migration/key_pager.hpp"

namespace covey::client {

/// Keys of a source with their values.
struct key_sample {
  key_list keys;
  std::vector<core::migration::dumped_key> values{};
  /// The source's time and replication offset after the last key.
  uint64_t now_ms = 0;
  uint64_t offset = 0;
};

/// The replies to reads of one key, and what followed them.
struct key_reading {
  target_port::replies replies;
  /// Milliseconds since 1970; 0: never.
  uint64_t expires_at_ms = 0;
  uint64_t offset = 0;
};

/// After a failure, or once the link has been lost, nothing more is passed on.
class key_reader {
public:
  using page_consumer = std::function<void(const key_list&)>;

  /// The arguments outlive the reader.
  key_reader(link_context& context, source_link& link, uint64_t database)
    : context_(context), link_(link), database_(database) {}

  /// Passes on the shard's keys that the source has. A page may be empty.
  void list(const page_consumer& consume);
  /// As `list`, for those that only covey has.
  void list_surplus(const page_consumer& consume);
  /// Reads in groups of bounded size. Returns the keys that must be read in
  /// pages instead.
  key_list read(const key_list& keys,
                const std::function<void(key_sample)>& consume);
  /// Reads a key at exactly the sample's offset, if the link uses offsets.
  std::optional<key_sample> read_atomically(const std::string& key);
  /// The same for any reads of `key`, whose replies may be errors.
  std::optional<key_reading> read_atomically(const std::string& key,
                                             std::vector<redis_command> reads);
  /// One for each key, or none after a failure.
  std::vector<core::migration::key_measure> measure(const key_list& keys);
  /// Nothing after a failure, which may be the pager's `error`.
  std::optional<core::migration::key_page>
  next_page(core::migration::key_pager& pager);
  bool ok();

private:
  /// Empty after a failure, which drops the link or stops the import. The first
  /// `fallible` commands may be refused, or may not suit the key's type.
  target_port::replies ask(const std::vector<redis_command>& commands,
                           size_t fallible = 0);
  /// As `ask`, and also sets the source's time and offset in `at`.
  target_port::replies ask_at(std::vector<redis_command> commands,
                              size_t fallible, bool is_atomic, key_sample& at);
  /// Whether the fields of the source's hashes may have expiry times.
  bool has_field_expiry();
  redis_command expiry_command(const std::string& key) const;
  /// From the reply to that command. 0: never.
  int64_t expiry_of(const core::reply& x, uint64_t now_ms) const;
  std::optional<key_sample> dump(key_list keys, bool is_atomic);

  link_context& context_;
  source_link& link_;
  std::optional<bool> has_field_expiry_;
  uint64_t database_;
};

/// From the replies to DUMP and to PEXPIRETIME. Takes the payload.
core::migration::dumped_key dumped(core::reply& payload, int64_t expiry_ms);

} // namespace covey::client
