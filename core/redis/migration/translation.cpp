#include "covey/core/redis/migration/translation.hpp"

#include "covey/core/base/text.hpp"
#include "covey/core/redis/migration/held_fields.hpp"

#include <algorithm>
#include <map>

namespace covey::core::migration {

namespace {

constexpr const char* idempotency_loss
  = "covey does not recognize a repeated XADD";
constexpr const char* reference_loss
  = "covey lacks DELREF and ACKED, so entries or pending entries may remain";

bool is_one_of(std::string_view word,
               std::initializer_list<std::string_view> all) {
  return std::find(all.begin(), all.end(), word) != all.end();
}

translation single(command x, std::string loss = {}) {
  translation result{{}, std::move(loss)};
  result.commands.push_back(std::move(x));
  return result;
}

/// `head`, followed by the words of `x` from `first` on.
command with_tail(command head, command& x, size_t first) {
  for (; first < x.size(); ++first)
    head.push_back(std::move(x[first]));
  return head;
}

/// The index of the first word after the key that is `keyword`, or the size.
size_t index_of(const command& x, std::string_view keyword, size_t first = 2) {
  while (first < x.size() && lower(x[first]) != keyword)
    ++first;
  return first;
}

/// `unit` is "ex", "px", "exat" or "pxat". The result is in milliseconds since
/// 1970, unless `number` is malformed.
std::string held_time(std::string_view unit, const std::string& number,
                      uint64_t now_ms) {
  auto parsed = to_integer(number);
  if (!parsed)
    return number;
  auto ms = *parsed;
  auto start = unit.size() == 2 ? static_cast<int64_t>(now_ms) : 0;
  if (__builtin_mul_overflow(ms, unit.front() == 'e' ? 1000 : 1, &ms)
      || __builtin_add_overflow(ms, start, &ms))
    ms = *parsed < 0 ? 0 : INT64_MAX;
  return std::to_string(
    held_expiry(static_cast<uint64_t>(std::max<int64_t>(ms, 1))));
}

/// Of the options of SET from `first` on, those about expiry.
command expiry_options(const command& x, size_t first, uint64_t now_ms) {
  for (auto i = first; i < x.size(); ++i) {
    auto option = lower(x[i]);
    if (option == "keepttl")
      return {"KEEPTTL"};
    if (is_one_of(option, {"ex", "px", "exat", "pxat"}) && i + 1 < x.size())
      return {"PXAT", held_time(option, x[i + 1], now_ms)};
    if (is_one_of(option, {"ifeq", "ifne", "ifdeq", "ifdne"}))
      ++i;
  }
  return {};
}

command set_command(std::string& key, std::string& value, command options) {
  command result{"SET"};
  result.push_back(std::move(key));
  result.push_back(std::move(value));
  return with_tail(std::move(result), options, 0);
}

translation translate_msetex(command& x, uint64_t now_ms) {
  auto count = static_cast<uint64_t>(to_integer(x[1]).value_or(0));
  if (count == 0 || count > (x.size() - 2) / 2)
    return single(std::move(x));
  auto options = expiry_options(x, 2 + count * 2, now_ms);
  translation result;
  for (size_t i = 1; i <= count; ++i)
    result.commands.push_back(set_command(x[i * 2], x[i * 2 + 1], options));
  return result;
}

translation translate_restore(command& x, uint64_t now_ms) {
  auto is_absolute = index_of(x, "absttl", 4) < x.size();
  if (x[2] != "0")
    x[2] = held_time(is_absolute ? "pxat" : "px", x[2], now_ms);
  x.resize(4);
  x[3] = hold_fields_of_payload(std::move(x[3]));
  x.front() = "RESTORE";
  x.insert(x.end(), {"REPLACE", "ABSTTL"});
  return single(std::move(x));
}

/// XADD and XTRIM. The source has made an approximate trim exact.
translation translate_trim(command& x) {
  command result{x[0], x[1]};
  command trim;
  std::string loss;
  auto keeps_unacknowledged = false;
  size_t i = 2;
  for (; i < x.size(); ++i) {
    auto option = lower(x[i]);
    if (is_one_of(option, {"maxlen", "minid"}) && i + 1 < x.size()) {
      i += is_one_of(x[i + 1], {"=", "~"}) && i + 2 < x.size() ? 2 : 1;
      trim = {option, x[i]};
    } else if (is_one_of(option, {"idmp", "idmpauto"})) {
      i += option == "idmp" ? 2 : 1;
      loss = idempotency_loss;
    } else if (is_one_of(option, {"delref", "acked"})) {
      keeps_unacknowledged = option == "acked";
      loss = reference_loss;
    } else if (option == "limit") {
      ++i;
    } else if (!is_one_of(option, {"keepref", "nomkstream"})) {
      break;
    }
  }
  if (keeps_unacknowledged && i >= x.size())
    return {{}, loss};
  if (!keeps_unacknowledged)
    result = with_tail(std::move(result), trim, 0);
  return single(with_tail(std::move(result), x, i), loss);
}

/// XDELEX key [mode] IDS n id... and XACKDEL key group [mode] IDS n id...
translation translate_entry_deletion(command& x, bool acknowledges) {
  size_t options = acknowledges ? 3 : 2;
  auto ids = index_of(x, "ids", options) + 2;
  if (ids >= x.size())
    return single(std::move(x));
  auto count = static_cast<uint64_t>(to_integer(x[ids - 1]).value_or(0));
  auto has = [&](std::string_view mode) {
    return index_of(x, mode, options) < x.size();
  };
  auto with_ids = [&](command head) {
    for (auto i = ids; i < x.size() && i - ids < count; ++i)
      head.push_back(x[i]);
    return head;
  };
  translation result{{}, has("delref") || has("acked") ? reference_loss : ""};
  if (acknowledges)
    result.commands.push_back(with_ids({"XACK", x[1], x[2]}));
  if (!has("acked"))
    result.commands.push_back(with_ids({"XDEL", x[1]}));
  return result;
}

/// Removes `FIELDS count ...` from `x`, and returns what followed the count.
/// Options may stand before it, from `first` on, and after it. Each field has
/// `width` words. Empty if `x` is malformed.
command take_fields(command& x, size_t first, size_t width) {
  auto keyword = index_of(x, "fields", first);
  if (keyword + 2 >= x.size())
    return {};
  auto count = static_cast<uint64_t>(to_integer(x[keyword + 1]).value_or(0));
  if (count == 0 || count > (x.size() - keyword - 2) / width)
    return {};
  auto begin = x.begin() + static_cast<ptrdiff_t>(keyword);
  auto end = begin + static_cast<ptrdiff_t>(2 + count * width);
  command result(std::make_move_iterator(begin + 2),
                 std::make_move_iterator(end));
  x.erase(begin, end);
  return result;
}

/// HEXPIRE and its kin. The conditions stay, because they may have held for
/// only some of the fields.
translation translate_field_expiry(command& x, std::string_view unit,
                                   uint64_t now_ms) {
  auto fields = take_fields(x, 3, 1);
  if (fields.empty())
    return single(std::move(x));
  x[0] = "HPEXPIREAT";
  x[2] = held_time(unit, x[2], now_ms);
  return single(with_fields(std::move(x), fields));
}

/// HSETEX, HGETEX and HGETDEL.
translation translate_fields(command& x, const std::string& name,
                             uint64_t now_ms) {
  auto words = take_fields(x, 2, name == "hsetex" ? 2 : 1);
  if (words.empty())
    return single(std::move(x));
  auto expiry = expiry_options(x, 2, now_ms);
  if (name == "hgetdel")
    return single(with_tail({"HDEL", x[1]}, words, 0));
  if (name == "hgetex" && expiry.size() == 2)
    return single(with_fields({"HPEXPIREAT", x[1], expiry[1]}, words));
  if (name == "hgetex")
    return index_of(x, "persist") < x.size()
             ? single(with_fields({"HPERSIST", x[1]}, words))
             : translation{};
  if (expiry.empty())
    return single(with_tail({"HSET", x[1]}, words, 0));
  auto head = with_tail({"HSETEX", x[1]}, expiry, 0);
  head.insert(head.end(), {"FIELDS", std::to_string(words.size() / 2)});
  return single(with_tail(std::move(head), words, 0));
}

/// The result may be applied twice.
translation translate_function(command& x) {
  auto action = x.size() > 1 ? lower(x[1]) : "";
  x.front() = "FUNCTION";
  if (action == "load" && x.size() > 2)
    return single({"FUNCTION", "LOAD", "REPLACE", std::move(x.back())});
  if (action == "restore" && x.size() > 2) {
    auto flushes = index_of(x, "flush", 3) < x.size();
    return single(
      {"FUNCTION", "RESTORE", std::move(x[2]), flushes ? "FLUSH" : "REPLACE"});
  }
  if (action == "delete")
    x[1] = "DELETE";
  return single(std::move(x));
}

} // namespace

uint64_t held_expiry(uint64_t at_ms) {
  return at_ms == 0 || at_ms >= 2 * expiry_hold_ms
           ? at_ms
           : std::min(at_ms, expiry_hold_ms - 1) + expiry_hold_ms;
}

uint64_t released_expiry(uint64_t at_ms) {
  return at_ms > expiry_hold_ms && at_ms < 2 * expiry_hold_ms
           ? at_ms - expiry_hold_ms
           : at_ms;
}

command with_fields(command head, const std::vector<std::string>& fields) {
  head.insert(head.end(), {"FIELDS", std::to_string(fields.size())});
  head.insert(head.end(), fields.begin(), fields.end());
  return head;
}

command field_expiry_command(const std::string& key, uint64_t at_ms,
                             const std::vector<std::string>& fields) {
  return with_fields({"HPEXPIREAT", key, std::to_string(held_expiry(at_ms))},
                     fields);
}

translation translate(command x, uint64_t now_ms) {
  static const std::map<std::string_view, std::string_view> expiry_units{
    {"expire", "ex"},
    {"pexpire", "px"},
    {"expireat", "exat"},
    {"pexpireat", "pxat"}};
  auto name = lower(x.front());
  if (is_one_of(name, {"ping", "replconf", "publish", "spublish"})
      || (name == "script" && index_of(x, "load", 1) != 1))
    return {};
  if (name == "flushdb")
    return single({"FLUSHDB"});
  if (name == "function")
    return translate_function(x);
  if (x.size() < 3)
    return single(name == "delex" ? with_tail({"DEL"}, x, 1) : std::move(x));
  if (auto unit = expiry_units.find(name); unit != expiry_units.end())
    return single({"PEXPIREAT", x[1], held_time(unit->second, x[2], now_ms)});
  if (name == "set")
    return single(set_command(x[1], x[2], expiry_options(x, 3, now_ms)));
  if (is_one_of(name, {"setex", "psetex"}) && x.size() == 4)
    return single(set_command(
      x[1], x[3],
      {"PXAT", held_time(name == "setex" ? "ex" : "px", x[2], now_ms)}));
  if (name == "msetnx")
    return single(with_tail({"MSET"}, x, 1));
  if (name == "msetex")
    return translate_msetex(x, now_ms);
  if (name == "delex")
    return single({"DEL", x[1]});
  if (is_one_of(name, {"restore", "restore-asking"}) && x.size() >= 4)
    return translate_restore(x, now_ms);
  if (is_one_of(name, {"xadd", "xtrim"}))
    return translate_trim(x);
  if (is_one_of(name, {"xdelex", "xackdel"}))
    return translate_entry_deletion(x, name == "xackdel");
  if (is_one_of(name, {"xcfgset", "xidmprecord"}))
    return {{}, idempotency_loss};
  if (auto unit
      = expiry_units.find(std::string_view{name}.substr(name.empty() ? 0 : 1));
      unit != expiry_units.end() && name.front() == 'h')
    return translate_field_expiry(x, unit->second, now_ms);
  if (is_one_of(name, {"hsetex", "hgetex", "hgetdel"}))
    return translate_fields(x, name, now_ms);
  return single(std::move(x));
}

} // namespace covey::core::migration
