// SORT and SORT_RO.

#include "covey/core/base/bytes.hpp"
#include "covey/core/linearizable/rows/collection_parts.hpp"
#include "covey/core/linearizable/rows/hash_fields.hpp"
#include "covey/core/linearizable/rows/lists/row_list.hpp"
#include "covey/core/linearizable/rows/string_pieces.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/linearizable/linearizable_commands.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstdlib>

namespace covey::core::sorting {

namespace {

/// Its views point into the command line.
struct sort_options {
  bool descends = false;
  bool by_text = false;
  /// False after a BY pattern without an asterisk.
  bool sorts = true;
  int64_t offset = 0;
  /// Negative: all.
  int64_t count = -1;
  std::optional<std::string_view> by;
  std::vector<std::string_view> gets;
  std::optional<std::string_view> destination;
};

/// Returns an error, or nil.
reply parse_sort(const command_line& line, bool may_store, sort_options& out) {
  for (size_t i = 2; i < line.size(); ++i) {
    auto option = lower(line[i]);
    auto left = line.size() - i - 1;
    if (option == "asc" || option == "desc") {
      out.descends = option == "desc";
    } else if (option == "alpha") {
      out.by_text = true;
    } else if (option == "limit" && left >= 2) {
      auto offset = to_integer(line[++i]);
      auto count = to_integer(line[++i]);
      if (!offset || !count)
        return reply::error(not_an_integer);
      out.offset = std::max<int64_t>(*offset, 0);
      out.count = *count;
    } else if (option == "store" && may_store && left >= 1) {
      out.destination = line[++i];
    } else if (option == "by" && left >= 1) {
      out.by = line[++i];
      out.sorts = out.sorts && out.by->find('*') != std::string_view::npos;
    } else if (option == "get" && left >= 1) {
      out.gets.emplace_back(line[++i]);
    } else {
      return reply::error(syntax_error);
    }
  }
  if (out.gets.empty())
    out.gets.emplace_back("#");
  return {};
}

/// The first index and the end of what LIMIT selects from `size` elements.
std::pair<uint64_t, uint64_t> window_of(const sort_options& how,
                                        uint64_t size) {
  auto first = std::min(static_cast<uint64_t>(how.offset), size);
  return {first,
          first + std::min(static_cast<uint64_t>(how.count), size - first)};
}

/// Resolves the patterns of BY and GET. Some need no row, so their total size
/// has a limit of its own.
class pattern_reader {
public:
  explicit pattern_reader(database& db) : db_(db) {}

  /// A bulk string, or nil.
  reply read(std::string_view pattern, std::string_view element) {
    auto result = resolve(pattern, element);
    bytes_ += sizeof(reply) + pattern.size() + result.text.size();
    if (auto limit = db_.context().limits.bytes_read; bytes_ > limit)
      db_.fail(operation_status::too_large,
               "SORT needs more than " + std::to_string(limit >> 20)
                 + " MB and was not applied; use LIMIT or fewer patterns");
    hold_element(db_, result.text.size());
    return result;
  }

private:
  reply resolve(std::string_view pattern, std::string_view element) {
    if (pattern == "#")
      return reply::bulk(std::string{element});
    auto star = pattern.find('*');
    if (star == std::string_view::npos)
      return {};
    auto suffix = pattern.substr(star + 1);
    std::string_view field;
    if (auto arrow = suffix.find("->");
        arrow != std::string_view::npos && arrow + 2 < suffix.size()) {
      field = suffix.substr(arrow + 2);
      suffix = suffix.substr(0, arrow);
    }
    if (star + element.size() + suffix.size() > db_.context().limits.key_bytes)
      return {};
    auto head = find_with_value(
      db_, std::string{pattern.substr(0, star)}.append(element).append(suffix));
    auto kind = field.empty() ? value_kind::string : value_kind::hash;
    if (!head || head->kind != kind)
      return {};
    if (field.empty())
      return reply::bulk(std::move(head->value));
    hash_fields hash{db_, head};
    auto value = hash.find(field);
    return value ? reply::bulk(std::string{*value}) : reply{};
  }

  database& db_;
  size_t bytes_ = 0;
};

struct sort_entry {
  std::string element;
  double number = 0;
  /// With ALPHA and BY; nothing if the pattern names no value.
  std::optional<std::string> text{};
};

bool is_less_by_number(const sort_entry& x, const sort_entry& y) {
  return std::tie(x.number, x.element) < std::tie(y.number, y.element);
}

/// The elements in their own order: by index, by score, or bytewise.
std::vector<sort_entry> read_entries(database& db, const key_head& head) {
  collection_part all;
  read_part(db, head, 0, all);
  std::vector<sort_entry> result;
  for (const auto& [field, value] : all.sorted_items()) {
    auto is_list = head.kind == value_kind::list;
    auto& x
      = result.emplace_back(sort_entry{std::string{is_list ? value : field}});
    if (head.kind == value_kind::sorted_set) {
      auto bits = byte_reader{value}.u64();
      std::memcpy(&x.number, &bits, sizeof(bits));
    }
  }
  if (head.kind == value_kind::sorted_set)
    std::sort(result.begin(), result.end(), is_less_by_number);
  return result;
}

/// Accepts more than other commands do, such as an empty string.
std::optional<double> to_weight(const std::string& text) {
  char* end = nullptr;
  errno = 0;
  auto result = std::strtod(text.c_str(), &end);
  if (*end != '\0' || errno == ERANGE || std::isnan(result))
    return std::nullopt;
  return result;
}

/// Returns false if a weight is not a number.
bool sort_entries(database& db, const sort_options& how,
                  pattern_reader& patterns, std::vector<sort_entry>& entries) {
  for (auto& x : entries) {
    if (db.status() != operation_status::ok)
      return true;
    auto weight = patterns.read(how.by.value_or("#"), x.element);
    auto number = how.by_text ? 0 : to_weight(weight.text);
    if (!number)
      return false;
    x.number = *number;
    if (how.by_text && weight.what != reply::kind::nil)
      x.text = std::move(weight.text);
  }
  auto is_less = [&how](const sort_entry& x, const sort_entry& y) {
    return how.by_text ? x.text < y.text : is_less_by_number(x, y);
  };
  std::stable_sort(entries.begin(), entries.end(),
                   [&](const sort_entry& x, const sort_entry& y) {
                     return how.descends ? is_less(y, x) : is_less(x, y);
                   });
  return true;
}

/// The elements that LIMIT selects; nothing if a weight is not a number.
std::optional<std::vector<std::string>>
select_elements(database& db, const key_head& head, const sort_options& how,
                pattern_reader& patterns) {
  std::vector<std::string> result;
  auto [first, end] = window_of(how, head.size);
  if (!how.sorts && head.kind == value_kind::list) {
    lists::row_list list{db, head};
    for (auto i = first; i < end && db.status() == operation_status::ok; ++i) {
      result.emplace_back(list.at(how.descends ? head.size - 1 - i : i));
      hold_element(db, result.back().size());
    }
    return result;
  }
  auto entries = read_entries(db, head);
  if (how.sorts && !sort_entries(db, how, patterns, entries))
    return std::nullopt;
  if (!how.sorts && how.descends)
    std::reverse(entries.begin(), entries.end());
  for (auto i = first; i < end && i < entries.size(); ++i)
    result.push_back(std::move(entries[i].element));
  return result;
}

reply store_sorted(database& db, std::string_view key,
                   const std::vector<reply>& values) {
  lists::row_list list{db, std::nullopt};
  for (const auto& x : values) {
    db.admit_value(x.text.size());
    list.push(lists::side::right, x.text);
  }
  list.save(key, db.find(key));
  return reply::integer(static_cast<int64_t>(values.size()));
}

template <bool MayStore>
reply sort(database& db, const command_line& line) {
  sort_options how;
  if (auto error = parse_sort(line, MayStore, how); error.is_error())
    return error;
  std::vector<reply> values;
  if (auto head = db.find(line[1])) {
    if (head->kind != value_kind::list && head->kind != value_kind::set
        && head->kind != value_kind::sorted_set)
      return reply::error(wrong_kind);
    pattern_reader patterns{db};
    auto elements = select_elements(db, *head, how, patterns);
    if (!elements)
      return reply::error(
        "ERR One or more scores can't be converted into double");
    for (const auto& element : *elements)
      for (size_t i = 0;
           i < how.gets.size() && db.status() == operation_status::ok; ++i)
        values.push_back(patterns.read(how.gets[i], element));
  }
  return how.destination ? store_sorted(db, *how.destination, values)
                         : reply::array(std::move(values));
}

/// The source and the destination. Keys that patterns name are not declared.
std::vector<std::string_view> keys_of_sort(const command_line& line) {
  if (line.size() < 2)
    return {};
  sort_options how;
  parse_sort(line, true, how);
  if (how.destination)
    return {line[1], *how.destination};
  return {line[1]};
}

} // namespace

void add_sort_commands(std::vector<command_spec>& out) {
  out.insert(out.end(),
             {command_spec{"sort", -2,
                           command_flag::write | command_flag::reads_patterns,
                           sort<true>, one_key, keys_of_sort}
                .notifies("lsortstore"),
              {"sort_ro", -2, command_flag::reads_patterns, sort<false>}});
}

} // namespace covey::core::sorting
