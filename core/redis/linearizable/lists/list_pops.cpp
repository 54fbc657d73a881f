// List commands that pop or move elements, and their blocking forms.

#include "covey/core/linearizable/rows/lists/row_list.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/keyspace_events.hpp"
#include "covey/core/redis/linearizable/linearizable_commands.hpp"
#include "covey/core/redis/linearizable/multi_pop.hpp"
#include "covey/core/redis/linearizable/spanning_calls.hpp"

namespace covey::core::lists {

namespace {

/// All clients that wait for a list compete for its elements.
constexpr const char* wait_queue = "list";
/// Elements would be lost if their reply were too large to be delivered.
constexpr size_t max_popped_bytes = 16 << 20;

std::optional<side> to_side(std::string_view text) {
  auto name = lower(text);
  if (name != "left" && name != "right")
    return std::nullopt;
  return name == "left" ? side::left : side::right;
}

/// Returns an array of up to `count` elements, or an error, or a null array if
/// the key does not exist.
reply pop_some(database& db, std::string_view key, side from, uint64_t count) {
  if (spanning::is_remote(db, key))
    return spanning::call(db, key,
                          {from == side::left ? "lpop" : "rpop",
                           std::string{key}, std::to_string(count)},
                          reply::null_array());
  auto head = db.find(key);
  if (!head)
    return reply::null_array();
  if (head->kind != value_kind::list)
    return reply::error(wrong_kind);
  row_list list{db, head};
  auto result = reply::array();
  size_t bytes = 0;
  while (result.items.size() < count && list.size() > 0
         && db.status() == operation_status::ok) {
    result.items.push_back(reply::bulk(list.pop(from)));
    bytes += result.items.back().text.size();
    if (bytes > max_popped_bytes && result.items.size() > 1)
      db.fail(operation_status::too_large,
              "the command pops more than "
                + std::to_string(max_popped_bytes >> 20)
                + " MB and was not applied; use a smaller count");
  }
  if (count == 0)
    return result;
  note_take(db, key, wait_queue, list.size());
  list.save(key, head);
  return result;
}

/// Returns the element, or an error, or nil.
reply pop_one(database& db, std::string_view key, side from) {
  auto result = pop_some(db, key, from, 1);
  if (result.is_error())
    return result;
  return result.items.empty() ? reply{} : std::move(result.items.front());
}

reply with_key(std::string_view key, reply popped) {
  if (popped.is_error())
    return popped;
  auto result = reply::array({reply::bulk(key)});
  result.items.push_back(std::move(popped));
  return result;
}

template <side From>
reply pop(database& db, const command_line& line) {
  if (line.size() == 2)
    return pop_one(db, line[1], From);
  if (line.size() > 3)
    return wrong_arity(line[0]);
  auto count = to_integer(line[2]).value_or(-1);
  if (count < 0)
    return reply::error("ERR value is out of range, must be positive");
  return pop_some(db, line[1], From, static_cast<uint64_t>(count));
}

template <side From>
reply blocking_pop(database& db, const command_line& line) {
  uint64_t timeout_ms = 0;
  if (auto error = on_rows::parse_timeout(line.back(), timeout_ms);
      error.is_error())
    return error;
  for (size_t i = 1; i + 1 < line.size(); ++i)
    if (auto x = pop_one(db, line[i], From); x.what != reply::kind::nil)
      return with_key(line[i], std::move(x));
  db.block({{line.begin() + 1, line.end() - 1}, timeout_ms, wait_queue});
  return reply::null_array();
}

template <bool Blocks>
reply pop_from_first(database& db, const command_line& line) {
  on_rows::multi_pop how;
  uint64_t timeout_ms = 0;
  auto error
    = on_rows::parse_multi_pop(line, Blocks ? 2 : 1, {"left", "right"}, how);
  if (Blocks && !error.is_error())
    error = on_rows::parse_timeout(line[1], timeout_ms);
  if (error.is_error())
    return error;
  auto from = how.from_front ? side::left : side::right;
  for (const auto& key : how.keys)
    if (auto x = pop_some(db, key, from, how.count); x.what != reply::kind::nil)
      return with_key(key, std::move(x));
  if (Blocks)
    db.block({std::move(how.keys), timeout_ms, wait_queue});
  return reply::null_array();
}

/// The hidden commands that end a move from another partition. Unlike LPUSH and
/// RPUSH, they work on a full disk.
constexpr std::string_view left_arrival = "lmove|lpush";
constexpr std::string_view right_arrival = "lmove|rpush";

reply push_moved(database& db, std::string_view key, side to,
                 std::string_view element) {
  if (spanning::is_remote(db, key))
    return spanning::call(
      db, key,
      {std::string{to == side::left ? left_arrival : right_arrival},
       std::string{key}, std::string{element}});
  auto head = db.find(key);
  if (head && head->kind != value_kind::list)
    return reply::error(wrong_kind);
  row_list list{db, head};
  list.push(to, element);
  list.save(key, head);
  return {};
}

template <side To>
reply arrive(database& db, const command_line& line) {
  db.notes().command = "lmove";
  return push_moved(db, line[1], To, line[2]);
}

reply move_between_partitions(database& db, const command_line& line, side from,
                              side to) {
  constexpr auto list = value_kind::list;
  auto source = spanning::kind_of_key(db, line[1], list);
  if (!source)
    return {};
  if (source != list
      || spanning::kind_of_key(db, line[2], list).value_or(list) != list)
    return reply::error(wrong_kind);
  auto element = pop_one(db, line[1], from);
  if (element.what == reply::kind::bulk)
    push_moved(db, line[2], to, element.text);
  return element;
}

/// Adds no data, so consumers can drain a queue even if the disk is full.
reply move_element(database& db, const command_line& line, side from, side to) {
  if (spanning::is_remote(db, line[1]) || spanning::is_remote(db, line[2]))
    return move_between_partitions(db, line, from, to);
  auto source = db.find(line[1]);
  if (!source)
    return {};
  auto target = db.find(line[2]);
  if (source->kind != value_kind::list
      || (target && target->kind != value_kind::list))
    return reply::error(wrong_kind);
  row_list list{db, source};
  auto element = list.pop(from);
  note_take(db, line[1], wait_queue,
            list.size() + (line[1] == line[2] ? 1 : 0));
  if (line[1] == line[2]) {
    list.push(to, element);
  } else {
    row_list other{db, target};
    other.push(to, element);
    other.save(line[2], target);
  }
  list.save(line[1], source);
  return reply::bulk(std::move(element));
}

reply move_or_block(database& db, const command_line& line, side from,
                    side to) {
  uint64_t timeout_ms = 0;
  if (auto error = on_rows::parse_timeout(line.back(), timeout_ms);
      error.is_error())
    return error;
  auto result = move_element(db, line, from, to);
  if (result.what == reply::kind::nil)
    db.block({{std::string{line[1]}}, timeout_ms, wait_queue});
  return result;
}

using move_function = reply(database&, const command_line&, side, side);

template <move_function* Move>
reply lmove(database& db, const command_line& line) {
  auto from = to_side(line[3]);
  auto to = to_side(line[4]);
  return from && to ? Move(db, line, *from, *to) : reply::error(syntax_error);
}

template <move_function* Move>
reply rpoplpush(database& db, const command_line& line) {
  return Move(db, line, side::right, side::left);
}

} // namespace

void add_list_pops(std::vector<command_spec>& out) {
  namespace flag = command_flag;
  constexpr uint64_t takes
    = flag::write | flag::takes_elements | flag::reaches_keys;
  constexpr uint64_t moves = takes | flag::blocking;
  constexpr uint64_t pops = moves | flag::outwaits_type;
  constexpr uint64_t arrives = flag::write | flag::hidden;
  constexpr key_positions two_keys{1, 2, 1};
  constexpr key_positions before_timeout{1, -2, 1};
  out.insert(
    out.end(),
    {{"lpop", -2, flag::write | flag::takes_elements, pop<side::left>},
     {"rpop", -2, flag::write | flag::takes_elements, pop<side::right>},
     command_spec{"lmpop", -4, takes, pop_from_first<false>,
                  on_rows::counted_keys}
       .notifies(list_pop_events),
     command_spec{"lmove", 5, takes, lmove<move_element>, two_keys}.notifies(
       list_move_events),
     command_spec{"rpoplpush", 3, takes, rpoplpush<move_element>, two_keys}
       .notifies(list_move_events),
     command_spec{left_arrival, 3, arrives, arrive<side::left>}.notifies(
       "llpush"),
     command_spec{right_arrival, 3, arrives, arrive<side::right>}.notifies(
       "lrpush"),
     command_spec{"blpop", -3, pops, blocking_pop<side::left>, before_timeout}
       .notifies("llpop"),
     command_spec{"brpop", -3, pops, blocking_pop<side::right>, before_timeout}
       .notifies("lrpop"),
     command_spec{"blmpop", -5, pops, pop_from_first<true>,
                  on_rows::counted_keys_after_one}
       .notifies(list_pop_events),
     command_spec{"blmove", 6, moves, lmove<move_or_block>, two_keys}.notifies(
       list_move_events),
     command_spec{"brpoplpush", 4, moves, rpoplpush<move_or_block>, two_keys}
       .notifies(list_move_events)});
}

} // namespace covey::core::lists
