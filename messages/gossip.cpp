#include "covey/messages/gossip.hpp"

#include "covey/core/base/name.hpp"
#include "covey/core/cluster/gossip/watch_circle.hpp"
#include "covey/messages/burst.hpp"

namespace covey {

namespace {

/// What the largest message takes, and more: 256 rows with 6 accusations each.
constexpr size_t max_gossip_bytes = 256 << 10;

template <class Message>
core::uuid id_of(const Message& in) {
  return {in.member_high(), in.member_low()};
}

template <class Message>
void set_id(const core::uuid& id, Message& out) {
  out.set_member_high(id.high);
  out.set_member_low(id.low);
}

template <class Message>
core::told_load load_of(const Message& in) {
  return {in.tells_load(),     in.busy_permille(),
          in.requests_per_s(), in.p99_us(),
          in.disk_used(),      in.disk_free(),
          in.may_scale(),      in.has_disk_room() ? in.disk_room() : UINT64_MAX,
          in.disk_capacity()};
}

template <class Message>
void set_load(const core::told_load& in, Message& out) {
  out.set_tells_load(in.known);
  out.set_busy_permille(in.busy_permille);
  out.set_requests_per_s(in.requests_per_s);
  out.set_p99_us(in.p99_us);
  out.set_disk_used(in.disk_used);
  out.set_disk_free(in.disk_free);
  out.set_may_scale(in.may_scale);
  out.set_disk_capacity(in.disk_capacity);
  if (in.disk_room != UINT64_MAX)
    out.set_disk_room(in.disk_room);
}

template <class Message>
core::member_condition condition_of(const Message& in) {
  const auto& x = in.condition();
  return {in.has_condition(),
          {x.disk_ms(), x.network_ms(), x.cpu_ms()},
          {core::sickness_of(x.sickness()), x.is_hung(), x.is_on_probation()}};
}

template <class Message>
void set_condition(const core::member_condition& in, Message& out) {
  if (!in.is_known)
    return;
  auto& x = *out.mutable_condition();
  x.set_disk_ms(in.delays.disk_ms);
  x.set_network_ms(in.delays.network_ms);
  x.set_cpu_ms(in.delays.cpu_ms);
  x.set_sickness(static_cast<uint32_t>(in.verdict.sick));
  x.set_is_hung(in.verdict.is_hung);
  x.set_is_on_probation(in.verdict.is_on_probation);
}

void to_wire(const core::row_delta& in, wire::RowDelta& out) {
  out.set_member(in.of.member);
  out.set_fingerprint(in.of.fingerprint);
  out.set_version(in.of.version);
  out.set_heartbeat(in.heartbeat);
  out.set_unflushed_ms(in.unflushed_ms);
  out.set_load(in.load);
  out.set_carriers_ms(in.carriers_ms);
  out.set_written(in.written);
  set_load(in.told, out);
  set_condition(in.condition, out);
}

core::row_delta from_wire(const wire::RowDelta& in) {
  return {{in.member(), in.fingerprint(), in.version()},
          in.heartbeat(),
          in.unflushed_ms(),
          in.load(),
          in.carriers_ms(),
          in.written(),
          load_of(in),
          condition_of(in)};
}

void to_wire(const core::member_row& in, wire::MemberRow& out) {
  set_id(in.id, out);
  out.set_run(in.run);
  out.set_version(in.version);
  out.set_heartbeat(in.heartbeat);
  out.set_unflushed_ms(in.unflushed_ms);
  out.set_load(in.load);
  out.set_catching_up(in.catching_up);
  out.set_adopted(in.moving.adopted);
  out.set_copied(in.moving.copied);
  out.set_slots_to_copy(in.moving.slots);
  out.set_slots_copied(in.moving.slots_done);
  out.set_bytes_copied(in.moving.bytes);
  out.set_copy_mb_per_s(in.moving.set_mb_per_s);
  out.set_settled(in.moving.settled);
  out.set_configured(in.moving.configured);
  out.set_carriers_ms(in.carriers_ms);
  out.set_written(in.written);
  out.set_token_format(in.token_format);
  out.set_epoch_format(in.epoch_format);
  out.set_disk_full(in.disk_full);
  set_load(in.told, out);
  set_condition(in.condition, out);
  out.set_redis_port(in.redis_port);
  out.set_redis_host(in.redis_host);
  out.set_build(in.build);
  out.set_host(in.host);
  out.set_port(in.port);
  out.set_reads_deltas(in.reads_deltas);
  for (const auto& x : in.accuses) {
    auto* to = out.add_accuses();
    set_id(x.member, *to);
    to->set_run(x.run);
    to->set_heartbeat(x.heartbeat);
  }
}

core::member_row from_wire(const wire::MemberRow& in) {
  core::member_row out;
  out.id = id_of(in);
  out.run = in.run();
  out.version = in.version();
  out.heartbeat = in.heartbeat();
  out.unflushed_ms = in.unflushed_ms();
  out.load = in.load();
  out.catching_up = in.catching_up();
  out.moving = {in.adopted(),      in.copied(),       in.slots_to_copy(),
                in.slots_copied(), in.bytes_copied(), in.copy_mb_per_s(),
                in.settled(),      in.configured()};
  out.carriers_ms = in.carriers_ms();
  out.written = in.written();
  out.token_format = in.token_format();
  out.epoch_format = in.epoch_format();
  out.disk_full = in.disk_full();
  out.told = load_of(in);
  out.condition = condition_of(in);
  out.redis_port = static_cast<uint16_t>(in.redis_port());
  if (core::is_host(in.redis_host()))
    out.redis_host = in.redis_host();
  if (core::is_name(in.build()))
    out.build = in.build();
  out.host = in.host();
  out.port = static_cast<uint16_t>(in.port());
  out.reads_deltas = in.reads_deltas();
  for (const auto& x : in.accuses())
    out.accuses.push_back({id_of(x), x.run(), x.heartbeat()});
  return out;
}

bool plausible(const wire::MemberRow& row) {
  auto has_address = core::is_host(row.host()) && row.port() > 0;
  auto sound = row.run() < max_count && row.version() < max_count
               && row.heartbeat() < max_count && row.port() < 65536
               && (row.host().empty() || has_address)
               && static_cast<size_t>(row.accuses_size()) <= core::max_watchers;
  for (const auto& x : row.accuses())
    sound = sound && x.run() < max_count && x.heartbeat() < max_count;
  return sound;
}

} // namespace

void to_wire(const core::gossip_message& in, wire::Gossip& out) {
  for (const auto& row : in.rows)
    to_wire(row, *out.add_rows());
  for (const auto& digest : in.digests) {
    auto* to = out.add_digests();
    set_id(digest.id, *to);
    to->set_run(digest.run);
    to->set_version(digest.version);
  }
  for (const auto& delta : in.deltas)
    to_wire(delta, *out.add_deltas());
  for (const auto& digest : in.short_digests) {
    out.add_members(digest.member);
    out.add_fingerprints(digest.fingerprint);
    out.add_versions(digest.version);
  }
}

std::optional<core::gossip_message> from_wire(const wire::Gossip& in) {
  auto sound
    = static_cast<size_t>(in.rows_size()) <= core::max_gossip_rows
      && static_cast<size_t>(in.digests_size()) <= core::max_gossip_digests
      && static_cast<size_t>(in.deltas_size()) <= core::max_gossip_rows
      && static_cast<size_t>(in.members_size()) <= core::max_gossip_digests
      && in.fingerprints_size() == in.members_size()
      && in.versions_size() == in.members_size();
  for (const auto& x : in.deltas())
    sound = sound && x.version() < max_count && x.heartbeat() < max_count;
  for (const auto& row : in.rows())
    sound = sound && plausible(row);
  if (!sound)
    return std::nullopt;
  core::gossip_message out;
  for (const auto& row : in.rows())
    out.rows.push_back(from_wire(row));
  for (const auto& x : in.digests())
    out.digests.push_back({id_of(x), x.run(), x.version()});
  for (const auto& delta : in.deltas())
    out.deltas.push_back(from_wire(delta));
  for (int i = 0; i < in.members_size(); ++i)
    out.short_digests.push_back(
      {in.members(i), in.fingerprints(i), in.versions(i)});
  return out;
}

std::string serialize(const core::gossip_message& in) {
  wire::Gossip out;
  to_wire(in, out);
  return out.SerializeAsString();
}

std::string serialize(const core::probe& in) {
  wire::Probe out;
  out.set_sequence(in.sequence);
  return out.SerializeAsString();
}

std::string serialize(const core::probe_answer& in) {
  wire::ProbeAnswer out;
  out.set_sequence(in.sequence);
  out.set_run(in.run);
  out.set_heartbeat(in.heartbeat);
  return out.SerializeAsString();
}

std::optional<core::gossip_message> parse_gossip(std::string_view bytes) {
  wire::Gossip in;
  if (!parse(bytes, in, max_gossip_bytes))
    return std::nullopt;
  return from_wire(in);
}

std::optional<core::probe> parse_probe(std::string_view bytes) {
  wire::Probe in;
  if (!parse(bytes, in, max_gossip_bytes))
    return std::nullopt;
  return core::probe{in.sequence()};
}

std::optional<core::probe_answer> parse_probe_answer(std::string_view bytes) {
  wire::ProbeAnswer in;
  if (!parse(bytes, in, max_gossip_bytes) || in.run() >= max_count
      || in.heartbeat() >= max_count)
    return std::nullopt;
  return core::probe_answer{in.sequence(), in.run(), in.heartbeat()};
}

} // namespace covey
