#include "covey/storage/keyspace_guard.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/storage/layout.hpp"

namespace covey::storage {

namespace {

using named_specs = std::map<std::string, std::string>;

failure read_known(session& from, named_specs& out) {
  std::string_view value;
  auto code = from.get(system_table, keyspaces_row(), value);
  if (code == status::not_found)
    return {};
  if (code != status::ok)
    return unreadable_row(keyspaces_row());
  core::byte_reader in{value};
  while (in.ok() && in.remaining() > 0) {
    auto name = in.bytes();
    auto spec = in.bytes();
    out.emplace(name, spec);
  }
  return in.ok() ? failure{} : unknown_row(keyspaces_row());
}

bool write_known(engine& store, const named_specs& known) {
  std::string row;
  core::byte_writer out{row};
  for (const auto& [name, spec] : known) {
    out.bytes(name);
    out.bytes(spec);
  }
  auto session = store.open_session();
  if (session->begin() != status::ok)
    return false;
  session->put(system_table, keyspaces_row(), row);
  if (session->commit() != status::ok)
    return false;
  store.flush();
  return true;
}

std::string changed(const std::string& name, const std::string& stored,
                    const std::string& configured) {
  std::string line = "keyspace ";
  line += name;
  if (stored == cache_mark || configured == cache_mark)
    return line
           + " cannot change to or from the cache policy, which would hide "
             "stored data: restore the old policy, and add a keyspace with "
             "another name";
  auto is_linearizable = [](const std::string& spec) {
    return spec.find(linearizable_mark) != std::string::npos;
  };
  if (is_linearizable(stored) != is_linearizable(configured))
    return line
           + " cannot change to or from the linearizable policy, which would "
             "make existing data unreachable: restore the old policy, then "
             "copy "
             "the data into a new keyspace";
  line += " is stored with replication ";
  line += stored;
  line += ", but the configuration specifies ";
  line += configured;
  line += ", which would make existing records unreachable: restore the old "
          "value, then change it with 'covey keyspace alter' on the running "
          "cluster";
  return line;
}

} // namespace

failure guard_keyspaces(engine& store, const named_specs& keyspaces,
                        const std::string& epoch_row) {
  std::string_view epoch;
  if (!epoch_row.empty()
      && store.open_session()->get(system_table, epoch_row, epoch)
           == status::ok)
    return {};
  named_specs known;
  if (auto error = read_known(*store.open_session(), known); !error.empty())
    return error;
  auto before = known.size();
  for (const auto& [name, spec] : keyspaces) {
    auto [i, fresh] = known.emplace(name, spec);
    if (i->second != spec)
      return changed(name, i->second, spec);
  }
  if (known.size() > before && !write_known(store, known))
    return unwritable_store();
  return {};
}

} // namespace covey::storage
