// HEXPIRE, HTTL, HPERSIST and their variants, HGETEX, HSETEX and HGETDEL. Where
// Redis and Valkey differ in replies, these follow Valkey 9, except in the
// latest time and in the rounding to seconds.

#include "covey/core/linearizable/rows/hash_fields.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/expiry_conditions.hpp"
#include "covey/core/redis/linearizable/linearizable_commands.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/core/redis/rdb/payload.hpp"

#include <algorithm>

namespace covey::core::expiring_fields {

namespace {

constexpr const char* wrong_field_count
  = "ERR numfields should be greater than 0 and match the provided number of "
    "fields";

// The replies for one field.
constexpr int64_t no_such_field = -2;
constexpr int64_t has_no_expiry = -1;
constexpr int64_t condition_failed = 0;
constexpr int64_t was_changed = 1;
constexpr int64_t was_deleted = 2;

/// `FIELDS count field ...` at the end of a command line.
struct field_list {
  /// The index of the word FIELDS, or the size of the line.
  size_t keyword = 0;

  /// The options before it begin at index `first`.
  field_list(const command_line& line, size_t first) : keyword(first) {
    while (keyword < line.size() && lower(line[keyword]) != "fields")
      ++keyword;
  }
  size_t first() const {
    return keyword + 2;
  }
  /// Returns an error text, or null. Each field takes `width` arguments.
  const char* check(const command_line& line, size_t width = 1) const {
    if (first() > line.size())
      return wrong_field_count;
    auto count = to_integer(line[keyword + 1]);
    auto rest = line.size() - first();
    return !count ? not_an_integer
           : *count < 1 || rest % width != 0
               || static_cast<uint64_t>(*count) != rest / width
             ? wrong_field_count
             : nullptr;
  }
};

/// A time as a command has given it.
struct given_time {
  int64_t ms = 0;
  bool is_relative = false;

  /// `unit` is "ex", "px", "exat" or "pxat". Returns an error, or nil.
  reply read(const database& db, const command_line& line,
             std::string_view unit, std::string_view text) {
    auto number = to_integer(text);
    if (!number)
      return reply::error(not_an_integer);
    is_relative = unit.size() == 2;
    // An import sends this unit. It postpones all times by 3,000 years until it
    // ends, and its source may be Valkey, which has no limit.
    auto is_exempt = unit == "pxat";
    int64_t end = 0;
    auto start
      = static_cast<int64_t>(is_relative ? db.context().latest_ms() : 0);
    if (*number < 0
        || __builtin_mul_overflow(*number, unit.front() == 'e' ? 1000 : 1, &ms)
        || __builtin_add_overflow(ms, start, &end)
        || (static_cast<uint64_t>(end) > rdb::max_field_expiry_ms
            && !is_exempt))
      return reply::error("ERR invalid expire time in '" + lower(line[0])
                          + "' command");
    return {};
  }
};

/// The hash of one command.
class edited_hash {
public:
  edited_hash(database& db, const command_line& line)
    : edited_hash(db, line[1], db.find(line[1])) {}

  bool has_wrong_type() const {
    return head_ && head_->kind != value_kind::hash;
  }
  bool exists() const {
    return head_.has_value();
  }
  /// What counts from this time does not end early.
  uint64_t latest_ms() const {
    return std::max(db_.context().latest_ms(), fields.now_ms());
  }
  /// Milliseconds since 1970; never 0.
  uint64_t end_of(const given_time& x) const {
    auto ms = static_cast<uint64_t>(x.ms);
    if (!x.is_relative || ms == 0)
      return std::max<uint64_t>(x.is_relative ? fields.now_ms() : ms, 1);
    return std::min<uint64_t>(latest_ms() + ms, INT64_MAX);
  }
  bool has_passed(uint64_t end_ms) const {
    return end_ms != 0 && end_ms <= fields.now_ms();
  }
  /// For a field that exists. An `end_ms` of 0 removes its expiry.
  int64_t set_expiry(std::string_view field, const hash_value& old,
                     uint64_t end_ms) {
    if (has_passed(end_ms))
      return erase(field) ? was_deleted : no_such_field;
    if (end_ms == 0 && old.expires_at_ms == 0)
      return has_no_expiry;
    fields.set_expiry(field, {old.bytes, end_ms});
    events = end_ms != 0 ? "hhexpire" : "hhpersist";
    return was_changed;
  }
  bool erase(std::string_view field) {
    events = "hhdel";
    return fields.erase(field);
  }
  /// Stores the hash, and returns `result`.
  reply finish(reply result) {
    auto& changes = db_.notes().changes.items();
    auto earlier = changes.size();
    fields.save(key_, head_);
    if (changes.size() > earlier)
      changes.back().label
        = std::string{events} + (fields.size() == 0 ? " gdel" : "");
    return result;
  }

  hash_fields fields;
  /// The keyspace notifications of the changes, as in `command_spec`.
  std::string_view events;

private:
  edited_hash(database& db, std::string_view key, std::optional<key_head> head)
    : fields(db, head && head->kind == value_kind::hash ? head : std::nullopt),
      db_(db), key_(key), head_(std::move(head)) {}

  database& db_;
  std::string_view key_;
  std::optional<key_head> head_;
};

/// Replies with `f(hash, field, value)` for each field. The value is empty if
/// the field does not exist.
template <class F>
reply for_each_field(database& db, const command_line& line,
                     const field_list& list, F f) {
  edited_hash hash{db, line};
  if (hash.has_wrong_type())
    return reply::error(wrong_kind);
  auto result = reply::array();
  for (auto i = list.first(); i < line.size(); ++i) {
    result.items.push_back(
      f(hash, line[i], hash.fields.find_with_expiry(line[i])));
    if (!hold_element(db, result.items.back().text.size()))
      break;
  }
  return hash.finish(std::move(result));
}

using found_value = std::optional<hash_value>;

reply bytes_of(const found_value& x) {
  return x ? reply::bulk(std::string{x->bytes}) : reply{};
}

reply expire_in(std::string_view unit, database& db, const command_line& line) {
  field_list list{line, 3};
  expiry_conditions only;
  given_time time;
  if (list.keyword < line.size())
    if (auto why = only.read(line, list.keyword); !why.empty())
      return reply::error(std::move(why));
  if (const auto* error = list.check(line))
    return reply::error(error);
  if (auto error = time.read(db, line, unit, line[2]); error.is_error())
    return error;
  return for_each_field(
    db, line, list,
    [&](edited_hash& hash, std::string_view field, const found_value& old) {
      auto end_ms = hash.end_of(time);
      return reply::integer(
        !old ? no_such_field
        : only.hold(old->expires_at_ms, static_cast<int64_t>(end_ms))
          ? hash.set_expiry(field, *old, end_ms)
          : condition_failed);
    });
}

template <bool InSeconds, bool IsRelative>
reply hexpire(database& db, const command_line& line) {
  return expire_in(InSeconds ? (IsRelative ? "ex" : "exat")
                             : (IsRelative ? "px" : "pxat"),
                   db, line);
}

/// For the commands without options. Returns an error text, or null.
const char* check_plain(const command_line& line, const field_list& list) {
  return list.keyword == 2 ? list.check(line) : syntax_error;
}

template <bool InSeconds, bool IsRelative>
reply httl(database& db, const command_line& line) {
  field_list list{line, 2};
  if (const auto* error = check_plain(line, list))
    return reply::error(error == wrong_field_count ? syntax_error : error);
  return for_each_field(
    db, line, list,
    [](edited_hash& hash, std::string_view, const found_value& x) {
      if (!x || x->expires_at_ms == 0)
        return reply::integer(x ? has_no_expiry : no_such_field);
      auto ms = x->expires_at_ms;
      // A field that has not expired never reports 0.
      ms -= IsRelative ? std::min(ms - 1, hash.latest_ms()) : 0;
      return reply::integer(
        static_cast<int64_t>(InSeconds ? (ms + 999) / 1000 : ms));
    });
}

reply hpersist(database& db, const command_line& line) {
  field_list list{line, 2};
  if (const auto* error = check_plain(line, list))
    return reply::error(error);
  return for_each_field(
    db, line, list,
    [](edited_hash& hash, std::string_view field, const found_value& old) {
      return reply::integer(old ? hash.set_expiry(field, *old, 0)
                                : no_such_field);
    });
}

reply hgetdel(database& db, const command_line& line) {
  field_list list{line, 2};
  if (const auto* error = check_plain(line, list))
    return reply::error(error);
  return for_each_field(
    db, line, list,
    [](edited_hash& hash, std::string_view field, const found_value& old) {
      if (old)
        hash.erase(field);
      return bytes_of(old);
    });
}

/// The options of HGETEX and HSETEX.
struct field_options {
  /// A unit, "persist", "keepttl", or empty.
  std::string expiry;
  given_time time;
  /// "fnx", "fxx" or empty, and "nx", "xx" or empty.
  std::string of_fields;
  std::string of_key;

  bool has_time() const {
    return !expiry.empty() && expiry != "persist" && expiry != "keepttl";
  }
  /// Returns an error, or nil.
  reply read(database& db, const command_line& line, const field_list& list,
             bool sets_values) {
    std::optional<std::string_view> number;
    for (size_t i = 2; i < list.keyword && list.keyword < line.size(); ++i) {
      auto word = lower(line[i]);
      auto is_unit
        = word == "ex" || word == "px" || word == "exat" || word == "pxat";
      auto* group = is_unit || word == (sets_values ? "keepttl" : "persist")
                      ? &expiry
                    : !sets_values                   ? nullptr
                    : word == "fnx" || word == "fxx" ? &of_fields
                    : word == "nx" || word == "xx"   ? &of_key
                                                     : nullptr;
      if (group == nullptr || (!group->empty() && *group != word)
          || (is_unit && ++i == list.keyword))
        return reply::error(syntax_error);
      *group = word;
      number = is_unit ? line[i] : number;
    }
    if (const auto* error = list.check(line, sets_values ? 2 : 1))
      return reply::error(error);
    return number ? time.read(db, line, expiry, *number) : reply{};
  }
};

reply hgetex(database& db, const command_line& line) {
  field_list list{line, 2};
  field_options options;
  if (auto error = options.read(db, line, list, false); error.is_error())
    return error;
  return for_each_field(
    db, line, list,
    [&](edited_hash& hash, std::string_view field, const found_value& old) {
      if (old && !options.expiry.empty())
        hash.set_expiry(field, *old,
                        options.has_time() ? hash.end_of(options.time) : 0);
      return bytes_of(old);
    });
}

reply hsetex(database& db, const command_line& line) {
  field_list list{line, 2};
  field_options options;
  if (auto error = options.read(db, line, list, true); error.is_error())
    return error;
  edited_hash hash{db, line};
  if (hash.has_wrong_type())
    return reply::error(wrong_kind);
  if (options.of_key == (hash.exists() ? "nx" : "xx"))
    return reply::integer(0);
  for (auto i = list.first(); i < line.size() && !options.of_fields.empty();
       i += 2)
    if (options.of_fields == (hash.fields.find(line[i]) ? "fnx" : "fxx"))
      return reply::integer(0);
  auto end_ms = options.has_time() ? hash.end_of(options.time) : 0;
  hash.events = end_ms != 0 ? "hhset hhexpire" : "hhset";
  for (auto i = list.first(); i < line.size(); i += 2)
    if (hash.has_passed(end_ms))
      hash.erase(line[i]);
    else if (options.expiry == "keepttl")
      hash.fields.update(line[i], line[i + 1]);
    else
      hash.fields.put(line[i], hash_value{line[i + 1], end_ms});
  return hash.finish(reply::integer(1));
}

} // namespace

void add_field_expiry_commands(std::vector<command_spec>& out) {
  namespace flag = command_flag;
  constexpr auto edits = flag::write | flag::never_grows;
  out.insert(out.end(), {{"hexpire", -6, edits, hexpire<true, true>},
                         {"hpexpire", -6, edits, hexpire<false, true>},
                         {"hexpireat", -6, edits, hexpire<true, false>},
                         {"hpexpireat", -6, edits, hexpire<false, false>},
                         {"httl", -5, flag::read, httl<true, true>},
                         {"hpttl", -5, flag::read, httl<false, true>},
                         {"hexpiretime", -5, flag::read, httl<true, false>},
                         {"hpexpiretime", -5, flag::read, httl<false, false>},
                         {"hpersist", -5, edits, hpersist},
                         {"hgetdel", -5, edits, hgetdel},
                         {"hgetex", -5, edits, hgetex},
                         {"hsetex", -6, flag::write, hsetex}});
}

} // namespace covey::core::expiring_fields
