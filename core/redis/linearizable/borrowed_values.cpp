#include "covey/core/redis/linearizable/borrowed_values.hpp"

#include "covey/core/base/text.hpp"
#include "covey/core/linearizable/rows/collection_parts.hpp"
#include "covey/core/linearizable/rows/remote_calls.hpp"
#include "covey/core/linearizable/rows/string_pieces.hpp"
#include "covey/core/redis/linearizable/linearizable_commands.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/core/redis/linearizable/spanning_calls.hpp"

#include <algorithm>

namespace covey::core::spanning {

namespace {

constexpr std::string_view lend_command = "value|lend";
constexpr std::string_view store_command = "value|store";
/// More would exceed the rows that one part of a transaction may write.
constexpr uint64_t max_lent_elements = 100'000;

/// The arguments are the key, and 1 if its content is needed. The reply is nil,
/// or the packed value and its expiry time.
reply lend(database& db, const command_line& line) {
  auto head = db.find(line[1]);
  if (!head)
    return {};
  auto is_string = head->kind == value_kind::string;
  auto is_wanted = line[2] == "1";
  if (is_wanted
      && head->size > (is_string ? remote_calls::max_bytes : max_lent_elements))
    db.fail(operation_status::too_large,
            "the command would copy more than "
              + std::to_string(max_lent_elements) + " elements or "
              + std::to_string(remote_calls::max_bytes >> 20)
              + " MB of one key between partitions, and was not applied"
              + hash_tag_advice);
  auto packed
    = !is_wanted ? std::string{}
      : is_string
        ? pack_string(find_with_value(db, line[1]).value_or(key_head{}).value)
        : pack_collection(db, *head);
  return reply::array(
    {reply::bulk(std::move(packed)),
     reply::integer(static_cast<int64_t>(head->expires_at_ms))});
}

/// The arguments are the key, the label of its change and the name of the
/// command, followed by a packed value and its expiry time unless the key is
/// deleted. The name outlives the operation.
reply store(database& db, const command_line& line) {
  auto& changes = db.notes().changes.items();
  auto first = changes.size();
  db.notes().command = line[3];
  if (line.size() == 6)
    store_packed(db, line[1], std::string{line[4]},
                 static_cast<uint64_t>(to_integer(line[5]).value_or(0)));
  else if (auto head = db.find(line[1]))
    db.remove(line[1], *head);
  for (auto i = first; i < changes.size(); ++i)
    if (changes[i].what < key_change::action::expired)
      changes[i].label = line[2];
  return reply::integer(0);
}

reply run_step(database& db, const std::vector<std::string>& line) {
  return on_rows::run(*on_rows::linearizable_commands().find(line[0]), db,
                      line);
}

/// A key whose content the command never reads, or empty.
std::string_view overwritten_key(const command_spec& spec,
                                 const std::vector<std::string_view>& keys) {
  if (!spec.has(command_flag::replaces_first | command_flag::replaces_last))
    return {};
  auto key
    = spec.has(command_flag::replaces_first) ? keys.front() : keys.back();
  return std::count(keys.begin(), keys.end(), key) == 1 ? key
                                                        : std::string_view{};
}

class no_rows final : public row_reader {
public:
  std::optional<std::string_view> get(std::string_view) override {
    return std::nullopt;
  }
  void scan(std::string_view, std::string_view, const row_visitor&) override {}
  void scan_backwards(std::string_view, std::string_view,
                      const row_visitor&) override {}
  bool failed() const override {
    return false;
  }
};

/// The partitions decide what has expired, and what may be stored.
execution_context context_in_memory(const execution_context& of_part) {
  execution_context result{of_part, {0, slot_count}};
  result.remote = nullptr;
  result.split = {};
  result.feed = {};
  result.eviction = {};
  result.may_expire = result.disk_full = result.read_only = false;
  result.over_quota = nullptr;
  result.records_changes = true;
  result.limits.value_bytes = remote_calls::max_bytes;
  result.limits.rows_written = operation_limits{}.rows_written;
  result.limits.bytes_written = operation_limits{}.bytes_written;
  return result;
}

/// The replies of `lend`.
using lent_values = std::map<std::string, reply, std::less<>>;

/// One run of a command on copies.
class scratch_run {
public:
  scratch_run(const execution_context& of_part, const lent_values& values)
    : context_(context_in_memory(of_part)), db_(rows_, {}, context_, notes_) {
    db_.hides_private_key = true;
    auto key_bytes = std::exchange(context_.limits.key_bytes, SIZE_MAX);
    for (const auto& [key, lent] : values)
      if (lent.items.size() == 2)
        store_packed(db_, key, lent.items[0].text,
                     static_cast<uint64_t>(lent.items[1].number));
    context_.limits.key_bytes = key_bytes;
    notes_.changes = change_list{};
  }

  /// Adds the keys that the command has used to `keys`.
  reply run(const command_spec& spec, const command_line& line,
            std::vector<std::string>& keys) {
    std::set<std::string> places;
    notes_.is_key_checked = false;
    notes_.locks.collect(&places);
    auto result = on_rows::run(spec, db_, line);
    if (!notes_.locks.collect(nullptr))
      db_.fail(operation_status::too_large, too_many_remote_calls_text());
    for (const auto& place : places)
      keys.emplace_back(public_name(row_key::key_at(place)).value_or(""));
    return result;
  }

  /// Passes the changes, or the failure, to the partitions.
  void write_back(const command_spec& spec, database& to) {
    auto was_draining = to.notes().is_draining;
    for (const auto& change : std::exchange(notes_.changes.items(), {})) {
      std::vector<std::string_view> line{store_command, change.key,
                                         change.label, spec.name};
      auto now = lend(db_, {lend_command, change.key, "1"});
      auto expiry = now.has_items() ? std::to_string(now.items[1].number) : "";
      if (now.has_items())
        line.insert(line.end(), {now.items[0].text, expiry});
      if (db_.status() != operation_status::ok)
        break;
      if (is_remote(to, change.key))
        call(to, change.key, {line.begin(), line.end()});
      else
        store(to, line);
      // RENAME deletes as much as it stores, so a full keyspace allows it.
      to.notes().is_draining = to.notes().is_draining || !now.has_items();
    }
    to.notes().is_draining = was_draining;
    if (db_.status() != operation_status::ok)
      to.fail(db_.status(), db_.error());
  }

private:
  no_rows rows_;
  execution_context context_;
  leader_notes notes_;
  database db_;
};

} // namespace

reply run_on_borrowed_values(const command_spec& spec, database& db,
                             const command_line& line) {
  auto named = spec.keys_in(line);
  auto overwritten = overwritten_key(spec, named);
  std::vector<std::string> keys{named.begin(), named.end()};
  lent_values values;
  auto is_missing = [&values](const std::string& key) {
    return values.count(key) == 0;
  };
  // SORT learns the keys of its patterns only from the values before them.
  while (db.status() == operation_status::ok) {
    for (const auto& key : std::exchange(keys, {}))
      if (is_missing(key))
        values[key] = run_step(
          db, {std::string{lend_command}, key, key == overwritten ? "0" : "1"});
    scratch_run scratch{db.context(), values};
    auto result = scratch.run(spec, line, keys);
    if (std::none_of(keys.begin(), keys.end(), is_missing)) {
      scratch.write_back(spec, db);
      return result;
    }
  }
  return {};
}

void add_borrowing_commands(std::vector<command_spec>& out) {
  namespace flag = command_flag;
  out.emplace_back(lend_command, 3, flag::hidden, lend);
  out.emplace_back(store_command, -4, flag::hidden | flag::write, store);
}

} // namespace covey::core::spanning
