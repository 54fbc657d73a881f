#include "covey/actors/storage/shard_metadata.hpp"

#include "covey/core/base/check.hpp"

namespace covey {

using storage::status;

shard_metadata::shard_metadata(const shard_context& context,
                               shard_transaction& transaction)
  : identity(context.config.shard, context.config.seed, context.config.planted),
    history(context), usage(context), context_(context),
    transaction_(transaction) {
  const auto& config = context.config;
  const auto& node = context.node;
  auto& session = transaction.session();
  COVEY_CHECK(promises.load(session, config.shard));
  COVEY_CHECK(history.load(session));
  // The sync in identity.start also covers the rows that this writes.
  COVEY_CHECK(trees.load(transaction, {config.shard, config.trees}, node));
  COVEY_CHECK(
    watermarks.load(session, config.shard, config.expiry_delay_ms, node));
  // Slots may have moved away while the node was down.
  watermarks.adopt(transaction, *context.view);
  // Without an identity on disk, the shard could assign a dot twice.
  COVEY_CHECK(
    identity.start(transaction, *config.engine, node->disk.doubt.is_raised()));
  fence_lost_promises();
  COVEY_CHECK(hints.load(session,
                         {config.shard, config.seed ^ 0x68696e7473,
                          config.hint_bytes, config.hint_age_ms},
                         node));
  node->disk.incarnations[config.shard] = identity.incarnation();
  if (!identity.was_clean() || node->disk.doubt.is_raised())
    ++node->worker.counters.incarnations;
  usage.load(transaction, identity.was_clean());
  transaction.enlist(history);
  transaction.enlist(promises);
  transaction.enlist(hints);
  transaction.enlist(trees);
  transaction.enlist(usage);
  transaction.enlist(watermarks);
}

void shard_metadata::renew_incarnation(const char* reason) {
  const auto& config = context_.config;
  const auto& node = context_.node;
  node->log->warn("storage-shard {}: starting a new incarnation because {}",
                  config.shard, reason);
  // The shard can run without storing the new incarnation. The stored state has
  // no clean flag, so a start after a crash draws another incarnation, and a
  // clean stop stores this one.
  if (!identity.renew(transaction_, *config.engine))
    node->log->warn("storage-shard {} could not store its new incarnation, and "
                    "continues; check the disk if this recurs",
                    config.shard);
  node->disk.incarnations[config.shard] = identity.incarnation();
  ++node->worker.counters.incarnations;
}

void shard_metadata::fence_lost_promises() {
  if (context_.node->disk.doubt.is_raised())
    promises.set_fence(context_.node->date_us());
}

bool shard_metadata::close() {
  auto save_marker = [this] {
    return identity.save_clean(transaction_.session());
  };
  // The marker comes last: a log that contains it also contains the rest.
  if (trees.save(transaction_) != status::ok
      || usage.save(transaction_) != status::ok
      || transaction_.run(save_marker) != status::ok)
    return false;
  context_.config.engine->sync();
  return true;
}

} // namespace covey
