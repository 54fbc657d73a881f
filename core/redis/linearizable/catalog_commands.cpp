#include "covey/core/redis/linearizable/catalog_commands.hpp"

#include "covey/core/linearizable/rows/string_pieces.hpp"
#include "covey/core/redis/function_catalog.hpp"

namespace covey::core::function_store {

namespace {

static_assert(function_catalog_key == private_key);

/// Lets a database reach the catalog's key.
class private_access {
public:
  explicit private_access(database& db)
    : db_(db), was_hidden_(std::exchange(db.hides_private_key, false)) {}
  ~private_access() {
    db_.hides_private_key = was_hidden_;
  }
  private_access(const private_access&) = delete;
  private_access& operator=(const private_access&) = delete;

private:
  database& db_;
  bool was_hidden_;
};

reply read_catalog(database& db, const command_line& line) {
  private_access access{db};
  auto value = find_with_value(db, line[1]).value_or(key_head{}).value;
  return version_of(value) == line[2] ? reply::integer(1)
                                      : reply::bulk(std::move(value));
}

reply write_catalog(database& db, const command_line& line) {
  private_access access{db};
  auto old = find_with_value(db, line[1]);
  auto value = old ? std::string_view{old->value} : std::string_view{};
  if (version_of(value) != line[2])
    return reply::integer(0);
  if (line[3].size() > value.size())
    db.admit_value(line[3].size());
  // The keyspace's default TTL does not apply.
  if (!line[3].empty())
    db.store(line[1], {value_kind::string, {}, 0, std::string{line[3]}}, old);
  else if (old)
    db.remove(line[1], *old);
  return reply::integer(1);
}

} // namespace

std::string version_of(std::string_view catalog) {
  return std::string{catalog.substr(0, function_catalog::version_bytes)};
}

void add_catalog_commands(std::vector<command_spec>& out) {
  namespace flag = command_flag;
  out.emplace_back(read_command, 3, flag::hidden, read_catalog);
  out.emplace_back(write_command, 4,
                   flag::hidden | flag::write | flag::never_grows,
                   write_catalog);
}

bool serves_catalog(const database& db) {
  const auto& context = db.context();
  return context.serves(context.slot_for(private_key), private_key);
}

std::optional<key_head> find_catalog(database& db) {
  private_access access{db};
  return serves_catalog(db) ? find_with_value(db, private_key) : std::nullopt;
}

} // namespace covey::core::function_store
