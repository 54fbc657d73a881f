// The contents of `table_record::replicas`.

#include "covey/core/dynamodb/api/tables/global_table.hpp"

#include "covey/core/dynamodb/rows/call_format.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr uint8_t global_table_format = 1;

void encode_override(byte_writer& out, const throughput_override& x) {
  out.varint(static_cast<uint64_t>(x.provisioned));
  out.varint(static_cast<uint64_t>(x.on_demand));
}

throughput_override decode_override(byte_reader& in) {
  return {static_cast<int64_t>(in.varint()), static_cast<int64_t>(in.varint())};
}

void encode_own_settings(byte_writer& out, const global_table& x) {
  for (const auto& [region, replica] : x.replicas) {
    if (!replica.own)
      continue;
    out.bytes(region);
    encode_tags(out, replica.own->tags);
    encode_insights(out, replica.own->insights);
    out.varint(replica.own->recoverable_since_ms);
    out.varint(replica.own->recovery_days);
  }
}

void decode_own_settings(byte_reader& in, global_table& x) {
  while (in.ok() && in.remaining() > 0) {
    auto& replica = x.replicas[std::string{in.bytes()}];
    replica.own = regional_settings{decode_tags(in), decode_insights(in),
                                    in.varint(), in.varint()};
  }
}

/// Removes the tags that configure covey from `tags`, and returns them.
tag_map take_setting_tags(tag_map& tags) {
  tag_map result;
  auto i = tags.lower_bound(setting_tag_prefix);
  while (i != tags.end() && i->first.rfind(setting_tag_prefix, 0) == 0)
    result.insert(tags.extract(i++));
  return result;
}

/// An override for the other billing mode waits until the table has that mode.
void override_reads(capacity& x, const throughput_override& units,
                    bool is_on_demand) {
  if (auto reads = is_on_demand ? units.on_demand : units.provisioned;
      reads != 0)
    (is_on_demand ? x.on_demand : x.provisioned)[0] = reads;
}

void write_override(json_writer& out, const throughput_override& x) {
  if (x.provisioned != 0) {
    out.name("ProvisionedThroughputOverride").begin_object();
    out.name("ReadCapacityUnits").integer(x.provisioned).end_object();
  }
  if (x.on_demand != 0) {
    out.name("OnDemandThroughputOverride").begin_object();
    out.name("MaxReadRequestUnits").integer(x.on_demand).end_object();
  }
}

void write_overrides(json_writer& out, const table_replica& x,
                     const table_schema& schema) {
  if (!x.table_class.empty()) {
    out.name("ReplicaTableClassSummary").begin_object();
    out.name("TableClass").string(x.table_class).end_object();
  }
  write_override(out, x.throughput);
  if (x.index_throughput.empty())
    return;
  out.name("GlobalSecondaryIndexes").begin_array();
  for (const auto& [name, throughput] : x.index_throughput) {
    if (schema.find_index(name) == nullptr)
      continue;
    write_override(out.begin_object().name("IndexName").string(name),
                   throughput);
    out.end_object();
  }
  out.end_array();
}

/// An operator may have dropped the data centre, or restored the table
/// elsewhere.
void write_replica_status(json_writer& out, const std::string& region,
                          const keyspace_regions& regions) {
  out.name("ReplicaStatus");
  if (regions.is_planned(region)) {
    out.string(regions.is_replicated(region) ? "ACTIVE" : "CREATING");
    return;
  }
  out.string("REGION_DISABLED");
  out.name("ReplicaStatusDescription").string(regions.advice({region}));
}

} // namespace

std::string encode(const global_table& x) {
  std::string result;
  byte_writer out{result};
  out.u8(global_table_format);
  out.u8(x.is_strong ? 1 : 0);
  out.bytes(x.witness);
  out.varint(x.replicas.size());
  for (const auto& [region, replica] : x.replicas) {
    out.bytes(region);
    out.u8(replica.is_protected ? 1 : 0);
    out.bytes(replica.kms_key);
    out.bytes(replica.table_class);
    encode_override(out, replica.throughput);
    out.varint(replica.index_throughput.size());
    for (const auto& [name, throughput] : replica.index_throughput) {
      out.bytes(name);
      encode_override(out, throughput);
    }
  }
  encode_own_settings(out, x);
  return result;
}

global_table decode_global_table(std::string_view bytes) {
  if (bytes.empty())
    return {};
  auto in = reader_of_format(bytes, global_table_format);
  global_table result{in.u8() != 0, std::string{in.bytes()}};
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    auto& replica = result.replicas[std::string{in.bytes()}];
    replica = {in.u8() != 0, std::string{in.bytes()}, std::string{in.bytes()},
               decode_override(in)};
    for (auto m = in.varint(); m > 0 && in.ok(); --m) {
      auto name = in.bytes();
      replica.index_throughput.emplace(name, decode_override(in));
    }
  }
  decode_own_settings(in, result);
  check_intact(in);
  return result;
}

table_settings settings_in_region(const table_record& table,
                                  const std::string& region) {
  auto result = decode_table_settings(table.settings);
  auto global = decode_global_table(table.replicas);
  auto found = global.replicas.find(region);
  if (found == global.replicas.end())
    return result;
  auto& replica = found->second;
  // The last replica stands for the table, which a client in a region without a
  // replica may have protected.
  result.is_protected
    = replica.is_protected
      || (result.is_protected && !global.has_replica_outside(region));
  if (!replica.kms_key.empty())
    result.kms_key = replica.kms_key;
  if (!replica.table_class.empty())
    result.table_class = replica.table_class;
  override_reads(result.throughput, replica.throughput, result.is_on_demand);
  for (auto& [name, throughput] : result.index_throughput)
    override_reads(throughput, replica.index_throughput[name],
                   result.is_on_demand);
  if (auto& own = replica.own) {
    result.tags = take_setting_tags(result.tags);
    result.tags.merge(own->tags);
    result.insights = std::move(own->insights);
  }
  return result;
}

table_record table_in_region(const table_record& table,
                             const std::string& region) {
  auto result = table;
  result.settings = encode(settings_in_region(table, region));
  if (auto own = decode_global_table(table.replicas).replicas[region].own) {
    result.recoverable_since_ms = own->recoverable_since_ms;
    result.recovery_days = own->recovery_days;
  }
  return result;
}

void edit_in_region(table_record& table, const std::string& region,
                    const std::function<void(table_record&)>& edit) {
  auto global = decode_global_table(table.replicas);
  auto found = global.replicas.find(region);
  if (found == global.replicas.end())
    return edit(table);
  auto local = table_in_region(table, region);
  edit(local);
  auto edited = decode_table_settings(local.settings);
  auto shared = decode_table_settings(table.settings);
  take_setting_tags(shared.tags);
  shared.tags.merge(take_setting_tags(edited.tags));
  found->second.own
    = regional_settings{std::move(edited.tags), std::move(edited.insights),
                        local.recoverable_since_ms, local.recovery_days};
  table.schema = std::move(local.schema);
  table.settings = encode(shared);
  table.replicas = encode(global);
}

void write_replicas(json_writer& out, const table_record& table,
                    const std::string& region, const store& data) {
  auto global = decode_global_table(table.replicas);
  if (!global.has_replica_outside(region))
    return;
  auto regions = data.regions();
  out.name("GlobalTableVersion").string("2019.11.21");
  if (global.is_strong)
    out.name("MultiRegionConsistency").string("STRONG");
  out.name("Replicas").begin_array();
  for (const auto& [name, replica] : global.replicas) {
    if (name == region)
      continue;
    out.begin_object().name("RegionName").string(name);
    write_replica_status(out, name, regions);
    if (!replica.kms_key.empty() && data.has_encrypted_disks())
      out.name("KMSMasterKeyId").string(replica.kms_key);
    write_overrides(out, replica, table.schema);
    out.end_object();
  }
  out.end_array();
  if (global.witness.empty())
    return;
  out.name("GlobalTableWitnesses").begin_array().begin_object();
  out.name("RegionName").string(global.witness).name("WitnessStatus");
  out.string(regions.is_replicated(global.witness) ? "ACTIVE" : "CREATING");
  out.end_object().end_array();
}

} // namespace covey::core::dynamodb
