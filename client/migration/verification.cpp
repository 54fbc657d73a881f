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

std::string verification::check(source_link& link, key_reader& reader,
                                const std::string& key,
                                const std::vector<redis_command>& checks) {
  auto source = reader.read_atomically(key, checks);
  if (!source)
    return {};
  std::set<std::string> comparable{key};
  link.advance_to(source->offset, comparable);
  if (comparable.empty())
    return {};
  auto commands = checks;
  commands.push_back({"PEXPIRETIME", key});
  auto copy = context_.target.port.run(port_database_, commands);
  if (copy.empty())
    return {};
  auto expiry = copy.back().number;
  for (size_t i = 0; i < checks.size(); ++i)
    if (!core::migration::same_replies(checks[i], source->replies[i], copy[i]))
      return expiry == -2 ? "it is missing in covey" : "the values differ";
  return expiry == -2
             || core::migration::same_expiry(
               source->expires_at_ms,
               static_cast<uint64_t>(std::max<int64_t>(expiry, 0)))
           ? ""
           : "the expiry times differ";
}

std::string verification::large_difference(source_link& link,
                                           key_reader& reader,
                                           const std::string& key,
                                           std::string& failure) {
  auto sizes = reader.measure({key});
  if (sizes.empty())
    return {};
  const auto& type = sizes.front().type;
  auto pager = core::migration::make_key_pager(key, sizes.front(), key);
  if (!pager && type != "none") {
    failure = "its type '" + type + "' cannot be read in pages";
    return {};
  }
  std::vector<redis_command> checks{{"TYPE", key}};
  if (pager)
    checks.push_back(core::migration::length_command(type, key));
  while (reader.ok()) {
    // A read can expire something, which the source reports only afterwards.
    if (!checks.empty() && !check(link, reader, key, checks).empty())
      if (auto why = check(link, reader, key, checks); !why.empty())
        return why;
    if (!pager || pager->request().empty())
      break;
    auto page = reader.next_page(*pager);
    if (!page) {
      failure = pager->error;
      break;
    }
    checks = std::move(page->checks);
    link.poll({});
    context_.serve_others(link);
    if (context_.report.progress.is_due())
      context_.report.progress.show("comparing a large key in pages");
  }
  return {};
}

void verification::compare_large_key(source_link& link, key_reader& reader,
                                     const std::string& key) {
  // A pass also fails if the key is replaced during it.
  constexpr int max_passes = 3;
  std::string failure;
  for (int i = 0; i < max_passes; ++i) {
    failure.clear();
    auto why = large_difference(link, reader, key, failure);
    if (!why.empty() && reader.ok())
      note(total.different, key, "differs: " + why);
    if (failure.empty()) {
      ++total.compared;
      return;
    }
  }
  note(total.too_large, key, "is too large to compare: " + failure);
}

void verification::compare_page(source_link& link, key_reader& reader,
                                const key_list& keys) {
  auto large = reader.read(keys, [&](const key_sample& sample) {
    total.compared += sample.keys.size();
    // A cluster cannot read several slots atomically, so a key may have changed
    // before the group's offset.
    for (const auto& suspect : differences(link, sample))
      if (auto exact = reader.read_atomically(suspect.first))
        for (const auto& [key, what] : differences(link, *exact))
          if (reader.ok())
            note(total.different, key, what);
  });
  for (const auto& key : large)
    compare_large_key(link, reader, key);
  link.poll({});
  if (context_.report.progress.is_due())
    context_.report.progress.show(std::to_string(total.compared)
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

std::vector<std::string> verification::library_differences(source_link& link) {
  auto wanted = libraries_in(link.probe.ask(list_libraries_command()));
  if (!wanted)
    return {};
  link.catch_up();
  auto& target = context_.target;
  std::vector<std::string> result;
  for (const auto& [database, port_database] : target.databases()) {
    auto found
      = target_libraries{target.port, port_database, context_.report}.list();
    auto differs
      = [&result, number = database](const std::string& name, const char* how) {
          result.push_back("covey: function library '" + name + "' of database "
                           + std::to_string(number) + " differs: " + how + '.');
        };
    for (const auto& [name, source] : *wanted)
      if (auto copy = found.extract(name); !copy || copy.mapped() != source)
        differs(name, copy ? "the sources differ" : "it is missing in covey");
    // Other shards may have loaded the rest.
    if (target.state().shards.size() == 1)
      for (const auto& [name, source] : found)
        differs(name, "it exists only in covey");
  }
  return result;
}

void verification::compare_libraries(source_link& link) {
  // They are not read at one offset, so a change can look like a difference.
  constexpr int max_readings = 3;
  auto lines = library_differences(link);
  for (int i = 1; i < max_readings && !lines.empty(); ++i)
    lines = library_differences(link);
  if (!context_.report.ok())
    return;
  total.different += lines.size();
  for (const auto& line : lines)
    context_.report.say(line);
}

void verification::run(source_link& link) {
  auto before = total;
  link.repeat_until_done([&] {
    total = before;
    link.catch_up();
    return compare_databases(link);
  });
  compare_libraries(link);
}

} // namespace covey::client
