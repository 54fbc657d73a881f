// Runs plain reads on a view that a partition's leader has published
// (docs/internals/design/linearizable.md).

#pragma once

#include "covey/core/linearizable/rows/database.hpp"
#include "covey/core/values/procedure_table.hpp"

namespace covey::core {

/// The applied rows of a host's replicas as of one commit, as far as they are
/// in memory. Any thread may read them.
class row_snapshot {
public:
  /// Memory that `find` reuses.
  struct buffers {
    std::string key;
    std::string value;
  };

  virtual ~row_snapshot() = default;

  /// False if only a file can tell. `row` is valid until the next call.
  virtual bool find(uint32_t space, std::string_view key, buffers& memory,
                    std::optional<std::string_view>& row) const = 0;
  /// False if the rows that were found so far may include later writes.
  virtual bool is_exact() const = 0;
};

/// What reads need to know besides the rows. It holds until the leader's range,
/// settings or generation of keys change, or a key is locked.
struct read_basis {
  execution_context context;
  partition_totals totals;
};

/// What a leader learns about the reads that it has not run itself.
struct read_usage {
  struct sample {
    /// The head row of one of the keys.
    std::string head;
    uint32_t commands = 0;
  };

  /// Moves `x` here, unless there is too much already.
  void add(read_usage& x);
  bool empty() const {
    return keys.empty() && samples.empty();
  }

  /// With eviction: the `hash64` of the keys that were found.
  std::vector<uint64_t> keys;
  /// With automatic splits.
  std::vector<sample> samples;
};

/// For one thread. It gives up at anything that the leader must do: a write
/// such as an expiry, a row that is not in memory, much work, or an error.
class view_executor final : row_reader {
public:
  /// Of the replies between `begin` and `end`.
  static constexpr size_t max_reply_bytes = 256 << 10;

  view_executor();
  view_executor(const view_executor&) = delete;
  view_executor& operator=(const view_executor&) = delete;

  /// Sets the basis of the reads that follow.
  void adopt(const read_basis& basis, uint32_t space);
  /// Begins a series of reads, for which `rows` stays valid.
  void begin(const row_snapshot& rows, uint64_t date_ms, uint64_t random);
  /// Appends the call's encoded reply to `out`. False if the series has failed.
  bool run(const procedure& called, const argument_list& arguments,
           std::string& out);
  /// False if the replies of the series must be discarded. They may be revealed
  /// once the leader has been confirmed by a round that began after `begin`.
  bool end();
  /// Whether the series has read many rows.
  bool was_long() const {
    return meter_.units() > limits_.units_per_check / 4;
  }

  /// Of all series so far. The caller takes it.
  read_usage usage;

private:
  std::optional<std::string_view> get(std::string_view key) override;
  void scan(std::string_view, std::string_view, const row_visitor&) override {
    has_missed_ = true;
  }
  void scan_backwards(std::string_view, std::string_view,
                      const row_visitor&) override {
    has_missed_ = true;
  }
  bool failed() const override {
    return has_missed_;
  }

  work_limits limits_;
  work_meter meter_{limits_};
  std::optional<read_basis> basis_;
  uint32_t space_ = 0;
  leader_notes notes_;
  const row_snapshot* rows_ = nullptr;
  row_snapshot::buffers buffers_;
  std::optional<database> db_;
  uint32_t commands_ = 0;
  size_t reply_bytes_ = 0;
};

} // namespace covey::core
