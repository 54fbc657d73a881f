// The options of a keyspace, as keyspace_options.def declares them.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

namespace covey::core {

/// What is not given stays. What would rewrite data is refused; for another
/// replication slots move.
struct alter_keyspace {
  std::string name;
  std::optional<consistency> default_read;
  std::optional<consistency> default_write;
  std::optional<bool> strict_puts;
  std::optional<uint64_t> default_ttl_s;
  std::optional<replication_spec> replication;
  std::optional<conflict_policy> policy;
  std::optional<bool> hash_tags;
  /// The replication of those that are stored with it may change, too.
  bool together = false;
  std::optional<uint32_t> partitions{};
  std::optional<bool> read_only{};
  std::optional<uint32_t> cache_mb{};
  feed_change feed{};
  splits_change splits{};
  std::optional<bool> is_ordered{};
  std::optional<uint32_t> max_mb{};
  std::optional<uint32_t> max_rate{};
#define COVEY_RELEASED_OPTION(...)
#define COVEY_KEYSPACE_OPTION(tag, type, member, ...)                          \
  std::optional<type> member{};
#include "covey/core/cluster/ring/keyspace_options.def"
};

/// The values that an option accepts.
struct option_values {
  enum class kind : uint8_t {
    number,
    flag,
    choice,
    data_centres,
    replication,
    level,
    staleness,
    port,
    table_limits
  };

  kind is = kind::number;
  uint32_t min = 0;
  uint32_t max = 0;
  /// Of a number: its unit, in the plural. Otherwise: what errors call the
  /// option, if not by its key.
  std::string noun{};
  /// Of a flag or a choice.
  std::vector<std::string> choices{};
};

struct option_rules {
  /// Why `alter` refuses another value. Empty if it does not.
  std::string why_fixed{};
  /// Only a cluster's administrators set it, and copies do not inherit it.
  bool needs_admin = false;
  /// A number in `keyspace_quota`.
  bool is_quota = false;
};

/// One row of the table. Values are text, as on the command line.
struct keyspace_option {
  std::string key;
  option_values values;
  /// One bit for each `conflict_policy` that has the option.
  unsigned policies = 0;
  option_rules rules;
  std::string flag_help;
  std::string help;
  /// 0 if the option has a place of its own in the epoch's bytes.
  uint32_t tag = 0;
  /// Of `keyspace`, such as "quota.max_mb".
  std::string member{};
  std::string initial{};
  std::string (*get)(const keyspace&, const option_values&) = nullptr;
  bool (*set)(keyspace&, const option_values&, std::string_view) = nullptr;
  bool (*ask)(alter_keyspace&, const option_values&, std::string_view)
    = nullptr;
  /// Copies the value, if the change gives one.
  void (*apply)(const alter_keyspace&, keyspace&) = nullptr;

  std::string value_in(const keyspace& x) const {
    return get(x, values);
  }
  /// False if `text` is malformed. `validate` checks the range of a number.
  bool store(keyspace& x, std::string_view text) const {
    return set(x, values, text);
  }
  bool store(alter_keyspace& x, std::string_view text) const {
    return ask(x, values, text);
  }
  bool applies_to(conflict_policy x) const {
    return (policies >> static_cast<unsigned>(x) & 1U) != 0;
  }
  /// The key with underscores, for Protobuf and JSON.
  std::string field_name() const;
  /// Says which values are accepted: "splits must be off, manual or auto".
  std::string requirement() const;
};

const std::vector<keyspace_option>& keyspace_options();

/// Splits "east,west". Nothing if a name is invalid or repeated, or if there
/// are more than `max_replicas`.
std::optional<std::vector<std::string>> parse_name_list(std::string_view text);

/// By the name of a table, or "*".
using table_limits = std::map<std::string, uint32_t, std::less<>>;

/// Splits "Orders=500,*=50". Nothing if a name is invalid or repeated, or if
/// the text has more than 64 KB.
std::optional<table_limits> parse_table_limits(std::string_view text);

/// The error for a request whose `token` is not the keyspace's option
/// `standby`.
std::string standby_refusal(const keyspace& x, uint32_t token = 0);

bool same_options(const keyspace& x, const keyspace& y);
/// Applies the options that `change` gives, without checking them.
void apply_options(const alter_keyspace& change, keyspace& x);

/// The list of tags and values. Empty if all tagged options have their initial
/// values.
std::string encode_tagged_options(const keyspace& x);
/// False if a tag is unknown or a value is malformed.
bool read_tagged_options(byte_reader& in, keyspace& x);

} // namespace covey::core
