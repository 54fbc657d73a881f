// Ordered rows, and changes layered over them.

#pragma once

#include "covey/core/base/bytes.hpp"
#include "covey/core/linearizable/rows/row_order.hpp"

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
  using change_map = std::map<row_name, change, row_order>;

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

  void put(std::string_view key, std::optional<std::string> value) {
    find_or_add(key).first->second.value = std::move(value);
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
