#include "covey/core/cluster/ring/epoch_codec.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/base/name.hpp"
#include "covey/core/cluster/access/retired_secrets.hpp"
#include "covey/core/cluster/ring/keyspace_options.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

constexpr uint8_t epoch_format = 1;
/// With who scales the cluster.
constexpr uint8_t scaled_format = 2;
/// Added to the format if the users follow.
constexpr uint8_t with_users = 2;
/// Added to the format if joins are held.
constexpr uint8_t with_held_joins = 4;
/// Added to the format if balancing is paused.
constexpr uint8_t with_paused_balancing = 8;
/// Added to the format if the cluster version follows.
constexpr uint8_t with_cluster_version = 16;
/// Added to the format if settings and retired secrets follow.
constexpr uint8_t with_settings = 32;
constexpr uint8_t delta_format = 128;
/// In the kind of a change: it is in the batch of the previous entry. Releases
/// that would run the entries one by one reject it as an unknown kind.
constexpr uint8_t flag_batched = 128;
constexpr uint8_t flag_paused = 1;
constexpr uint8_t flag_failed = 2;
constexpr uint8_t flag_hash_tags = 1;
constexpr uint8_t flag_strict_puts = 2;
constexpr uint8_t flag_emptied = 4;
constexpr uint8_t flag_removed = 8;
constexpr uint8_t flag_own_group = 16;
constexpr uint8_t flag_read_only = 32;
constexpr uint8_t flag_closing = 64;
constexpr uint8_t flag_closes_for_good = 128;
/// In a keyspace's policy: the settings of a change feed follow.
constexpr uint8_t flag_feed = 128;
/// In a keyspace's policy: a `partition_layout` follows.
constexpr uint8_t flag_layout = 64;
/// In a keyspace's policy: a `keyspace_quota` follows.
constexpr uint8_t flag_quota = 32;
/// In a keyspace's policy: tagged options follow.
constexpr uint8_t flag_options = 16;
/// In a keyspace's policy: `partition_places` follow.
constexpr uint8_t flag_places = 8;
/// In the total of a keyspace's replication.
constexpr uint32_t flag_default_replication = 1U << 31;
/// In a member's state: a voter id follows.
constexpr uint8_t flag_voter = 128;
/// In a member's state.
constexpr uint8_t flag_cache_suspended = 64;
constexpr uint8_t flag_autoscaled = 32;

void append(byte_writer& out, const uuid& x) {
  out.u64(x.high);
  out.u64(x.low);
}

void append(byte_writer& out, const epoch_id& x) {
  out.u64(x.generation);
  out.u64(x.number);
}

void append(byte_writer& out, const consistency& x) {
  out.u8(static_cast<uint8_t>(x.level));
  out.u32(x.count);
}

void append_identity(byte_writer& out, const member& x) {
  append(out, x.id);
  out.bytes(x.name);
  out.bytes(x.host);
  out.u16(x.port);
  out.bytes(x.rack);
  out.bytes(x.data_centre);
  // The upper bytes are 0 with full ring shares, as release 0.6.0 requires.
  out.u32(x.weight | (full_ring_share - x.ring_share) << 16
          | (full_ring_share - x.next_ring_share) << 24);
}

void append(byte_writer& out, const member& x) {
  append_identity(out, x);
  out.u8(static_cast<uint8_t>(x.state) | (x.voter != 0 ? flag_voter : 0)
         | (x.is_cache_suspended ? flag_cache_suspended : 0)
         | (x.is_autoscaled ? flag_autoscaled : 0));
  if (x.voter != 0)
    out.u64(x.voter);
}

void append(byte_writer& out, const replication_spec& x,
            bool is_default = false) {
  out.u32(x.total | (is_default ? flag_default_replication : 0));
  out.varint(x.per_data_centre.size());
  for (auto& [name, replicas] : x.per_data_centre) {
    out.bytes(name);
    out.u32(replicas);
  }
}

/// The parts that flags in the policy announce.
void append_flagged(byte_writer& out, const keyspace& x) {
  if (x.feed.is_on())
    write_feed_settings(out, x.feed);
  if (x.layout.may_split)
    write_layout(out, x.layout);
  if (x.quota.is_set()) {
    out.u32(x.quota.max_mb);
    out.u32(x.quota.max_rate);
  }
  out.raw(encode_tagged_options(x));
  if (x.places.is_on())
    write_places(out, x.places);
}

void append(byte_writer& out, const keyspace& x) {
  out.bytes(x.name);
  append(out, x.replication, x.has_default_replication);
  out.u8(static_cast<uint8_t>(x.policy) | (x.feed.is_on() ? flag_feed : 0)
         | (x.layout.may_split ? flag_layout : 0)
         | (x.quota.is_set() ? flag_quota : 0)
         | (encode_tagged_options(x).empty() ? 0 : flag_options)
         | (x.places.is_on() ? flag_places : 0));
  append_flagged(out, x);
  append(out, x.default_read);
  append(out, x.default_write);
  out.u64(x.default_ttl_s);
  out.u8(static_cast<uint8_t>(
    (x.hash_tags ? flag_hash_tags : 0) | (x.strict_puts ? flag_strict_puts : 0)
    | (x.emptied_us != 0 ? flag_emptied : 0) | (x.removed ? flag_removed : 0)
    | (x.own_group != 0 ? flag_own_group : 0)
    | (x.read_only ? flag_read_only : 0) | (x.is_closing() ? flag_closing : 0)
    | (x.closes_for_good ? flag_closes_for_good : 0)));
  if (x.emptied_us != 0)
    out.u64(x.emptied_us);
  if (x.own_group != 0)
    out.u32(x.own_group);
  if (x.is_cache()) {
    out.u32(x.cache_mb);
    out.u64(x.placements);
  }
  if (!x.is_linearizable())
    return;
  out.u32(x.partitions);
  out.u64(x.instance);
  out.u64(x.recovery_era);
  out.varint(x.founders.size());
  for (auto voter : x.founders)
    out.u64(voter);
  if (x.is_closing())
    append(out, x.closing_since);
}

void append(byte_writer& out, const member_change& x, bool is_batched) {
  out.u8(static_cast<uint8_t>(x.kind) | (is_batched ? flag_batched : 0));
  append(out, x.member);
  append(out, x.other);
  out.u32(x.weight);
  append(out, x.since);
  if (x.kind == change_kind::replication)
    append(out, x.replication);
}

void append(byte_writer& out, const scaling_duty& x) {
  append(out, x.who);
  out.u8(static_cast<uint8_t>((x.paused ? flag_paused : 0)
                              | (x.failed ? flag_failed : 0)));
  const auto& order = x.order;
  out.u8(static_cast<uint8_t>(order.what));
  if (order.what == scaling::stay)
    return;
  append(out, order.since);
  out.u64(order.ticket);
  if (order.what == scaling::retire) {
    append(out, order.member);
    return;
  }
  out.bytes(order.data_centre);
  out.bytes(order.rack);
  out.u32(order.members);
  out.u32(order.weight);
}

bool has_settings_section(const epoch& x) {
  return !x.settings.empty() || !x.access.retired.empty();
}

void append_settings_section(byte_writer& out, const epoch& x) {
  if (!has_settings_section(x))
    return;
  out.varint(x.settings.size());
  for (const auto& [name, value] : x.settings) {
    out.bytes(name);
    out.bytes(value);
  }
  write_retired(out, x.access.retired);
}

// `mix` writes the serialization of `epoch_hash`. DO NOT CHANGE it.

void mix(byte_writer& out, const member& x) {
  append_identity(out, x);
  if (x.is_cache_suspended)
    out.u8(flag_cache_suspended);
  if (x.is_autoscaled)
    out.u8(flag_autoscaled);
  if (x.voter != 0)
    out.u64(x.voter);
}

void mix(byte_writer& out, const keyspace& x) {
  out.bytes(x.name);
  append(out, x.replication, x.has_default_replication);
  out.u8(static_cast<uint8_t>(x.policy));
  append(out, x.default_read);
  append(out, x.default_write);
  out.u64(x.default_ttl_s);
  out.u8(x.hash_tags ? 1 : 0);
  out.u8(x.strict_puts ? 1 : 0);
  // As ever, as long as nobody has emptied it.
  if (x.emptied_us != 0) {
    out.u64(x.emptied_us);
    out.u8(x.removed ? 1 : 0);
  }
  if (x.own_group != 0)
    out.u32(x.own_group);
  if (x.read_only)
    out.u8(1);
  if (x.is_cache()) {
    out.u32(x.cache_mb);
    out.u64(x.placements);
  }
  append_flagged(out, x);
  if (!x.is_linearizable())
    return;
  out.u32(x.partitions);
  out.u64(x.instance);
  out.u64(x.recovery_era);
  for (auto voter : x.founders)
    out.u64(voter);
  if (!x.is_closing())
    return;
  append(out, x.closing_since);
  out.u8(x.closes_for_good ? 1 : 0);
}

void mix(byte_writer& out, const member_change& x) {
  out.u8(static_cast<uint8_t>(x.kind));
  append(out, x.member);
  append(out, x.other);
  out.u32(x.weight);
  append(out, x.since);
  if (x.kind == change_kind::replication)
    out.bytes(to_string(x.replication));
}

void mix(byte_writer& out, const scaling_duty& x) {
  append(out, x.who);
  out.u8(x.paused ? 1 : 0);
  out.u8(x.failed ? 1 : 0);
  const auto& order = x.order;
  out.u8(static_cast<uint8_t>(order.what));
  append(out, order.since);
  out.bytes(order.data_centre);
  out.bytes(order.rack);
  out.u32(order.members);
  out.u32(order.weight);
  out.u64(order.ticket);
  append(out, order.member);
}

uuid read_uuid(byte_reader& in) {
  uuid result;
  result.high = in.u64();
  result.low = in.u64();
  return result;
}

epoch_id read_id(byte_reader& in) {
  epoch_id result;
  result.generation = in.u64();
  result.number = in.u64();
  return result;
}

consistency read_consistency(byte_reader& in) {
  consistency result;
  result.level = static_cast<consistency_level>(in.u8());
  result.count = in.u32();
  return result;
}

bool read(byte_reader& in, member& x) {
  x.id = read_uuid(in);
  x.name = in.bytes();
  x.host = in.bytes();
  x.port = in.u16();
  x.rack = in.bytes();
  x.data_centre = in.bytes();
  auto weight = in.u32();
  x.weight = weight & UINT16_MAX;
  x.ring_share = full_ring_share - (weight >> 16 & UINT8_MAX);
  x.next_ring_share = full_ring_share - (weight >> 24);
  auto state = in.u8();
  x.state = static_cast<member_state>(
    state & ~(flag_voter | flag_cache_suspended | flag_autoscaled));
  x.is_cache_suspended = (state & flag_cache_suspended) != 0;
  x.is_autoscaled = (state & flag_autoscaled) != 0;
  if ((state & flag_voter) != 0)
    x.voter = in.u64();
  return in.ok() && is_host(x.host);
}

bool read(byte_reader& in, replication_spec& x) {
  x.total = in.u32();
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    std::string name{in.bytes()};
    auto replicas = in.u32();
    if (!x.per_data_centre.emplace(std::move(name), replicas).second)
      return false;
  }
  return in.ok();
}

bool read(byte_reader& in, keyspace& x) {
  x.name = in.bytes();
  if (!read(in, x.replication))
    return false;
  x.has_default_replication
    = (x.replication.total & flag_default_replication) != 0;
  x.replication.total &= ~flag_default_replication;
  auto policy = in.u8();
  x.policy = static_cast<conflict_policy>(
    policy
    & ~(flag_feed | flag_layout | flag_quota | flag_options | flag_places));
  if ((policy & flag_feed) != 0)
    x.feed = read_feed_settings(in);
  if ((policy & flag_layout) != 0)
    x.layout = read_layout(in);
  if ((policy & flag_quota) != 0)
    x.quota = {in.u32(), in.u32()};
  if ((policy & flag_options) != 0 && !read_tagged_options(in, x))
    return false;
  if ((policy & flag_places) != 0)
    x.places = read_places(in);
  x.default_read = read_consistency(in);
  x.default_write = read_consistency(in);
  x.default_ttl_s = in.u64();
  auto flags = in.u8();
  x.hash_tags = (flags & flag_hash_tags) != 0;
  x.strict_puts = (flags & flag_strict_puts) != 0;
  x.read_only = (flags & flag_read_only) != 0;
  x.removed = (flags & flag_removed) != 0;
  if ((flags & flag_emptied) != 0)
    x.emptied_us = in.u64();
  if ((flags & flag_own_group) != 0)
    x.own_group = in.u32();
  if (x.is_cache()) {
    x.cache_mb = in.u32();
    x.placements = in.u64();
  }
  if (x.is_linearizable()) {
    x.partitions = in.u32();
    x.instance = in.u64();
    x.recovery_era = in.u64();
    for (auto n = in.varint(); n > 0 && in.ok(); --n)
      x.founders.push_back(in.u64());
    if ((flags & flag_closing) != 0) {
      x.closing_since = read_id(in);
      x.closes_for_good = (flags & flag_closes_for_good) != 0;
    }
  }
  return in.ok() && x.policy <= conflict_policy::cache
         && x.feed.content <= feed_content::both;
}

bool read(byte_reader& in, member_change& x) {
  x.kind = static_cast<change_kind>(in.u8() & ~flag_batched);
  x.member = read_uuid(in);
  x.other = read_uuid(in);
  x.weight = in.u32();
  x.since = read_id(in);
  if (x.kind == change_kind::replication && !read(in, x.replication))
    return false;
  return in.ok() && (x.kind == change_kind::replace || !x.other);
}

bool read(byte_reader& in, scaling_duty& x) {
  x.who = read_uuid(in);
  auto flags = in.u8();
  x.paused = (flags & flag_paused) != 0;
  x.failed = (flags & flag_failed) != 0;
  auto& order = x.order;
  order.what = static_cast<scaling>(in.u8());
  if (order.what == scaling::stay)
    return in.ok() && x.who;
  order.since = read_id(in);
  order.ticket = in.u64();
  if (order.what == scaling::retire) {
    order.member = read_uuid(in);
    return in.ok() && x.who;
  }
  order.data_centre = in.bytes();
  order.rack = in.bytes();
  order.members = in.u32();
  order.weight = in.u32();
  return in.ok() && x.who && order.what == scaling::add;
}

/// Reads as many as are announced; each takes bytes, so that a false number
/// ends at the end of the bytes.
template <class T>
bool read_all(byte_reader& in, std::vector<T>& xs) {
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    xs.emplace_back();
    if (!read(in, xs.back()))
      return false;
  }
  return in.ok();
}

bool read_settings_section(byte_reader& in, epoch& x) {
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    std::string name{in.bytes()};
    x.settings[name] = in.bytes();
  }
  return read_retired(in, x.access.retired);
}

/// Does not validate.
std::optional<epoch> parse(std::string_view bytes) {
  if (bytes.size() > max_epoch_bytes)
    return std::nullopt;
  byte_reader in{bytes};
  epoch result;
  int version = in.u8();
  auto has_settings = version > with_settings;
  version -= has_settings ? with_settings : 0;
  if (version > with_cluster_version) {
    version -= with_cluster_version;
    result.version = in.u32();
    if (!is_cluster_version(result.version))
      return std::nullopt;
  }
  result.pauses_balancing = version > with_paused_balancing;
  version -= result.pauses_balancing ? with_paused_balancing : 0;
  result.holds_joins = version > with_held_joins;
  version -= result.holds_joins ? with_held_joins : 0;
  auto has_users = version > scaled_format;
  version -= has_users ? with_users : 0;
  result.id = read_id(in);
  result.cluster = in.bytes();
  auto scaled = version == scaled_format;
  if ((version != epoch_format && !scaled) || !is_name(result.cluster)
      || !read_all(in, result.members) || !read_all(in, result.keyspaces)
      || !read_all(in, result.changes) || (scaled && !read(in, result.scales))
      || (has_users && !read_policy(in, result.access))
      || (has_settings && !read_settings_section(in, result)))
    return std::nullopt;
  while (in.ok() && in.remaining() > 0)
    result.lost.push_back(read_uuid(in));
  if (!in.done())
    return std::nullopt;
  return result;
}

std::string bytes_of(const member& x) {
  std::string result;
  byte_writer out{result};
  append(out, x);
  return result;
}

} // namespace

std::string encode(const epoch& x) {
  std::string result;
  byte_writer out{result};
  out.u8((x.scales.who ? scaled_format : epoch_format)
         + (x.access.empty() ? 0 : with_users)
         + (x.holds_joins ? with_held_joins : 0)
         + (x.pauses_balancing ? with_paused_balancing : 0)
         + (x.version != 0 ? with_cluster_version : 0)
         + (has_settings_section(x) ? with_settings : 0));
  if (x.version != 0)
    out.u32(x.version);
  append(out, x.id);
  out.bytes(x.cluster);
  out.varint(x.members.size());
  for (auto& m : x.members)
    append(out, m);
  out.varint(x.keyspaces.size());
  for (auto& k : x.keyspaces)
    append(out, k);
  out.varint(x.changes.size());
  for (size_t i = 0; i < x.changes.size(); ++i)
    append(out, x.changes[i],
           i > 0 && in_one_batch(x.changes[i - 1], x.changes[i]));
  if (x.scales.who)
    append(out, x.scales);
  if (!x.access.empty())
    write_policy(out, x.access);
  append_settings_section(out, x);
  // Nearly always there are none, and then nothing is written.
  for (auto& id : x.lost)
    append(out, id);
  return result;
}

uint64_t epoch_hash(const epoch& x) {
  std::string text;
  byte_writer out{text};
  out.bytes(x.cluster);
  append(out, x.id);
  out.varint(x.members.size());
  for (auto& m : x.members)
    mix(out, m);
  out.varint(x.keyspaces.size());
  for (auto& k : x.keyspaces)
    mix(out, k);
  auto settled
    = x.changes.empty()
      && std::all_of(x.members.begin(), x.members.end(), [](const member& m) {
           return m.state == member_state::up;
         });
  if (!settled) {
    for (auto& m : x.members)
      out.u8(static_cast<uint8_t>(m.state));
    for (auto& c : x.changes)
      mix(out, c);
    for (auto& id : x.lost)
      append(out, id);
  }
  if (x.scales.who)
    mix(out, x.scales);
  if (!x.access.empty())
    write_policy(out, x.access);
  if (x.holds_joins)
    out.u8(1);
  if (x.pauses_balancing)
    out.u8(2);
  if (x.version != 0)
    out.u32(x.version);
  append_settings_section(out, x);
  return hash64(text);
}

std::optional<epoch> decode_epoch(std::string_view bytes) {
  auto result = parse(bytes);
  // Sizes and orders have other spellings.
  if (!result || encode(*result) != bytes || !validate(*result).empty())
    return std::nullopt;
  return result;
}

std::string encode_delta(const epoch& base, const epoch& next) {
  std::string result;
  byte_writer out{result};
  out.u8(delta_format);
  out.u64(hash64(encode(next)));
  auto rest = next;
  rest.members.clear();
  std::vector<member_index> indexes;
  for (size_t i = 0; i < next.members.size(); ++i)
    if (i >= base.members.size()
        || bytes_of(base.members[i]) != bytes_of(next.members[i])) {
      indexes.push_back(static_cast<member_index>(i));
      rest.members.push_back(next.members[i]);
    }
  out.bytes(encode(rest));
  for (auto i : indexes)
    out.u16(i);
  return result;
}

std::optional<std::string> expand_delta(const epoch& base,
                                        std::string_view bytes) {
  byte_reader in{bytes};
  if (in.u8() != delta_format)
    return std::string{bytes};
  auto hash = in.u64();
  auto next = parse(in.bytes());
  if (!next)
    return std::nullopt;
  auto changed = std::exchange(next->members, base.members);
  for (auto& m : changed) {
    size_t i = in.u16();
    if (i > next->members.size())
      return std::nullopt;
    next->members.resize(std::max(next->members.size(), i + 1));
    next->members[i] = std::move(m);
  }
  auto result = encode(*next);
  if (!in.done() || hash64(result) != hash)
    return std::nullopt;
  return result;
}

} // namespace covey::core
