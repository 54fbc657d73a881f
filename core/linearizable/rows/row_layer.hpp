// Ordered rows, and changes layered over them.

#pragma once

#include "covey/core/base/bytes.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace covey::core {

/// Returns false to end the scan. It must not use the reader that calls it.
using row_visitor
  = std::function<bool(std::string_view key, std::string_view value)>;

/// Why reads have failed, if a damaged block is the only reason.
enum class row_damage : uint8_t {
  none,
  /// Another replica will probably supply the rows.
  repairable,
  /// No replica has been able to.
  lost,
};

class row_reader {
public:
  virtual ~row_reader() = default;

  /// The view is valid until the next call.
  virtual std::optional<std::string_view> get(std::string_view key) = 0;
  /// Visits the rows with `from <= key < to` in order. `to` is not empty.
  virtual void scan(std::string_view from, std::string_view to,
                    const row_visitor& visit)
    = 0;
  /// Visits the same rows as `scan`, the greatest key first.
  virtual void scan_backwards(std::string_view from, std::string_view to,
                              const row_visitor& visit)
    = 0;
  /// True once a read has failed. Every result since then is meaningless.
  virtual bool failed() const = 0;
  /// Unless it returns `none`, `failed` is false again. The caller must discard
  /// all that depends on the reads since the first failure.
  virtual row_damage take_damage() {
    return row_damage::none;
  }
  /// While this is on, the reader may fail instead of waiting for a file. Its
  /// owner then discards the results, and repeats the reads on another thread.
  virtual void allow_misses(bool /*is_on*/) {}
  /// Whether it has failed for that reason.
  bool has_missed() const {
    return has_missed_;
  }

protected:
  bool has_missed_ = false;
};

/// The first key after all that begin with `prefix`, which has a byte other
/// than 0xff.
std::string prefix_end(std::string prefix);

/// The order of std::string_view. Row keys are short, so comparing them word by
/// word costs much less than a call of memcmp.
struct row_order {
  using is_transparent = void;

  [[gnu::always_inline]] bool operator()(std::string_view x,
                                         std::string_view y) const {
    constexpr size_t word = sizeof(uint64_t);
    auto common = std::min(x.size(), y.size());
    if (common < word)
      return x < y;
    // The last word may overlap the one before it.
    auto last = common - word;
    for (size_t i = 0; i < last; i += word)
      if (word_at(x, i) != word_at(y, i))
        return be64toh(word_at(x, i)) < be64toh(word_at(y, i));
    return word_at(x, last) != word_at(y, last)
             ? be64toh(word_at(x, last)) < be64toh(word_at(y, last))
             : x.size() < y.size();
  }

private:
  [[gnu::always_inline]] static uint64_t word_at(std::string_view x, size_t i) {
    uint64_t result = 0;
    std::memcpy(&result, x.data() + i, sizeof(result));
    return result;
  }
};

/// Puts and deletes that hide the rows of another reader.
class row_layer : public row_reader {
public:
  struct change {
    /// Empty: the row is deleted.
    std::optional<std::string> value;
    /// The leader's number for the log entry that last changed the row; 0 if
    /// there is none yet.
    uint64_t entry = 0;
    /// Of a collection's head, for the change feed: the command that changed it
    /// last. Valid until its operation has ended.
    std::string_view command{};
  };
  using change_map = std::map<std::string, change, row_order>;

  /// `below` outlives the layer.
  explicit row_layer(row_reader& below) : below_(below) {}

  std::optional<std::string_view> get(std::string_view key) override;
  void scan(std::string_view from, std::string_view to,
            const row_visitor& visit) override;
  void scan_backwards(std::string_view from, std::string_view to,
                      const row_visitor& visit) override;
  bool failed() const override {
    return below_.failed();
  }

  void put(std::string key, std::optional<std::string> value) {
    changes_[std::move(key)].value = std::move(value);
  }
  /// The change of `key`, and whether it is new. The `value` of a new change is
  /// only memory for reuse, so the caller must overwrite it.
  std::pair<change_map::iterator, bool> find_or_add(std::string_view key);
  /// Lets `find_or_add` of any layer of this thread reuse a small change.
  static void recycle(change_map::node_type x);
  row_reader& below() {
    return below_;
  }
  change_map& changes() {
    return changes_;
  }

private:
  row_reader& below_;
  change_map changes_;
};

/// Effects are the puts and deletes of a log entry or a snapshot page.
void append_effect(std::string& effects, std::string_view key,
                   std::optional<std::string_view> value);

/// Calls `f(key, optional value)` for each effect. False if they are malformed.
template <class F>
bool for_each_effect(std::string_view effects, F f) {
  byte_reader in{effects};
  while (in.remaining() > 0) {
    auto key = in.bytes();
    auto tag = in.varint();
    auto value = tag != 0 ? std::optional{in.raw(tag - 1)} : std::nullopt;
    if (!in.ok())
      return false;
    f(key, value);
  }
  return true;
}

} // namespace covey::core
