#include "covey/client/migration/verification.hpp"

namespace covey::client {

void verification::note(uint64_t& counter, const std::string& key,
                        const std::string& what) {
  ++counter;
  context_.report.say("covey: key '" + key + "' of database "
                      + std::to_string(database_) + ' ' + what + '.');
}

std::map<std::string, std::string>
verification::differences(source_link& link, const key_sample& sample) {
  std::vector<redis_command> commands;
  for (const auto& key : sample.keys)
    commands.insert(commands.end(), {{"DUMP", key}, {"PEXPIRETIME", key}});
  std::set<std::string> comparable{sample.keys.begin(), sample.keys.end()};
  link.advance_to(sample.offset, comparable);
  auto copies = context_.target.port.run(port_database_, commands);
  std::map<std::string, std::string> result;
  for (size_t i = 0; i < copies.size(); i += 2) {
    const auto& key = sample.keys[i / 2];
    if (copies[i].is_error())
      result[key] = "cannot be read in covey: " + copies[i].text;
    else if (auto why = core::migration::difference(
               sample.values[i / 2], dumped(copies[i], copies[i + 1].number),
               sample.now_ms);
             !why.empty() && comparable.count(key) > 0)
      result[key] = "differs: " + why;
  }
  return result;
}

void verification::compare_page(source_link& link, key_reader& reader,
                                const key_list& keys) {
  auto too_large = reader.read(keys, [&](const key_sample& sample) {
    total.compared += sample.keys.size();
    // A cluster cannot read several slots atomically, so a key may have changed
    // before the group's offset.
    for (const auto& suspect : differences(link, sample))
      if (auto exact = reader.read_atomically(suspect.first))
        for (const auto& [key, what] : differences(link, *exact))
          if (reader.ok())
            note(total.different, key, what);
  });
  for (const auto& key : too_large)
    note(total.too_large, key, "is too large to compare");
  link.poll({});
  if (context_.report.is_progress_due())
    context_.report.show_progress(std::to_string(total.compared)
                                  + " keys compared");
}

bool verification::compare_databases(source_link& link) {
  for (const auto& [database, port_database] : context_.target.databases()) {
    database_ = database;
    port_database_ = port_database;
    key_reader reader{context_, link, database};
    auto compare = [&](const key_list& keys) {
      compare_page(link, reader, keys);
    };
    reader.list(compare);
    reader.list_surplus(compare);
    if (!reader.ok())
      return false;
  }
  return true;
}

void verification::run(source_link& link) {
  auto before = total;
  link.repeat_until_done([&] {
    total = before;
    link.catch_up();
    return compare_databases(link);
  });
}

} // namespace covey::client
