#include "covey/messages/convert.hpp"

#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/linearizable/operation.hpp"

#include <algorithm>

namespace covey {

namespace {

/// Codes travel as 32 bits; one that does not fit its byte is none of ours.
errc code_of(uint32_t x) {
  return x <= 0xff ? static_cast<errc>(x) : errc::bad_message;
}

/// Of a default, which clients only look at: the number does not matter. Nodes
/// of 0.1.0 tell none.
core::consistency level_of(uint32_t x) {
  using core::consistency_level;
  auto told = x > 0 && x < static_cast<uint32_t>(consistency_level::number);
  return {told ? static_cast<consistency_level>(x) : consistency_level::quorum,
          0};
}

answer_kind kind_of(uint32_t x) {
  // Only a replica of this node tells of commits.
  auto known = x > static_cast<uint32_t>(answer_kind::committed)
               && x <= static_cast<uint32_t>(answer_kind::digest);
  return known ? static_cast<answer_kind>(x) : answer_kind::failed;
}

/// Older releases serve a round as the reads and writes that they know.
replica_verb wire_verb(replica_verb verb) {
  if (verb == replica_verb::prepare || verb == replica_verb::release)
    return replica_verb::read;
  return verb == replica_verb::accept ? replica_verb::write : verb;
}

void read_round(const wire::ReplicaRequest& in, round_step& out) {
  out.ballot = in.ballot();
  out.round = in.round();
  for (int i = 0; i + 1 < in.requests_size(); i += 2)
    out.requests.push_back({in.requests(i), in.requests(i + 1)});
}

void read_transfer(const wire::ReplicaRequest& in, core::shared_bytes record,
                   record_transfer& out) {
  out.record = std::move(record);
  out.watermark_ms = in.watermark_ms();
  out.uses_reserve = in.uses_reserve();
  for (const auto& to : in.hand_on())
    out.relay_to.push_back({{to.member_high(), to.member_low()}, to.id()});
}

/// False for a verb that peers must not send.
bool read_body(const wire::ReplicaRequest& in, core::shared_bytes record,
               replica_op& out) {
  switch (static_cast<replica_verb>(in.verb())) {
    case replica_verb::write:
      if (in.round() == 0)
        out.emplace<replica_write>();
      else
        out.emplace<replica_accept>();
      read_transfer(in, std::move(record), out.as<record_transfer>());
      break;
    case replica_verb::read:
      if (in.round() == 0)
        out.body
          = replica_read{in.flushed(), in.digest_number(), in.digest_above()};
      else if (in.executor() != 0)
        out.emplace<replica_prepare>().executor = in.executor();
      else
        out.emplace<replica_release>();
      break;
    case replica_verb::scan:
      out.body
        = replica_scan{std::move(record), static_cast<uint16_t>(in.last_slot()),
                       in.max_bytes(), in.types_only(), in.for_repair()};
      break;
    case replica_verb::hint:
      out.body = replica_hint{{{in.hint_for_high(), in.hint_for_low()}},
                              std::move(record)};
      break;
    case replica_verb::cache:
      out.body = replica_cache{std::move(record)};
      break;
    default:
      return false;
  }
  if (auto* step = out.find<round_step>())
    read_round(in, *step);
  return true;
}

void write_version(const core::write_version& x, wire::Version& out) {
  out.set_era(x.era);
  out.set_counter(x.counter);
}

void feed_record_to_wire(const core::feed_position& at,
                         const core::feed_record& x, wire::FeedRecord& out) {
  out.set_kind(static_cast<wire::FeedRecord::Kind>(x.what));
  out.set_key(std::string{x.key});
  write_version(at, *out.mutable_position());
  write_version(x.version, *out.mutable_version());
  out.set_time_ms(x.time_ms);
  if (x.what != core::feed_record::kind::flush)
    out.set_type(core::to_string(x.type));
  out.set_created(x.is_new);
  out.set_expires_at_ms(x.expires_at_ms);
  if (x.value)
    out.set_value(core::pack_string(std::string{*x.value}));
  if (x.old_value)
    out.set_old_value(core::pack_string(std::string{*x.old_value}));
  out.set_omits_values(x.omits_values);
  out.set_command(std::string{x.command});
  if (x.elements)
    out.set_elements(std::string{*x.elements});
}

bool feed_page_to_wire(std::string_view encoded, wire::FeedPage& out) {
  auto page = core::decode_feed_page(encoded);
  if (!page)
    return false;
  out.set_first_slot(page->first_slot);
  out.set_end_slot(page->end_slot);
  write_version(page->position, *out.mutable_position());
  out.set_at_end(page->is_at_end);
  out.set_partial(page->is_partial);
  out.set_split_slot(page->split_slot);
  out.set_key_slot(page->key_slot);
  out.set_root_slot(page->root_slot);
  out.set_merged_slot(page->merged_slot);
  out.set_merged_end_slot(page->merged_end_slot);
  if (page->merged_position)
    write_version(page->merged_position, *out.mutable_merged_position());
  out.set_ordered(page->is_ordered);
  out.set_start_key(page->first_key);
  out.set_end_key(page->end_key);
  out.set_awaits_merge(page->awaits_merge);
  if (const auto& figures = page->figures) {
    out.set_keys(figures->keys);
    out.set_mark(figures->mark);
  }
  return page->for_each([&out](const auto& at, const auto& record) {
    feed_record_to_wire(at, record, *out.add_records());
  });
}

core::key_step::kind read_step_kind(wire::Transaction::Step::Kind x) {
  using wire_step = wire::Transaction::Step;
  using kind = core::key_step::kind;
  if (x == wire_step::LOAD || x == wire_step::RESTORE)
    return x == wire_step::LOAD ? kind::load : kind::restore;
  return static_cast<kind>(x > 0 && x <= wire_step::INCREMENT ? x : 0);
}

/// Takes the keys and values out of `in`. The leader refuses unknown kinds.
core::transaction read_transaction(wire::Transaction& in) {
  constexpr uint64_t max_ttl_ms = core::max_default_ttl_s * 1000;
  core::transaction out;
  for (auto& x : *in.mutable_conditions())
    out.conditions.push_back({static_cast<core::key_condition::kind>(
                                std::clamp<int>(x.kind(), 0, 0xff)),
                              std::move(*x.mutable_key()),
                              {x.version().era(), x.version().counter()},
                              std::move(*x.mutable_value())});
  for (auto& x : *in.mutable_steps())
    out.steps.push_back(
      {read_step_kind(x.kind()), std::move(*x.mutable_key()),
       std::move(*x.mutable_value()), std::min(x.ttl_ms(), max_ttl_ms),
       std::min<uint64_t>(x.expires_at_ms(), INT64_MAX), x.amount()});
  return out;
}

void write_outcome(const core::transaction_result& x,
                   wire::TransactionResult& out) {
  out.set_applied(x.applied);
  for (const auto& step : x.steps) {
    auto& to = *out.add_steps();
    to.set_found(step.value.has_value());
    to.set_value(step.value.value_or(std::string{}));
    to.set_expires_at_ms(step.expires_at_ms);
    write_version(step.version, *to.mutable_version());
  }
}

} // namespace

wire::PutRequest to_wire(const client_op& op, const core::keyspace& ks) {
  wire::PutRequest out;
  if (const auto* restore = op.find<client_restore>()) {
    out.set_restored_keyspace(ks.name);
    out.set_revives(restore->revives);
    out.set_standby(restore->standby);
  } else if (const auto* mutate = op.find<client_mutate>()) {
    out.set_updated_keyspace(ks.name);
    out.set_context(mutate->context);
    out.set_is_batch(mutate->is_batch);
    out.set_expires_at_ms(mutate->expires_at_ms);
  } else {
    const auto& put = op.as<client_put>();
    out.set_keyspace(ks.name);
    out.set_replaces(put.replaces);
    out.set_tombstone(put.tombstone);
    out.set_context(put.context);
    out.set_expires_at_ms(put.expires_at_ms);
  }
  const auto& write = op.as<client_write>();
  out.mutable_key()->assign(op.key.view());
  out.mutable_value()->assign(op.payload());
  out.set_request_high(write.request.high);
  out.set_request_low(write.request.low);
  out.set_deadline_us(op.deadline_us);
  out.set_level(static_cast<uint32_t>(op.level.level));
  out.set_level_count(op.level.count);
  out.set_quorum(static_cast<uint32_t>(write.quorum));
  out.set_parked(write.parked);
  out.set_asked_us(write.asked_us);
  out.set_begin_by_us(write.begin_by_us);
  out.set_repeated(write.repeated);
  out.set_local(op.local);
  out.set_epoch_generation(op.epoch.generation);
  out.set_epoch_number(op.epoch.number);
  return out;
}

client_write& from_wire(wire::PutRequest& in, client_op& out) {
  core::shared_bytes payload;
  if (!in.tombstone())
    payload = std::move(*in.mutable_value());
  if (in.has_transaction()) {
    auto& transact = out.emplace<client_transact>();
    transact.bytes = in.transaction().ByteSizeLong();
    const auto& body = transact.body
      = read_transaction(*in.mutable_transaction());
    in.set_keyspace(in.transaction().keyspace());
    in.set_key(!body.steps.empty()        ? body.steps.front().key
               : !body.conditions.empty() ? body.conditions.front().key
                                          : std::string{});
  } else if (!in.restored_keyspace().empty()) {
    auto& restore = out.emplace<client_restore>();
    restore.record = std::move(payload);
    restore.revives = in.revives();
    restore.is_part = in.is_part();
    restore.standby = in.standby();
    in.set_keyspace(std::move(*in.mutable_restored_keyspace()));
  } else if (!in.updated_keyspace().empty()) {
    auto& mutate = out.emplace<client_mutate>();
    mutate.command = std::move(payload);
    mutate.replaces = in.replaces();
    mutate.context = std::move(*in.mutable_context());
    mutate.is_batch = in.is_batch();
    in.set_keyspace(std::move(*in.mutable_updated_keyspace()));
  } else {
    auto& put = out.emplace<client_put>();
    put.value = std::move(payload);
    put.context = std::move(*in.mutable_context());
    put.tombstone = in.tombstone();
    put.replaces = in.replaces();
  }
  out.key.assign(in.key());
  out.deadline_us = in.deadline_us();
  out.level
    = {static_cast<core::consistency_level>(std::min(in.level(), 0xffu)),
       in.level_count()};
  auto& write = out.as<client_write>();
  write.request = {in.request_high(), in.request_low()};
  write.quorum = static_cast<core::quorum_kind>(std::min(in.quorum(), 0xffu));
  write.repeated = in.repeated();
  return write;
}

client_answer from_wire(const wire::PutReply& reply) {
  client_answer a;
  a.verb = client_verb::put;
  a.code = code_of(reply.code());
  a.text = reply.text();
  a.maybe_written = reply.maybe_written();
  a.answered = reply.acked();
  a.needed = reply.needed();
  a.homes = reply.homes();
  a.context = reply.context();
  a.reply = reply.reply();
  a.execution.usual_ns = reply.execution_ns();
  return a;
}

void to_wire(const client_answer& a, const core::epoch_id& epoch,
             wire::PutReply& out) {
  out.Clear();
  out.set_id(a.id);
  out.set_code(static_cast<uint32_t>(a.code));
  out.set_text(a.text);
  out.set_maybe_written(a.maybe_written);
  out.set_acked(a.answered);
  out.set_needed(a.needed);
  out.set_context(a.context);
  out.set_homes(a.homes);
  out.mutable_reply()->assign(a.reply.view());
  out.set_execution_ns(a.execution.usual_ns);
  if (a.written)
    write_version(a.written, *out.mutable_version());
  if (a.outcome)
    write_outcome(*a.outcome, *out.mutable_transaction());
  out.set_epoch_generation(epoch.generation);
  out.set_epoch_number(epoch.number);
}

void to_wire(client_answer& a, const core::epoch_id& epoch,
             wire::GetReply& out) {
  out.Clear();
  out.set_id(a.id);
  out.set_code(static_cast<uint32_t>(a.code));
  out.set_text(a.text);
  out.set_answered(a.answered);
  out.set_needed(a.needed);
  for (auto& value : a.values)
    out.add_values(std::move(value));
  for (auto at : a.expires_at_ms)
    out.add_expires_at_ms(at);
  // A zero version tells the client that it can compare-and-set an absent key.
  if (a.outcome)
    write_version(a.written, *out.mutable_version());
  out.set_context(a.context);
  out.set_epoch_generation(epoch.generation);
  out.set_epoch_number(epoch.number);
}

void to_wire(client_answer& a, wire::ScanReply& out) {
  out.Clear();
  out.set_id(a.id);
  out.set_code(static_cast<uint32_t>(a.code));
  out.set_text(a.text);
  for (auto& entry : a.entries) {
    auto* to = out.add_entries();
    to->set_key(std::move(entry.key));
    for (auto& value : entry.values)
      to->add_values(std::move(value));
    for (auto at : entry.expires_at_ms)
      to->add_expires_at_ms(at);
    to->set_record(std::move(entry.record));
  }
  out.set_next_slot(a.next_slot);
  out.set_next_after_key(a.next_after_key);
  out.set_next_element_cursor(a.next_element_cursor);
  out.set_counted_keys(a.counted_keys);
  out.set_in_order(a.is_in_order);
  if (!a.reply.empty()
      && !feed_page_to_wire(a.reply.view(), *out.mutable_feed())) {
    out.clear_feed();
    out.set_code(static_cast<uint32_t>(errc::bad_message));
    out.set_text("the partition's leader sent a malformed page");
  }
}

void to_wire(const core::epoch& in, wire::ClientWelcome& out) {
  for (const auto& m : in.members) {
    // Clients route to those who have something.
    if (!core::holds_slots(m))
      continue;
    auto& x = *out.add_members();
    x.set_name(m.name);
    x.set_host(m.host);
    x.set_port(m.port);
    x.set_rack(m.rack);
    x.set_data_centre(m.data_centre);
    x.set_weight(m.weight);
    if (m.ring_share != core::full_ring_share)
      x.set_ring_share(m.ring_share);
  }
  for (const auto& ks : in.keyspaces) {
    if (ks.removed)
      continue;
    auto& x = *out.add_keyspaces();
    x.set_name(ks.name);
    x.set_replication(to_string(ks.replication));
    x.set_hash_tags(ks.hash_tags);
    x.set_read_level(static_cast<uint32_t>(ks.default_read.level));
    x.set_write_level(static_cast<uint32_t>(ks.default_write.level));
  }
}

std::optional<core::epoch> epoch_from_wire(const wire::ClientWelcome& in) {
  core::epoch out;
  out.id = {in.epoch_generation(), in.epoch_number()};
  out.cluster = in.cluster();
  for (const auto& x : in.members()) {
    core::member m;
    // The members' ids stay among the nodes; these only have to differ.
    m.id = {1, static_cast<uint64_t>(out.members.size()) + 1};
    m.name = x.name();
    m.host = x.host();
    m.port = static_cast<uint16_t>(x.port());
    m.rack = x.rack();
    m.data_centre = x.data_centre();
    m.weight = x.weight();
    if (x.ring_share() != 0)
      m.ring_share = m.next_ring_share = x.ring_share();
    if (x.port() > 0xffff)
      return std::nullopt;
    out.members.push_back(std::move(m));
  }
  for (const auto& x : in.keyspaces()) {
    core::keyspace ks;
    ks.name = x.name();
    auto replication = core::parse_replication(x.replication());
    if (!replication)
      return std::nullopt;
    ks.replication = *replication;
    ks.hash_tags = x.hash_tags();
    ks.default_read = level_of(x.read_level());
    ks.default_write = level_of(x.write_level());
    out.keyspaces.push_back(std::move(ks));
  }
  auto by_name = [](const auto& a, const auto& b) {
    return a.name < b.name;
  };
  std::sort(out.members.begin(), out.members.end(), by_name);
  std::sort(out.keyspaces.begin(), out.keyspaces.end(), by_name);
  if (!core::validate(out).empty())
    return std::nullopt;
  return out;
}

void to_wire(const replica_op& op, wire::ReplicaRequest& out) {
  to_wire_without_record(op, out);
  out.mutable_record()->assign(op.payload());
}

void to_wire_without_record(const replica_op& op, wire::ReplicaRequest& out) {
  out.Clear();
  out.set_id(op.id);
  out.set_verb(static_cast<uint32_t>(wire_verb(op.verb())));
  out.set_epoch_generation(op.epoch.generation);
  out.set_epoch_number(op.epoch.number);
  out.set_deadline_us(op.deadline_us);
  out.set_keyspace(op.keyspace);
  out.set_slot(op.slot);
  out.mutable_key()->assign(op.key.view());
  out.set_background(op.background);
  if (const auto* read = op.find<replica_read>()) {
    out.set_flushed(read->flushed);
    out.set_digest_number(read->digest_number);
    out.set_digest_above(read->digest_above);
  } else if (const auto* scan = op.find<replica_scan>()) {
    out.set_last_slot(scan->last_slot);
    out.set_max_bytes(scan->max_bytes);
    out.set_types_only(scan->types_only);
    out.set_for_repair(scan->for_repair);
  } else if (const auto* hint = op.find<replica_hint>()) {
    out.set_hint_for_high(hint->hint_for.high);
    out.set_hint_for_low(hint->hint_for.low);
  } else if (const auto* prepare = op.find<replica_prepare>()) {
    out.set_executor(prepare->executor);
  } else if (const auto* transfer = op.find<record_transfer>()) {
    out.set_uses_reserve(transfer->uses_reserve);
  }
  if (const auto* step = op.find<round_step>()) {
    out.set_round(step->round);
    out.set_ballot(step->ballot);
    for (const auto& request : step->requests) {
      out.add_requests(request.high);
      out.add_requests(request.low);
    }
  }
  if (const auto* transfer = op.find<record_transfer>()) {
    out.set_watermark_ms(transfer->watermark_ms);
    for (const auto& [member, id] : transfer->relay_to) {
      auto* to = out.add_hand_on();
      to->set_member_high(member.high);
      to->set_member_low(member.low);
      to->set_id(id);
    }
  }
}

bool from_wire(wire::ReplicaRequest& in, replica_op& out) {
  return from_wire(in, std::move(*in.mutable_record()), out);
}

bool from_wire(const wire::ReplicaRequest& in, core::shared_bytes record,
               replica_op& out) {
  if (in.verb() > 0xff || in.slot() >= core::slot_count
      || in.last_slot() >= core::slot_count
      || in.hand_on().size() > static_cast<int>(core::max_replicas))
    return false;
  out.id = in.id();
  out.epoch = {in.epoch_generation(), in.epoch_number()};
  out.deadline_us = in.deadline_us();
  out.keyspace = in.keyspace();
  out.slot = static_cast<uint16_t>(in.slot());
  out.background = in.background();
  out.key.assign(in.key());
  return read_body(in, std::move(record), out);
}

void to_wire(replica_answer& a, wire::ReplicaAnswer& out) {
  to_wire_without_bytes(a, out);
  out.mutable_bytes()->assign(a.bytes.view());
}

void to_wire_without_bytes(const replica_answer& a, wire::ReplicaAnswer& out) {
  out.Clear();
  out.set_id(a.id);
  out.set_kind(static_cast<uint32_t>(a.kind));
  out.set_code(static_cast<uint32_t>(a.code));
  if (!a.text.empty())
    out.set_text(a.text);
  if (a.kind == answer_kind::digest) {
    out.set_digest_number(core::version_hash_number);
    out.set_digest(a.digest);
  }
  out.set_asked(a.asked);
  out.set_slowed(a.slowed);
  out.set_contested(a.contested);
  out.set_stamp(a.stamp);
  for (const auto& x : a.known_requests)
    for (auto number : {x.request.high, x.request.low, x.stamp})
      out.add_known_requests(number);
}

replica_answer from_wire(wire::ReplicaAnswer& in) {
  replica_answer a;
  a.id = in.id();
  a.kind = kind_of(in.kind());
  a.code = code_of(in.code());
  if (!in.text().empty())
    a.text = in.text();
  if (!in.bytes().empty())
    a.bytes = core::shared_bytes::take(*in.mutable_bytes());
  a.digest = in.digest();
  a.asked = in.asked();
  a.slowed = in.slowed();
  a.contested = in.contested();
  a.stamp = in.stamp();
  const auto& known = in.known_requests();
  for (int i = 0; i + 2 < known.size(); i += 3)
    a.known_requests.push_back(
      {{known[i], known[i + 1]}, {}, known[i + 2], false});
  // Hashes of different functions say nothing about each other.
  if (a.kind == answer_kind::digest
      && in.digest_number() != core::version_hash_number)
    return refusal(a.id, errc::bad_message);
  return a;
}

} // namespace covey
