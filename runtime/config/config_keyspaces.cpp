// The settings of [keyspaces.NAME], which are stored in the epoch.

#include "covey/runtime/config/config_schema.hpp"

#include <utility>

namespace covey::runtime {

namespace {

using problem = std::string;

std::string plain_text(const knob_value& x) {
  if (auto number = std::get_if<int64_t>(&x))
    return std::to_string(*number);
  return std::get<std::string>(x);
}

problem store_replication(core::keyspace& k, const knob_value& x) {
  auto parsed = core::parse_replication(plain_text(x));
  if (!parsed)
    return R"(is not a valid replication factor; write 3, or "dc1:3,dc2:2", )"
           "with 1 to 16 replicas in total";
  k.replication = std::move(*parsed);
  return {};
}

problem store_level(core::consistency& out, const knob_value& x) {
  auto parsed = core::parse_consistency(plain_text(x));
  if (!parsed || parsed->level == core::consistency_level::keyspace_default)
    return "is not a consistency level; write ONE, TWO, THREE, QUORUM, ALL, "
           "LOCAL_ONE, LOCAL_QUORUM, EACH_QUORUM or a number from 1 to 16";
  out = *parsed;
  return {};
}

/// Adds a knob whose value lives in a core::keyspace.
template <class Store, class Load>
knob& add(std::vector<knob>& out, std::string key, knob_type type,
          std::string help, Store store, Load load) {
  knob k;
  k.section = keyspace_section;
  k.key = std::move(key);
  k.type = type;
  k.help = std::move(help);
  k.store = [store](config_draft& draft, const std::string& instance,
                    const knob_value& x) -> problem {
    return store(draft.keyspaces[instance], x);
  };
  k.load = [load](const config_draft& draft, const std::string& instance) {
    auto i = draft.keyspaces.find(instance);
    return knob_value{
      load(i == draft.keyspaces.end() ? core::keyspace{} : i->second)};
  };
  out.push_back(std::move(k));
  return out.back();
}

void add_split_knobs(std::vector<knob>& out) {
  using core::keyspace;
  auto& splits = add(
    out, "splits", knob_type::choice,
    "With `manual`, `covey keyspace split` can split the partitions of a "
    "linearizable keyspace while it serves. With `auto`, large or busy "
    "partitions also split by themselves. The keyspace then uses hash tags, "
    "and without `transactions` the keys of a transaction must be in one slot.",
    [](keyspace& k, const knob_value& x) -> problem {
      k.layout.may_split = std::get<std::string>(x) != "off";
      k.layout.limits.is_automatic = std::get<std::string>(x) == "auto";
      return {};
    },
    [](const keyspace& k) -> std::string {
      return core::split_mode_of(k.layout);
    });
  splits.choices = {"off", "manual", "auto"};
  auto& size = add(
    out, "split-mb", knob_type::number,
    "With automatic splits, the size of its keys and values at which a "
    "partition splits. "
    "Lower values spread the data more evenly but need more Raft groups.",
    [](keyspace& k, const knob_value& x) -> problem {
      k.layout.limits.max_mb = static_cast<uint32_t>(std::get<int64_t>(x));
      return {};
    },
    [](const keyspace& k) {
      return static_cast<int64_t>(k.layout.limits.max_mb);
    });
  size.unit = "megabytes";
  size.min = 1;
  size.max = core::max_split_mb;
  auto& load = add(
    out, "split-ops", knob_type::number,
    "With automatic splits, a partition splits once it has run this many "
    "commands per second for ten seconds. "
    "Lower values spread the load sooner but make batches smaller.",
    [](keyspace& k, const knob_value& x) -> problem {
      k.layout.limits.max_ops = static_cast<uint32_t>(std::get<int64_t>(x));
      return {};
    },
    [](const keyspace& k) {
      return static_cast<int64_t>(k.layout.limits.max_ops);
    });
  load.unit = "commands per second";
  load.min = 1;
  load.max = core::max_split_ops;
}

void add_order_and_transaction_knobs(std::vector<knob>& out) {
  using core::keyspace;
  add(
    out, "ordered", knob_type::flag,
    "Store the keys of a linearizable keyspace in order, so that scans can "
    "read a range of keys in either direction. Writes of adjacent keys then "
    "load one partition. It turns on `transactions`, needs `partitions` to be "
    "1, and cannot be changed later.",
    [](keyspace& k, const knob_value& x) -> problem {
      k.layout.is_ordered = std::get<bool>(x);
      return {};
    },
    [](const keyspace& k) {
      return k.layout.is_ordered;
    });
  add(
    out, "transactions", knob_type::flag,
    "Let a transaction in a linearizable keyspace use keys of several "
    "partitions, which is slower than a transaction within one. It turns on "
    "`hash-tags`, makes `manual` the default of `splits`, and can be turned "
    "off only while there is one partition.",
    [](keyspace& k, const knob_value& x) -> problem {
      k.layout.has_transactions = std::get<bool>(x);
      return {};
    },
    [](const keyspace& k) {
      return k.layout.has_transactions;
    });
}

void add_feed_knobs(std::vector<knob>& out) {
  using core::keyspace;
  auto& content = add(
    out, "feed", knob_type::choice,
    "What the change feed of a linearizable keyspace records for each change: "
    "`keys` only, also the `new` value, or `both` the old and the new value. "
    "Values make the feed larger and writes slower.",
    [](keyspace& k, const knob_value& x) -> problem {
      k.feed.content = core::parse_feed_content(std::get<std::string>(x))
                         .value_or(k.feed.content);
      return {};
    },
    [](const keyspace& k) -> std::string {
      return core::to_string(k.feed.content);
    });
  content.choices = {"off", "keys", "new", "both"};
  auto& retention = add(
    out, "feed-retention-s", knob_type::number,
    "How long the change feed keeps a record, unless `feed-mb` is reached "
    "first. Higher values let a reader fall further behind but use more disk "
    "space.",
    [](keyspace& k, const knob_value& x) -> problem {
      k.feed.retention_s = static_cast<uint64_t>(std::get<int64_t>(x));
      return {};
    },
    [](const keyspace& k) {
      return static_cast<int64_t>(k.feed.retention_s);
    });
  retention.unit = "seconds";
  retention.min = 1;
  retention.max = static_cast<int64_t>(core::max_feed_retention_s);
  auto& size = add(
    out, "feed-mb", knob_type::number,
    "Size of each partition's change feed, beyond which its oldest records are "
    "deleted. Higher values let a reader fall further behind but use more disk "
    "space on every replica.",
    [](keyspace& k, const knob_value& x) -> problem {
      k.feed.max_mb = static_cast<uint32_t>(std::get<int64_t>(x));
      return {};
    },
    [](const keyspace& k) {
      return static_cast<int64_t>(k.feed.max_mb);
    });
  size.unit = "megabytes";
  size.min = 1;
  size.max = core::max_feed_mb;
}

void add_quota_knobs(std::vector<knob>& out) {
  auto add_quota = [&out](const char* name, const char* unit, const char* help,
                          uint32_t core::keyspace_quota::*limit) {
    auto& quota = add(
      out, name, knob_type::number, help,
      [limit](core::keyspace& k, const knob_value& x) -> problem {
        k.quota.*limit = static_cast<uint32_t>(std::get<int64_t>(x));
        return {};
      },
      [limit](const core::keyspace& k) {
        return static_cast<int64_t>(k.quota.*limit);
      });
    quota.unit = unit;
    quota.max = UINT32_MAX;
  };
  add_quota("max-mb", "megabytes",
            "Size quota for one copy of the data. At this size, writes that "
            "add data fail. Lower values leave more of the disks to other "
            "keyspaces. 0 means no limit.",
            &core::keyspace_quota::max_mb);
  add_quota(
    "max-rate", "requests per second",
    "Rate quota in the whole cluster. Further requests wait, or fail with an "
    "error that clients may retry. Lower values leave more of the nodes' time "
    "to other keyspaces. 0 means no limit.",
    &core::keyspace_quota::max_rate);
}

} // namespace

void add_keyspace_knobs(std::vector<knob>& out) {
  using core::keyspace;
  auto& replication
    = add(out, "replication", knob_type::number_or_text,
          "Number of replicas of each key, at most 16: one number for the "
          "cluster, or one per data centre as in `\"dc1:3,dc2:2\"`. Higher "
          "values survive more node failures but cost disk space and work on "
          "every write. With 1, losing a node loses its data.",
          store_replication, [](const keyspace& k) {
            return core::to_string(k.replication);
          });
  replication.example = int64_t{1};
  replication.default_note
    = "3, or the number of members if that is less; 1 for a cache";
  auto& policy = add(
    out, "policy", knob_type::choice,
    "How concurrent writes are resolved. `siblings` keeps all of them until a "
    "client reads and merges them. `lww` (last write wins) needs no merging: "
    "it keeps the write with the latest timestamp and discards the others. "
    "`mergeable` stores counters, sets, maps and registers whose concurrent "
    "changes merge automatically, also across a network partition. "
    "`linearizable` orders all requests with Raft and supports transactions, "
    "but needs a majority of the replicas for every request, and ignores "
    "consistency levels. `cache` keeps one copy of each item in memory only, "
    "and evicts items to stay within `cache-mb`.",
    [](keyspace& k, const knob_value& x) -> problem {
      k.policy
        = core::parse_policy(std::get<std::string>(x)).value_or(k.policy);
      return {};
    },
    [](const keyspace& k) -> std::string {
      return core::to_string(k.policy);
    });
  policy.choices = {"siblings", "lww", "mergeable", "linearizable", "cache"};
  auto& partitions = add(
    out, "partitions", knob_type::number,
    "Number of Raft groups of a linearizable keyspace: a power of two that "
    "cannot be changed later. With 1, a transaction can use any keys, but one "
    "node executes all requests. Higher values spread the load, but turn on "
    "`hash-tags`: without `transactions`, the keys of a transaction must then "
    "share a hash tag.",
    [](keyspace& k, const knob_value& x) -> problem {
      k.partitions = static_cast<uint32_t>(std::get<int64_t>(x));
      return {};
    },
    [](const keyspace& k) {
      return static_cast<int64_t>(k.partitions);
    });
  partitions.min = 1;
  partitions.max = core::max_partitions;
  add_split_knobs(out);
  add_order_and_transaction_knobs(out);
  add_feed_knobs(out);
  add_quota_knobs(out);
  auto& cache_size = add(
    out, "cache-mb", knob_type::number,
    "Memory for a cache keyspace on each node, including keys and the index. "
    "It adds to the node's other memory. Higher values evict fewer items, and "
    "values of 1 MB need at least 5. A change empties the cache.",
    [](keyspace& k, const knob_value& x) -> problem {
      k.cache_mb = static_cast<uint32_t>(std::get<int64_t>(x));
      return {};
    },
    [](const keyspace& k) {
      return static_cast<int64_t>(k.cache_mb);
    });
  cache_size.unit = "megabytes";
  cache_size.min = 1;
  cache_size.max = core::max_cache_mb;
  add(
    out, "read", knob_type::number_or_text,
    "Default consistency level for reads: `ONE`, `TWO`, `THREE`, `QUORUM`, "
    "`ALL`, `LOCAL_ONE`, `LOCAL_QUORUM`, `EACH_QUORUM` or a number of "
    "replicas. Higher levels return fresher data but are slower and need more "
    "nodes up. A read sees the latest acknowledged write if the read and write "
    "levels add up to more than the replication factor and the write used a "
    "strict quorum.",
    [](keyspace& k, const knob_value& x) {
      return store_level(k.default_read, x);
    },
    [](const keyspace& k) {
      return core::to_string(k.default_read);
    });
  add(
    out, "write", knob_type::number_or_text,
    "Default consistency level for writes, with the same choices as for reads. "
    "Higher levels store a write on more disks before it is acknowledged but "
    "are slower and need more nodes up.",
    [](keyspace& k, const knob_value& x) {
      return store_level(k.default_write, x);
    },
    [](const keyspace& k) {
      return core::to_string(k.default_write);
    });
  auto& quorum = add(
    out, "write-quorum", knob_type::choice,
    "Default quorum type for writes. `sloppy` also counts fallback nodes, "
    "which hold a write for an unavailable replica: writes succeed during more "
    "failures, but even a `QUORUM` read can be stale until the hints are "
    "replayed. `strict` counts only replicas.",
    [](keyspace& k, const knob_value& x) -> problem {
      k.strict_puts = std::get<std::string>(x) == "strict";
      return {};
    },
    [](const keyspace& k) -> std::string {
      return k.strict_puts ? "strict" : "sloppy";
    });
  quorum.choices = {"sloppy", "strict"};
  auto& ttl = add(
    out, "ttl-s", knob_type::number,
    "Default time to live for writes that do not specify one; 0 disables "
    "expiry. Higher values keep data for longer but use more disk space.",
    [](keyspace& k, const knob_value& x) -> problem {
      k.default_ttl_s = static_cast<uint64_t>(std::get<int64_t>(x));
      return {};
    },
    [](const keyspace& k) {
      return static_cast<int64_t>(k.default_ttl_s);
    });
  ttl.unit = "seconds";
  ttl.max = static_cast<int64_t>(core::max_default_ttl_s);
  add(
    out, "hash-tags", knob_type::flag,
    "If a key contains a `{tag}`, choose its slot from the tag alone, so that "
    "related keys share the same replicas. A heavily used tag concentrates "
    "load on those replicas. Do not change this once the keyspace holds data.",
    [](keyspace& k, const knob_value& x) -> problem {
      k.hash_tags = std::get<bool>(x);
      return {};
    },
    [](const keyspace& k) {
      return k.hash_tags;
    });
}

} // namespace covey::runtime
