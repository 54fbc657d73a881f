#include "covey/client/backup/manifest.hpp"

#include "covey/client/common/json_lines.hpp"
#include "covey/core/base/base64.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/messages/keyspace_fields.hpp"

#include <algorithm>
#include <filesystem>

namespace covey::client {

namespace {

namespace fs = std::filesystem;
using nlohmann::ordered_json;

/// With any number of files, whose ranges are listed.
constexpr uint32_t ranged_manifest_format = 4;
/// Of points that are compressed, and can have patches.
constexpr uint32_t checked_manifest_format = 5;
constexpr uint32_t newest_manifest_format = checked_manifest_format;

core::key_span places_of_part(size_t index) {
  auto first = static_cast<uint32_t>(index) * slots_of_part;
  return {place_of(first), place_of(first + slots_of_part)};
}

template <class Point, class F>
void for_each_point_field(Point& x, F f) {
  f("number", x.number);
  f("base", x.base);
  f("base_ms", x.base_ms);
  f("origin", x.origin);
  f("first_ms", x.first_ms);
  f("interval_s", x.interval_s);
  f("keep_s", x.keep_s);
  f("cursor", x.cursor);
  f("cluster_id", x.cluster_id);
  f("new_keyspaces", x.new_keyspaces);
  f("run", x.run);
  f("grace_ms", x.grace_ms);
  f("gap_from_ms", x.gap_from_ms);
  f("last_gap", x.last_gap);
  f("compared_ms", x.compared_ms);
  f("compared", x.compared);
  f("comparing_ms", x.comparing_ms);
  f("comparing", x.comparing);
  f("comparing_from", x.comparing_from);
  f("doubted_after", x.doubted_after);
  f("doubted_before", x.doubted_before);
  f("manual", x.is_manual);
  f("began_ms", x.began_ms);
  f("lasting_keys", x.lasting_keys);
  f("location_id", x.location_id);
  f("secondary", x.is_secondary);
}

ordered_json point_json(backup_point point) {
  ordered_json result;
  point.comparing_from = core::base64_encode(point.comparing_from);
  for_each_point_field(point, [&result](const char* name, const auto& value) {
    if (value != std::decay_t<decltype(value)>{})
      result[name] = value;
  });
  return result;
}

backup_point point_of(const nlohmann::json& x) {
  backup_point result;
  for_each_point_field(result, [&x](const char* name, auto& value) {
    if (x.contains(name))
      x.at(name).get_to(value);
  });
  result.comparing_from
    = core::base64_decode(result.comparing_from).value_or("");
  return result;
}

backup_part part_of(const nlohmann::json& x, size_t index, bool has_ranges) {
  backup_part result{x.at("name").get<std::string>(),
                     x.at("rows").get<uint64_t>(),
                     x.at("bytes").get<uint64_t>(), places_of_part(index)};
  if (fs::path{result.file}.has_parent_path())
    throw std::invalid_argument{
      "a data file path points outside the backup directory"};
  if (!has_ranges)
    return result;
  auto bytes_of = [&x](const char* name) {
    if (auto bytes = core::base64_decode(x.at(name).get<std::string>()))
      return *bytes;
    throw std::invalid_argument{"a data file has a field that is not Base64"};
  };
  result.places = {bytes_of("first"), bytes_of("end")};
  result.checksum = std::stoull(x.at("checksum").get<std::string>());
  result.key = bytes_of("key");
  return result;
}

ordered_json to_json(const backup_keyspace& x) {
  auto files = ordered_json::array();
  for (const auto& part : x.parts)
    files.push_back({{"name", part.file},
                     {"rows", part.rows},
                     {"bytes", part.bytes},
                     {"first", core::base64_encode(part.places.first)},
                     {"end", core::base64_encode(part.places.end)},
                     {"checksum", std::to_string(part.checksum)},
                     {"key", core::base64_encode(part.key)}});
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
  result.erase("standby");
  return result;
}

backup_keyspace keyspace_of(const nlohmann::json& x, bool has_ranges) {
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
  for (const auto& file : x.at("files"))
    result.parts.push_back(part_of(file, result.parts.size(), has_ranges));
  if (!has_ranges && result.parts.size() != parts_of_keyspace)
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
  for (const auto* name :
       {"format", "id", "base", "cluster", "only", "keyspaces", "description",
        "secrets", "retired", "retired_secrets", "access_control", "time_ms",
        "point", "cluster_id"})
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

uint64_t backup_keyspace::bytes() const {
  uint64_t result = 0;
  for (const auto& part : parts)
    result += part.bytes;
  return result;
}

std::string to_json(const backup_manifest& x) {
  auto keyspaces = ordered_json::array();
  auto format = x.is_checked ? checked_manifest_format : ranged_manifest_format;
  for (const auto& ks : x.keyspaces)
    keyspaces.push_back(to_json(ks));
  ordered_json result{{"format", format}, {"id", x.id}};
  if (!x.base.empty())
    result["base"] = x.base;
  result["cluster"] = x.cluster;
  if (!x.only.empty())
    result["only"] = x.only;
  result["time_ms"] = x.time_ms;
  if (x.point.number != 0)
    result["point"] = point_json(x.point);
  else if (x.point.cluster_id != 0)
    result["cluster_id"] = x.point.cluster_id;
  result["keyspaces"] = std::move(keyspaces);
  const auto& saved = x.description;
  for (const auto& [name, text] : {std::pair{"description", &saved.text},
                                   {"secrets", &saved.secrets},
                                   {"retired", &saved.retired},
                                   {"retired_secrets", &saved.retired_secrets}})
    if (!text->empty())
      result[name] = *text;
  if (saved.is_protected)
    result["access_control"] = true;
  auto checksum = checksum_of(nlohmann::json::parse(json_text(result)));
  result["checksum"] = checksum;
  // A keyspace has thousands of points a day.
  auto is_compact = x.point.grace_ms != 0;
  return json_text(result, is_compact ? -1 : 2) + '\n';
}

backup_manifest parse_manifest(const std::string& text,
                               const std::string& path) {
  std::string why
    = "was written by a newer version of covey; upgrade to read it";
  try {
    auto x = nlohmann::json::parse(text);
    backup_manifest result;
    auto format = x.at("format").get<uint32_t>();
    if (format <= newest_manifest_format) {
      check_integrity(x);
      result.id = x.at("id").get<std::string>();
      result.base = x.value("base", "");
      result.cluster = x.at("cluster").get<std::string>();
      result.only = x.value("only", "");
      result.description
        = {x.value("description", ""), x.value("secrets", ""),
           x.value("retired", ""), x.value("retired_secrets", ""),
           x.value("access_control", false)};
      result.time_ms = x.value("time_ms", uint64_t{0});
      result.is_checked = format >= checked_manifest_format;
      result.point.cluster_id = x.value("cluster_id", uint64_t{0});
      if (x.contains("point"))
        result.point = point_of(x.at("point"));
      for (const auto& ks : x.at("keyspaces"))
        result.keyspaces.push_back(
          keyspace_of(ks, format >= ranged_manifest_format));
      return result;
    }
  } catch (const nlohmann::json::parse_error& damage) {
    // Its message quotes the input, which may not be valid UTF-8.
    why = "is damaged: not UTF-8 JSON at byte " + std::to_string(damage.byte);
  } catch (const std::exception& damage) {
    why = std::string{"is damaged: "} + damage.what();
  }
  throw tool_error{"'" + path + "' " + why, tool_error::kind::damaged};
}

} // namespace covey::client
