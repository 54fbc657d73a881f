// covey verify: whether backups can be restored.

#include "covey/client/backup/chain_reader.hpp"
#include "covey/client/backup/record_parts.hpp"
#include "covey/client/command/commands.hpp"
#include "covey/client/command/report.hpp"
#include "covey/client/command/table.hpp"
#include "covey/client/import/json_lines.hpp"
#include "covey/core/leaderless/records/record.hpp"

#include <algorithm>
#include <cstdio>
#include <map>

namespace covey::client {

namespace {

struct findings {
  uint64_t keys = 0;
  uint64_t bytes = 0;
  std::string problem;
};

/// Checks row files, each once however many backups depend on it.
class file_checker {
public:
  explicit file_checker(std::string directory)
    : directory_(std::move(directory)) {}

  /// Checks every file that a restore of the last backup in `chain` reads.
  findings check(const std::vector<backup_manifest>& chain) {
    findings result;
    for (const auto& ks : chain.back().keyspaces) {
      result.keys += ks.keys;
      for (const auto& part : ks.parts)
        result.bytes += part.bytes;
      for (const auto& backup : chain)
        if (const auto& why = problem_of(backup, ks.settings.name());
            !why.empty())
          result.problem = &backup == &chain.back()
                             ? why
                             : "depends on " + backup.id + ": " + why;
    }
    return result;
  }

private:
  const std::string& problem_of(const backup_manifest& backup,
                                const std::string& keyspace) {
    auto [entry, is_new] = problems_.try_emplace({backup.id, keyspace});
    auto& problem = entry->second;
    for (uint32_t part = 0; is_new && part < parts_of_keyspace; ++part) {
      chain_reader rows{directory_, {backup}, keyspace, part};
      for (backup_row row; rows.next(row);)
        if (!core::decode_record(row.record))
          problem = "a record of keyspace " + keyspace + " is damaged";
      if (auto why = rows.why(); !why.empty())
        problem = why;
    }
    return problem;
  }

  std::string directory_;
  /// By backup and keyspace; empty if the files are valid.
  std::map<std::pair<std::string, std::string>, std::string> problems_;
};

/// Adds to `keys`. False if a part of a collection is missing.
bool count_keys(chain_reader& rows, uint64_t& keys) {
  // 0 between two keys.
  uint32_t expected_part = 0;
  for (backup_row row; rows.next(row);) {
    if (expected_part != 0 ? row.part != expected_part : !row.begins_key())
      return false;
    keys += row.begins_key() ? 1 : 0;
    expected_part
      = row.part == 0 || is_last_part(row.record) ? 0 : row.part + 1;
  }
  return expected_part == 0;
}

/// Counts what a restore of the newest backup in `chain` would bring back.
std::string look_at_keys(const std::string& directory,
                         const std::vector<backup_manifest>& chain) {
  for (const auto& ks : chain.back().keyspaces) {
    const auto& name = ks.settings.name();
    uint64_t keys = 0;
    for (uint32_t part = 0; part < parts_of_keyspace; ++part) {
      chain_reader rows{directory, chain, name, part};
      auto is_complete = count_keys(rows, keys);
      if (auto why = rows.why(); !why.empty())
        return why;
      if (!is_complete)
        return "a collection in keyspace " + name + " is incomplete";
    }
    if (keys != ks.keys)
      return "keyspace " + name + " has " + std::to_string(keys)
             + " keys instead of " + std::to_string(ks.keys);
  }
  return {};
}

} // namespace

int run_verify(const options& opts) {
  std::string why;
  auto ids = backups_in(opts.directory, why);
  if (!ids.empty() && !opts.at.empty()
      && std::find(ids.begin(), ids.end(), opts.at) == ids.end())
    why = "there is no backup " + opts.at + " in '" + opts.directory + "'";
  if (!why.empty()) {
    std::fprintf(stderr,
                 "covey: verify: %s. Run 'covey backup' to create one.\n",
                 why.c_str());
    return exits::not_found;
  }
  auto result = exits::done;
  auto array = nlohmann::ordered_json::array();
  table shown{{"BACKUP", "BASED ON", "KEYS", "SIZE", "STATE"}, {2, 3}};
  file_checker files{opts.directory};
  for (const auto& id : ids) {
    if (!opts.at.empty() && id != opts.at)
      continue;
    findings found;
    auto chain = backup_chain(opts.directory, id, found.problem);
    if (!chain.empty())
      found = files.check(chain);
    // Those in between are read once for it.
    if (found.problem.empty() && (id == ids.back() || id == opts.at))
      found.problem = look_at_keys(opts.directory, chain);
    auto base = chain.empty() ? "" : chain.back().base;
    if (!found.problem.empty())
      result = exits::unavailable;
    array.push_back({{"id", id},
                     {"base", base},
                     {"keys", found.keys},
                     {"bytes", found.bytes},
                     {"problem", found.problem}});
    shown.add({id, base, std::to_string(found.keys), show_bytes(found.bytes),
               found.problem.empty() ? "sound" : found.problem});
  }
  print(opts.json ? json_text({{"backups", array}}, 2) + '\n' : shown.str());
  if (result != exits::done)
    std::fputs("covey: verify: a backup is damaged. Run 'covey backup --full' "
               "to create a valid one.\n",
               stderr);
  return result;
}

} // namespace covey::client
