#include "covey/client/backup/manifest.hpp"

#include "covey/client/import/json_lines.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/messages/keyspace_fields.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>

namespace covey::client {

namespace {

namespace fs = std::filesystem;
using nlohmann::ordered_json;

/// With linearizable or mergeable keyspaces.
constexpr uint32_t typed_manifest_format = 2;
/// With ordered keyspaces, whose rows all have slot 0.
constexpr uint32_t ordered_manifest_format = 3;
constexpr uint32_t newest_manifest_format = ordered_manifest_format;
constexpr auto manifest_name = "manifest.json";

ordered_json to_json(const backup_keyspace& x) {
  auto files = ordered_json::array();
  for (const auto& part : x.parts)
    files.push_back(
      {{"name", part.file}, {"rows", part.rows}, {"bytes", part.bytes}});
  const auto& s = x.settings;
  ordered_json result{{"name", s.name()},
                      {"replication", s.replication()},
                      {"policy", s.policy()},
                      {"default_read", s.default_read()},
                      {"default_write", s.default_write()},
                      {"default_ttl_s", s.default_ttl_s()},
                      {"hash_tags", s.hash_tags()},
                      {"write_quorum", s.write_quorum()},
                      {"keys", x.keys},
                      {"files", std::move(files)}};
  if (is_linearizable(s))
    result["partitions"] = s.partitions();
  if (!s.splits().empty())
    result["splits"] = s.splits();
  if (s.ordered())
    result["ordered"] = true;
  if (s.transactions())
    result["transactions"] = true;
  if (s.split_mb() != 0) {
    result["split_mb"] = s.split_mb();
    result["split_ops"] = s.split_ops();
  }
  if (auto quotas = options_json<ordered_json>(s, true);
      quotas != options_json<ordered_json>({}, true))
    result.update(quotas);
  if (s.has_feed())
    result["feed"] = {{"content", s.feed().content()},
                      {"retention_s", s.feed().retention_s()},
                      {"max_mb", s.feed().max_mb()}};
  result.update(options_json<ordered_json>(s));
  return result;
}

backup_keyspace keyspace_of(const nlohmann::json& x) {
  backup_keyspace result;
  auto& s = result.settings;
  s.set_name(x.at("name").get<std::string>());
  s.set_replication(x.at("replication").get<std::string>());
  s.set_policy(x.at("policy").get<std::string>());
  s.set_default_read(x.at("default_read").get<std::string>());
  s.set_default_write(x.at("default_write").get<std::string>());
  s.set_default_ttl_s(x.at("default_ttl_s").get<uint64_t>());
  s.set_hash_tags(x.at("hash_tags").get<bool>());
  s.set_write_quorum(x.at("write_quorum").get<std::string>());
  if (is_linearizable(s))
    s.set_partitions(x.at("partitions").get<uint32_t>());
  auto is_valid = true;
  for (const auto& option : core::keyspace_options())
    if (auto i = x.find(option.field_name()); i != x.end() && i->is_primitive())
      is_valid &= set_option(s, option,
                             i->is_string()    ? i->get<std::string>()
                             : i->is_boolean() ? (i->get<bool>() ? "on" : "off")
                                               : i->dump());
  // Releases without the option had only strong reads.
  if (is_linearizable(s) && s.stale_reads().empty())
    s.set_stale_reads("off");
  if (auto feed = x.find("feed"); feed != x.end()) {
    auto& to = *s.mutable_feed();
    to.set_content(feed->at("content").get<std::string>());
    to.set_retention_s(feed->at("retention_s").get<uint64_t>());
    to.set_max_mb(feed->at("max_mb").get<uint32_t>());
  }
  if (!is_valid || !core::parse_replication(s.replication())
      || !core::parse_consistency(s.default_read())
      || !core::parse_consistency(s.default_write())
      || s.default_ttl_s() > core::max_default_ttl_s)
    throw std::invalid_argument{"keyspace " + s.name()
                                + " has invalid settings"};
  result.keys = x.at("keys").get<uint64_t>();
  for (const auto& file : x.at("files")) {
    result.parts.push_back({file.at("name").get<std::string>(),
                            file.at("rows").get<uint64_t>(),
                            file.at("bytes").get<uint64_t>()});
    // Nothing outside of its folder.
    if (fs::path{result.parts.back().file}.has_parent_path())
      throw std::invalid_argument{
        "a data file path points outside the backup directory"};
  }
  if (result.parts.size() != parts_of_keyspace)
    throw std::invalid_argument{"the list of data files is incomplete"};
  return result;
}

/// Covers the content, not its layout: `json` sorts the fields by name.
std::string checksum_of(nlohmann::json manifest) {
  manifest.erase("checksum");
  return std::to_string(core::hash64(manifest.dump()));
}

void check_integrity(const nlohmann::json& manifest) {
  if (manifest.contains("checksum")) {
    if (manifest.at("checksum").get<std::string>() != checksum_of(manifest))
      throw std::invalid_argument{
        "its checksum does not match (to use it anyway, check its contents and "
        "remove the field \"checksum\")"};
    return;
  }
  // Older releases wrote no checksum, and an operator may have removed it.
  auto rest = manifest;
  for (const auto* name : {"format", "id", "base", "cluster", "only",
                           "keyspaces", "description", "secrets"})
    rest.erase(name);
  if (!rest.empty())
    throw std::invalid_argument{"unknown field "
                                + json_text(rest.begin().key())};
}

} // namespace

bool is_backup_id(const std::string& x) {
  const std::string form = "0000-00-00T00-00-00Z";
  return x.size() == form.size()
         && std::equal(x.begin(), x.end(), form.begin(), [](char c, char like) {
              return like == '0' ? c >= '0' && c <= '9' : c == like;
            });
}

const backup_keyspace*
backup_manifest::find(const std::string& keyspace) const {
  for (const auto& x : keyspaces)
    if (x.settings.name() == keyspace)
      return &x;
  return nullptr;
}

uint32_t backup_manifest::format() const {
  for (const auto& x : keyspaces)
    if (x.settings.ordered())
      return ordered_manifest_format;
  for (const auto& x : keyspaces)
    if (is_linearizable(x.settings) || is_mergeable(x.settings))
      return typed_manifest_format;
  return 1;
}

const wire::KeyspaceStatus* find_keyspace(const wire::StatusReply& status,
                                          const std::string& name) {
  for (const auto& x : status.keyspaces())
    if (x.name() == name)
      return &x;
  return nullptr;
}

std::string to_json(const backup_manifest& x) {
  auto keyspaces = ordered_json::array();
  for (const auto& ks : x.keyspaces)
    keyspaces.push_back(to_json(ks));
  ordered_json result{{"format", x.format()}, {"id", x.id}};
  if (!x.base.empty())
    result["base"] = x.base;
  result["cluster"] = x.cluster;
  if (!x.only.empty())
    result["only"] = x.only;
  result["keyspaces"] = std::move(keyspaces);
  if (!x.description.text.empty())
    result["description"] = x.description.text;
  if (!x.description.secrets.empty())
    result["secrets"] = x.description.secrets;
  auto checksum = checksum_of(nlohmann::json::parse(json_text(result)));
  result["checksum"] = checksum;
  return json_text(result, 2) + '\n';
}

std::optional<backup_manifest> read_manifest(const std::string& folder,
                                             std::string& why) {
  auto path = fs::path{folder} / manifest_name;
  std::ifstream in{path};
  if (!in) {
    why = "cannot read '" + path.string() + "': " + std::strerror(errno);
    return std::nullopt;
  }
  try {
    auto x = nlohmann::json::parse(in);
    if (x.at("format").get<uint32_t>() > newest_manifest_format) {
      why = "'" + path.string()
            + "' was written by a newer version of covey; upgrade to read it";
      return std::nullopt;
    }
    check_integrity(x);
    backup_manifest result;
    result.id = x.at("id").get<std::string>();
    result.base = x.value("base", "");
    result.cluster = x.at("cluster").get<std::string>();
    result.only = x.value("only", "");
    result.description = {x.value("description", ""), x.value("secrets", "")};
    for (const auto& ks : x.at("keyspaces"))
      result.keyspaces.push_back(keyspace_of(ks));
    return result;
  } catch (const nlohmann::json::parse_error& damage) {
    // Its message quotes the input, which may not be valid UTF-8.
    why = "'" + path.string() + "' is damaged: not UTF-8 JSON at byte "
          + std::to_string(damage.byte);
    return std::nullopt;
  } catch (const std::exception& damage) {
    why = "'" + path.string() + "' is damaged: " + damage.what();
    return std::nullopt;
  }
}

std::vector<std::string> backups_in(const std::string& directory,
                                    std::string& why) {
  std::vector<std::string> result;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator{directory, error})
    if (auto name = entry.path().filename().string(); is_backup_id(name))
      result.push_back(name);
  std::sort(result.begin(), result.end());
  if (error)
    why = "cannot read '" + directory + "': " + error.message();
  else if (result.empty())
    why = "there is no backup in '" + directory + "'";
  return result;
}

std::vector<backup_manifest> backup_chain(const std::string& directory,
                                          const std::string& id,
                                          std::string& why, bool skips_damage) {
  auto all = backups_in(directory, why);
  if (all.empty())
    return {};
  std::vector<backup_manifest> result;
  for (auto next = id.empty() ? all.back() : id; !next.empty();
       next = result.back().base) {
    if (!std::binary_search(all.begin(), all.end(), next)) {
      why = "there is no backup ";
      why.append(next).append(" in '").append(directory).append("'");
      if (!result.empty())
        why.append(", on which ").append(result.back().id).append(" is based");
      break;
    }
    auto found = read_manifest((fs::path{directory} / next).string(), why);
    // Each is older than the one that is based on it.
    if (found && (found->id != next || found->base >= next)) {
      why = "the directory '" + next + "' contains a different backup";
      found.reset();
    }
    if (!found)
      break;
    result.push_back(std::move(*found));
  }
  if (!why.empty() && !skips_damage)
    return {};
  std::reverse(result.begin(), result.end());
  return result;
}

} // namespace covey::client
