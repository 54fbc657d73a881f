#include "covey/actors/cache/cache_translation.hpp"

#include "covey/actors/node/operation_slot.hpp"
#include "covey/core/base/spare_batches.hpp"
#include "covey/core/cache/cache_request.hpp"
#include "covey/core/leaderless/caspaxos/update_command.hpp"

namespace covey {

namespace {

using cache_request_kind = core::cache_request::kind;

std::string put_for_cache(const client_put& put) {
  if (put.tombstone)
    return encode(core::cache_request{cache_request_kind::remove});
  return encode(core::cache_request{cache_request_kind::put, put.value.view(),
                                    put.expires_at_ms});
}

std::string mutation_for_cache(const client_mutate& mutation) {
  core::cache_request request{cache_request_kind::call, mutation.command.view(),
                              mutation.expires_at_ms};
  std::string calls;
  if (const auto& steps = mutation.transaction) {
    for (const auto& call : steps->steps)
      core::append_call(call, calls);
    request.what = steps->is_pipeline ? cache_request_kind::pipeline
                                      : cache_request_kind::transaction;
    request.payload = calls;
    request.expected = steps->expected_version;
    request.max_reply_bytes = steps->max_reply_bytes;
  }
  return encode(request);
}

} // namespace

std::variant<translated_cache_op, client_answer>
translate_for_cache(client_op& op, const core::keyspace& ks) {
  translated_cache_op result;
  auto& request = result.op.emplace<replica_cache>().request;
  const auto* put = op.find<client_put>();
  // The first attempt may have been applied, or may still arrive. A second
  // delete can only cause a miss, but a second put could undo a later write.
  if (op.is<value_write>() && op.as<value_write>().repeated
      && (put == nullptr || !put->tombstone))
    return error_response(
      errc::timed_out,
      "the first attempt may have been applied, and a cache "
      "does not remember requests; read the key",
      true);
  if (op.is<client_get>()) {
    result.form = cache_result_form::item;
    core::cache_request get;
    get.is_read = true;
    request = encode(get);
  } else if (put != nullptr) {
    request = put_for_cache(*put);
  } else if (auto* encoded = op.find<partition_operation>()) {
    result.form = cache_result_form::reply;
    request = std::move(encoded->operation);
  } else if (!op.is<client_mutate>()) {
    return error_response(
      errc::bad_message, "keyspace " + ks.name
                           + " is a cache, whose keys only Redis clients can "
                             "list or count, and which cannot be restored; use "
                             "a keyspace with the policy lww or linearizable, "
                             "which 'covey keyspace add NAME --policy "
                             "linearizable' creates");
  } else {
    result.form = cache_result_form::reply;
    request = mutation_for_cache(op.as<client_mutate>());
  }
  result.op.id = op.id;
  result.op.epoch = op.epoch;
  result.op.keyspace = op.keyspace;
  result.op.slot = static_cast<uint16_t>(slot_of(op, ks));
  result.op.deadline_us = op.deadline_us;
  // After that time, the client may send the write again.
  if (const auto* write = op.find<client_write>();
      write != nullptr && write->begin_by_us != 0)
    result.op.deadline_us = std::min(op.deadline_us, write->begin_by_us);
  result.op.key = std::move(op.key);
  return result;
}

client_answer to_cache_answer(replica_answer& result, cache_result_form form,
                              client_verb verb) {
  client_answer answer;
  answer.verb = verb;
  answer.needed = 1;
  if (result.code != errc::none) {
    if (form == cache_result_form::item
        && core::is_owner_unavailable(result.code))
      return answer;
    answer.code = result.code;
    answer.text = std::move(result.text);
    answer.maybe_written = verb == client_verb::put
                           && (result.code == errc::timed_out
                               || result.code == errc::connection_lost);
    return answer;
  }
  answer.answered = 1;
  answer.homes = true;
  answer.charge = std::move(result.charge);
  if (form == cache_result_form::reply) {
    answer.reply = std::move(result.bytes);
  } else if (auto item = core::decode_item(result.bytes.view())) {
    answer.values = spare_batch<std::string>();
    answer.values.emplace_back(item->value);
    if (item->expires_at_ms != 0)
      answer.expires_at_ms.push_back(item->expires_at_ms);
    answer.version = item->version;
  }
  return answer;
}

} // namespace covey
