#include "covey/core/redis/migration/translation.hpp"

#include "covey/core/base/text.hpp"

#include <algorithm>
#include <map>

namespace covey::core::migration {

namespace {

constexpr const char* field_expiry_loss
  = "its fields stay without an expiry time";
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

/// HSETEX and HGETDEL: key [options] FIELDS n ...
translation translate_fields(command& x, const char* name) {
  auto fields = index_of(x, "fields");
  if (fields + 2 >= x.size())
    return single(std::move(x));
  auto expires = false;
  for (size_t i = 2; i < fields; ++i)
    expires = expires || is_one_of(lower(x[i]), {"ex", "px", "exat", "pxat"});
  return single(with_tail({name, x[1]}, x, fields + 2),
                expires ? field_expiry_loss : "");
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
  if (is_one_of(name, {"ping", "replconf", "publish", "spublish", "hpersist"})
      || (name == "script" && index_of(x, "load", 1) != 1))
    return {};
  if (name == "flushdb")
    return single({"FLUSHDB"});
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
  if (is_one_of(name, {"hexpire", "hpexpire", "hexpireat", "hpexpireat"}))
    return {{}, field_expiry_loss};
  if (is_one_of(name, {"hsetex", "hgetdel"}))
    return translate_fields(x, name == "hsetex" ? "HSET" : "HDEL");
  return single(std::move(x));
}

} // namespace covey::core::migration
