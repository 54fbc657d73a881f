// Commands that acknowledge, list and claim the pending entries of a group.

#include "covey/core/redis/linearizable/streams/stream_commands.hpp"

#include <algorithm>

namespace covey::core::streams {

namespace {

constexpr int64_t default_autoclaim_count = 100;
constexpr int64_t max_autoclaim_count = INT64_MAX / 16;
/// XAUTOCLAIM looks at this many pending entries for each that it may claim.
constexpr int64_t autoclaim_attempts = 10;

reply no_key_or_group(const stream_key& key, const command_line& line) {
  return key.wrong_type_or(
    reply::error("NOGROUP No such key '" + std::string{line[1]}
                 + "' or consumer group '" + std::string{line[2]} + "'"));
}

/// A negative number counts as 0.
std::optional<uint64_t> parse_amount(std::string_view text) {
  auto x = to_integer(text);
  if (!x)
    return std::nullopt;
  return static_cast<uint64_t>(std::max<int64_t>(*x, 0));
}

reply xack(database& db, const command_line& line) {
  stream_key key{db, line[1]};
  auto* group = key.open_group(line[2]);
  if (group == nullptr)
    return key.wrong_type_or(reply::integer(0));
  auto ids = parse_ids(line, 3);
  if (!ids)
    return reply::error(invalid_id);
  int64_t count = 0;
  for (auto id : *ids)
    count += group->remove_pending(id) ? 1 : 0;
  if (count > 0)
    key.store();
  return reply::integer(count);
}

reply pending_summary(database& db, consumer_group& group) {
  auto total = group.pending_count(all_consumers);
  if (total == 0)
    return reply::array({reply::integer(0), {}, {}, reply::null_array()});
  auto result = reply::array(
    {count_reply(total), to_reply(group.pending_at(all_consumers, 0).id),
     to_reply(group.pending_at(all_consumers, total - 1).id), reply::array()});
  auto& consumers = group.consumers();
  for (uint64_t i = 0;
       i < consumers.size() && db.status() == operation_status::ok; ++i) {
    auto x = consumers.at(i);
    if (auto count = group.pending_count(x.number); count > 0)
      result.items.back().items.push_back(reply::array(
        {reply::bulk(std::move(x.name)), reply::bulk(std::to_string(count))}));
  }
  return result;
}

struct pending_query {
  uint64_t min_idle_ms = 0;
  id_interval interval;
  uint64_t count = 0;
  std::optional<std::string_view> consumer;
};

reply parse_pending_query(const command_line& line, pending_query& out) {
  if (line.size() < 6 || line.size() > 9)
    return reply::error(syntax_error);
  size_t first = 3;
  if (lower(line[first]) == "idle") {
    auto ms = parse_amount(line[first + 1]);
    if (!ms || line.size() < 8)
      return reply::error(ms ? syntax_error : not_an_integer);
    out.min_idle_ms = *ms;
    first += 2;
  }
  auto count = parse_amount(line[first + 2]);
  if (!count)
    return reply::error(not_an_integer);
  out.count = *count;
  if (first + 3 < line.size())
    out.consumer = line[first + 3];
  return parse_interval(line[first], line[first + 1], out.interval);
}

reply xpending(database& db, const command_line& line) {
  pending_query query;
  if (line.size() > 3)
    if (auto error = parse_pending_query(line, query); error.is_error())
      return error;
  stream_key key{db, line[1]};
  auto* group = key.open_group(line[2]);
  if (group == nullptr)
    return no_key_or_group(key, line);
  if (line.size() == 3)
    return pending_summary(db, *group);
  auto consumer
    = query.consumer ? group->consumers().find(*query.consumer) : all_consumers;
  auto result = reply::array();
  if (!consumer || query.count == 0)
    return result;
  group->visit_pending(*consumer, query.interval, [&](const pending_entry& x) {
    if (auto idle = idle_ms(db, x.delivered_ms); idle >= query.min_idle_ms) {
      const auto& row = result.items.emplace_back(reply::array(
        {to_reply(x.id), reply::bulk(group->consumer(x.consumer).name),
         count_reply(idle), count_reply(x.deliveries)}));
      hold_element(db,
                   approximate_size(row) + row.items.size() * sizeof(reply));
    }
    return result.items.size() < query.count;
  });
  return result;
}

struct claim_options {
  std::string_view consumer;
  uint64_t min_idle_ms = 0;
  uint64_t delivered_ms = 0;
  std::optional<uint64_t> deliveries{};
  bool only_ids = false;
  bool forces = false;
  entry_id last_delivered_id{};
};

/// Hands pending entries to one consumer, and collects the reply.
class claim {
public:
  /// All references outlive the object.
  claim(stream& entries, consumer_group& group, const claim_options& options)
    : entries_(entries), group_(group), options_(options) {}

  /// Removes the pending entry if its entry has been deleted.
  bool drop_if_deleted(const pending_entry& x) {
    return !entries_.find(x.id) && group_.remove_pending(x.id);
  }
  bool is_due(const pending_entry& x) const {
    return idle_ms(entries_.db(), x.delivered_ms) >= options_.min_idle_ms;
  }
  void take(const pending_entry& x) {
    if (!consumer_)
      consumer_ = group_.see_consumer(options_.consumer,
                                      entries_.db().context().now_ms);
    auto deliveries = x.deliveries + (options_.only_ids ? 0 : 1);
    group_.put_pending({x.id, *consumer_, options_.delivered_ms,
                        options_.deliveries.value_or(deliveries)});
    taken.push_back(options_.only_ids ? to_reply(x.id)
                                      : entries_.entry_reply(x.id));
  }

  std::vector<reply> taken;

private:
  stream& entries_;
  consumer_group& group_;
  const claim_options& options_;
  std::optional<uint64_t> consumer_;
};

/// Reads the value of IDLE, TIME or RETRYCOUNT.
reply parse_claim_number(std::string_view option, std::string_view text,
                         uint64_t now_ms, claim_options& out) {
  auto number = to_integer(text);
  if (!number)
    return reply::error("ERR Invalid " + std::string{option}
                        + " option argument for XCLAIM");
  auto value = static_cast<uint64_t>(*number);
  if (option == "RETRYCOUNT")
    out.deliveries = *number >= 0 ? std::optional{value} : std::nullopt;
  else if (value > now_ms)
    out.delivered_ms = now_ms;
  else
    out.delivered_ms = option == "IDLE" ? now_ms - value : value;
  return {};
}

reply parse_claim_options(const command_line& line, size_t first,
                          uint64_t now_ms, claim_options& out) {
  for (auto i = first; i < line.size(); ++i) {
    auto option = lower(line[i]);
    auto has_value = i + 1 < line.size();
    reply error;
    if (option == "force") {
      out.forces = true;
    } else if (option == "justid") {
      out.only_ids = true;
    } else if (option == "idle" && has_value) {
      error = parse_claim_number("IDLE", line[++i], now_ms, out);
    } else if (option == "time" && has_value) {
      error = parse_claim_number("TIME", line[++i], now_ms, out);
    } else if (option == "retrycount" && has_value) {
      error = parse_claim_number("RETRYCOUNT", line[++i], now_ms, out);
    } else if (option == "lastid" && has_value) {
      auto id = parse_id(line[++i]);
      if (!id)
        return reply::error(invalid_id);
      out.last_delivered_id = *id;
    } else {
      return reply::error("ERR Unrecognized XCLAIM option '"
                          + std::string{line[i]} + "'");
    }
    if (error.is_error())
      return error;
  }
  return {};
}

reply xclaim(database& db, const command_line& line) {
  stream_key key{db, line[1]};
  auto* group = key.open_group(line[2]);
  if (group == nullptr)
    return no_key_or_group(key, line);
  auto min_idle_ms = parse_amount(line[4]);
  if (!min_idle_ms)
    return reply::error("ERR Invalid min-idle-time argument for XCLAIM");
  std::vector<entry_id> ids;
  size_t i = 5;
  for (; i < line.size(); ++i) {
    auto id = parse_id(line[i]);
    if (!id)
      break;
    ids.push_back(*id);
  }
  auto now_ms = db.context().latest_ms();
  claim_options options{line[3], *min_idle_ms, now_ms};
  if (auto error = parse_claim_options(line, i, now_ms, options);
      error.is_error())
    return error;
  auto& position = group->state.last_delivered_id;
  auto has_changed = position < options.last_delivered_id;
  position = std::max(position, options.last_delivered_id);
  claim claimed{*key, *group, options};
  for (auto id : ids) {
    auto x = group->find_pending(id);
    if (x && claimed.drop_if_deleted(*x))
      has_changed = true;
    else if (x ? claimed.is_due(*x) : options.forces && key->find(id))
      claimed.take(x.value_or(pending_entry{id}));
  }
  if (!claimed.taken.empty() || key.add_idle_consumer(options.consumer)
      || has_changed)
    key.store();
  return reply::array(std::move(claimed.taken));
}

reply parse_autoclaim_options(const command_line& line, int64_t& count,
                              claim_options& out) {
  for (size_t i = 6; i < line.size(); ++i) {
    auto option = lower(line[i]);
    if (option == "justid") {
      out.only_ids = true;
      continue;
    }
    if (option != "count" || ++i == line.size())
      return reply::error(syntax_error);
    count = to_integer(line[i]).value_or(0);
    if (count < 1 || count > max_autoclaim_count)
      return reply::error("ERR COUNT must be > 0");
  }
  return {};
}

reply xautoclaim(database& db, const command_line& line) {
  auto min_idle_ms = parse_amount(line[4]);
  if (!min_idle_ms)
    return reply::error("ERR Invalid min-idle-time argument for XAUTOCLAIM");
  claim_options options{line[3], *min_idle_ms, db.context().latest_ms()};
  id_interval interval;
  auto count = default_autoclaim_count;
  auto error = parse_interval(line[5], "+", interval);
  if (!error.is_error())
    error = parse_autoclaim_options(line, count, options);
  if (error.is_error())
    return error;
  stream_key key{db, line[1]};
  auto* group = key.open_group(line[2]);
  if (group == nullptr)
    return no_key_or_group(key, line);
  claim claimed{*key, *group, options};
  std::vector<reply> dropped;
  auto attempts = count * autoclaim_attempts;
  auto cursor = min_id;
  group->visit_pending(all_consumers, interval, [&](const pending_entry& x) {
    if (attempts-- == 0 || count == 0) {
      cursor = x.id;
      return false;
    }
    if (claimed.drop_if_deleted(x))
      dropped.push_back(to_reply(x.id));
    else if (claimed.is_due(x))
      claimed.take(x);
    else
      return true;
    --count;
    return true;
  });
  if (!claimed.taken.empty() || key.add_idle_consumer(options.consumer)
      || !dropped.empty())
    key.store();
  auto result = reply::array({to_reply(cursor)});
  result.items.push_back(reply::array(std::move(claimed.taken)));
  result.items.push_back(reply::array(std::move(dropped)));
  return result;
}

} // namespace

void add_pending_commands(std::vector<command_spec>& out) {
  out.insert(
    out.end(),
    {command_spec{"xack", -4, command_flag::write, xack}.notifies(no_event),
     {"xpending", -3, command_flag::read, xpending},
     command_spec{"xclaim", -6, command_flag::write, xclaim}.notifies(no_event),
     command_spec{"xautoclaim", -6, command_flag::write, xautoclaim}.notifies(
       no_event)});
}

} // namespace covey::core::streams
