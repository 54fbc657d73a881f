// XINFO.

#include "covey/core/redis/linearizable/streams/stream_commands.hpp"

namespace covey::core::streams {

namespace {

constexpr uint64_t default_info_count = 10;
/// There is no radix tree. Its figures are estimated with Redis's node size.
constexpr uint64_t entries_per_radix_key = 100;

void add_field(reply& map, const char* name, reply value) {
  map.items.push_back(reply::bulk(name));
  map.items.push_back(std::move(value));
}

reply count_or_nil(std::optional<uint64_t> x) {
  return x ? count_reply(*x) : reply{};
}

/// A map for each name, to which `describe(number, map)` adds fields.
template <class F>
reply describe_all(database& db, name_index& names, F describe) {
  auto result = reply::array();
  for (uint64_t i = 0; i < names.size() && db.status() == operation_status::ok;
       ++i) {
    auto x = names.at(i);
    auto& fields = result.items.emplace_back(reply::map({}));
    add_field(fields, "name", reply::bulk(std::move(x.name)));
    describe(x.number, fields);
  }
  return result;
}

void add_progress(reply& fields, consumer_group& group) {
  add_field(fields, "last-delivered-id",
            to_reply(group.state.last_delivered_id));
  add_field(fields, "entries-read", count_or_nil(group.state.entries_read));
  add_field(fields, "lag", count_or_nil(group.lag()));
}

void add_pending(database& db, reply& fields, consumer_group& group,
                 uint64_t consumer, uint64_t count) {
  auto list = reply::array();
  group.visit_pending(consumer, {}, [&](const pending_entry& x) {
    auto& row = list.items.emplace_back(reply::array({to_reply(x.id)})).items;
    // The read also counts the entry against the limit of the operation.
    auto owner = group.consumer(x.consumer);
    if (consumer == all_consumers)
      row.push_back(reply::bulk(std::move(owner.name)));
    row.push_back(count_reply(x.delivered_ms));
    row.push_back(count_reply(x.deliveries));
    return hold_element(db, approximate_size(list.items.back())
                              + row.size() * sizeof(reply))
           && list.items.size() < count;
  });
  add_field(fields, "pel-count", count_reply(group.pending_count(consumer)));
  add_field(fields, "pending", std::move(list));
}

reply describe_groups_fully(stream& entries, uint64_t count) {
  auto& db = entries.db();
  return describe_all(db, entries.groups(), [&](uint64_t number, reply& out) {
    consumer_group group{entries, number};
    add_progress(out, group);
    add_pending(db, out, group, all_consumers, count);
    auto describe = [&](uint64_t consumer, reply& fields) {
      auto seen = count_reply(group.consumer(consumer).seen_ms);
      add_field(fields, "seen-time", seen);
      add_field(fields, "active-time", seen);
      add_pending(db, fields, group, consumer, count);
    };
    add_field(out, "consumers", describe_all(db, group.consumers(), describe));
  });
}

reply describe_counters(stream& entries) {
  auto length = entries.length();
  auto keys = (length + entries_per_radix_key - 1) / entries_per_radix_key;
  const auto& state = entries.state;
  auto result = reply::map({});
  add_field(result, "length", count_reply(length));
  add_field(result, "radix-tree-keys", count_reply(keys));
  add_field(result, "radix-tree-nodes", count_reply(keys + 1));
  add_field(result, "last-generated-id", to_reply(state.last_id));
  add_field(result, "max-deleted-entry-id", to_reply(state.max_deleted_id));
  add_field(result, "entries-added", count_reply(state.entries_added));
  add_field(result, "recorded-first-entry-id", to_reply(entries.id_at(0)));
  return result;
}

reply missing_stream(const stream_key& key) {
  return key.wrong_type_or(reply::error("ERR no such key"));
}

reply stream_info(database& db, const command_line& line) {
  stream_key key{db, line[2]};
  if (!key.has_stream())
    return missing_stream(key);
  auto result = describe_counters(*key);
  if (line.size() == 3) {
    auto entry_at = [&](uint64_t rank) {
      return key->length() > 0 ? key->entry_reply(key->id_at(rank)) : reply{};
    };
    add_field(result, "groups", count_reply(key->groups().size()));
    add_field(result, "first-entry", entry_at(0));
    add_field(result, "last-entry", entry_at(key->length() - 1));
    return result;
  }
  auto has_count = line.size() == 6 && lower(line[4]) == "count";
  if (lower(line[3]) != "full" || (line.size() != 4 && !has_count))
    return subcommand_syntax_error("XINFO", line);
  auto given = has_count ? to_integer(line[5]) : -1;
  if (!given)
    return reply::error(not_an_integer);
  auto count = *given < 0    ? default_info_count
               : *given == 0 ? UINT64_MAX
                             : static_cast<uint64_t>(*given);
  add_field(result, "entries", key->entries_reply(key->ids_in({}, count)));
  add_field(result, "groups", describe_groups_fully(*key, count));
  return result;
}

reply groups_info(database& db, const command_line& line) {
  stream_key key{db, line[2]};
  if (!key.has_stream())
    return missing_stream(key);
  return describe_all(db, key->groups(), [&](uint64_t number, reply& out) {
    consumer_group group{*key, number};
    add_field(out, "consumers", count_reply(group.consumers().size()));
    add_field(out, "pending", count_reply(group.pending_count(all_consumers)));
    add_progress(out, group);
  });
}

reply consumers_info(database& db, const command_line& line) {
  stream_key key{db, line[2]};
  auto* group = key.open_group(line[3]);
  if (group == nullptr)
    return key.has_stream() ? no_such_group(line) : missing_stream(key);
  return describe_all(db, group->consumers(), [&](uint64_t number, reply& out) {
    add_field(out, "pending", count_reply(group->pending_count(number)));
    // The time of a read that finds nothing is not stored, so both are equal.
    auto idle = count_reply(idle_ms(db, group->consumer(number).seen_ms));
    add_field(out, "idle", idle);
    add_field(out, "inactive", idle);
  });
}

} // namespace

reply xinfo(database& db, const command_line& line) {
  static const std::vector<subcommand> table{
    {"xinfo|consumers", 4, consumers_info, "CONSUMERS key group"},
    {"xinfo|groups", 3, groups_info, "GROUPS key"},
    {"xinfo|stream", -3, stream_info, "STREAM key [FULL [COUNT count]]"}};
  return run_subcommand("XINFO", table, db, line);
}

} // namespace covey::core::streams
