#include "covey/actors/storage/shard_identity.hpp"

#include "covey/storage/layout.hpp"

namespace covey {

using storage::status;

namespace {

/// Counters that the planted defect leases at each start.
constexpr uint64_t leased = 1'000'000;

} // namespace

bool shard_identity::start(shard_transaction& transaction,
                           storage::engine& engine, bool in_doubt) {
  std::string_view bytes;
  auto found = transaction.session().get(
    storage::system_table, storage::shard_state_row(shard_), bytes);
  if (found == status::failed)
    return false;
  if (found == status::ok)
    if (auto stored = core::decode_shard_state(bytes)) {
      auto goes_on = stored->clean
                     || is_planted(planted_, planted_bug::lease_counters)
                     || is_planted(planted_, planted_bug::reuse_incarnation);
      if (goes_on) {
        state_ = *stored;
        was_clean_ = stored->clean;
        if (is_planted(planted_, planted_bug::lease_counters))
          state_.counter += leased;
        if (in_doubt
            && !is_planted(planted_, planted_bug::keep_incarnation_in_doubt))
          return renew(transaction, engine);
        return save(transaction, engine);
      }
    }
  return renew(transaction, engine);
}

bool shard_identity::renew(shard_transaction& transaction,
                           storage::engine& engine) {
  // Of the defect's two guards the second has to go as well.
  if (is_planted(planted_, planted_bug::reuse_incarnation) && state_.inc != 0)
    return true;
  core::incarnation fresh = 0;
  while (fresh == 0 || fresh == state_.inc)
    fresh = random_();
  state_ = {fresh, 0, false};
  return save(transaction, engine);
}

bool shard_identity::save(shard_transaction& transaction,
                          storage::engine& engine) {
  state_.clean = false;
  auto write_state = [&] {
    return transaction.session().put(storage::system_table,
                                     storage::shard_state_row(shard_),
                                     core::encode(state_));
  };
  if (transaction.run(write_state) != status::ok)
    return false;
  engine.sync();
  return true;
}

status shard_identity::save_clean(storage::session& session) {
  auto clean = state_;
  clean.clean = true;
  return session.put(storage::system_table, storage::shard_state_row(shard_),
                     core::encode(clean));
}

} // namespace covey
