// The requests and their time by user, client, command, script, table and key.

#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// DO NOT REORDER: the numbers travel.
enum class top_group : uint8_t {
  users,
  clients,
  commands,
  scripts,
  tables,
  keys
};

/// Indexed by `top_group`. DO NOT CHANGE: these are options and JSON fields.
inline constexpr std::array<std::string_view, 6> top_group_names{
  "users", "clients", "commands", "scripts", "tables", "keys"};

/// Identifies a row within its group. The texts may have any bytes.
struct top_label {
  /// The user, the client's name, the command, the script's SHA-1 or the key.
  std::string name{};
  /// Of clients and commands.
  std::string protocol{};
  /// Of scripts, tables and keys.
  std::string keyspace{};
  /// Of tables and keys. Empty outside DynamoDB.
  std::string table{};
  // Of clients.
  std::string user{};
  std::string address{};
};

bool operator<(const top_label& x, const top_label& y);

/// Estimated sums over the requests of a row.
struct top_figures {
  double requests = 0;
  double errors = 0;
  double execution_us = 0;
  double waiting_us = 0;
  /// The number of samples behind the estimates.
  uint64_t samples = 0;

  top_figures& operator+=(const top_figures& x);
  /// Multiplies the numbers of requests and errors, and the times.
  top_figures scaled(double count_factor, double time_factor) const;
  /// False if a few samples stand for many requests. A key that was sampled by
  /// chance must not look busy.
  bool is_reliable() const;
};

/// The figure by which rows are ranked.
using top_order = double top_figures::*;

struct top_row {
  top_label label;
  top_figures figures;
};

class top_table {
public:
  using row_map = std::map<top_label, top_figures>;

  void add(top_group group, const top_label& label, const top_figures& x);
  void add(const top_table& other);
  /// Keeps only the rows that are among the first `count` of their group by
  /// execution time, by waiting time or by requests.
  void trim(size_t count);
  void remove_unreliable_rows();

  const row_map& rows(top_group group) const {
    return groups_.at(static_cast<size_t>(group));
  }
  /// The first `count` rows in descending order.
  std::vector<top_row> ranked(top_group group, top_order order,
                              size_t count) const;

  /// Also counts the requests of rows that were trimmed.
  double requests_with_keys = 0;

private:
  std::array<row_map, top_group_names.size()> groups_;
};

} // namespace covey::core
