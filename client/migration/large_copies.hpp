// Copies the keys that are too large for DUMP, one page at a time
// (docs/internals/design/migration.md#large-keys).

#pragma once

#include "covey/client/migration/key_reader.hpp"

#include <deque>

namespace covey::client {

/// A copy is assembled under another name, and replaces the key when it is
/// complete. The caller adds a key again whenever it changes on the source.
class large_copies {
public:
  /// The arguments outlive this object.
  large_copies(link_context& context, source_link& link, size_t shard)
    : context_(context), link_(link), shard_(shard) {}

  /// Queues a pass over the key, unless one is waiting already.
  void add(uint64_t database, const std::string& key, bool is_scanned);
  /// The key is no longer large, and has been copied in another way.
  void cancel(uint64_t database, const std::string& key);
  /// For a new connection, which copies all keys again.
  void clear();
  /// Whether the key's copy is still to be replaced, in any database.
  bool has(const std::string& key) const;
  /// Copies one page.
  void step();

  /// A ticket for the passes that have been queued so far.
  uint64_t last_ticket() const {
    return last_ticket_;
  }
  /// Whether all passes up to `ticket` have ended.
  bool has_finished(uint64_t ticket) const {
    return passes_.empty() || passes_.front().ticket > ticket;
  }

private:
  struct pass {
    uint64_t ticket = 0;
    uint64_t database = 0;
    std::string key;
    /// As in `replayed_write`.
    bool is_scanned = false;
    int failures = 0;
    /// These are set once the pass has begun.
    std::unique_ptr<core::migration::key_pager> pager{};
    std::string type{};
    std::string copy{};
    bool has_written = false;
  };

  void begin(pass& x, key_reader& reader);
  void complete(pass& x, key_reader& reader);
  /// Begins the pass again, a few times at most.
  void retry(pass& x, const std::string& why);
  /// Removes the unfinished copy, if there is one.
  void discard(pass& x);
  /// Returns false if covey has refused a command. With `ends_pass`, the
  /// commands are one write, which counts as the source's.
  bool write(const pass& x, std::vector<redis_command> commands,
             bool ends_pass = false);

  link_context& context_;
  source_link& link_;
  size_t shard_;
  /// Only the first may have begun. There are at most two for each key.
  std::deque<pass> passes_;
  uint64_t last_ticket_ = 0;
};

} // namespace covey::client
