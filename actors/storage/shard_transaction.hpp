// The transactions of a storage shard.

#pragma once

#include "covey/storage/engine.hpp"

#include <cstdint>
#include <memory>
#include <vector>

namespace covey {

/// In-memory state that must follow the outcome of a transaction. Participants
/// are called for every transaction, even one that did not change them.
class transaction_participant {
public:
  virtual ~transaction_participant() = default;

  /// Writes buffered rows. An error rolls the transaction back.
  virtual storage::status before_commit(storage::session&) {
    return storage::status::ok;
  }
  virtual void committed() = 0;
  virtual void rolled_back() = 0;
};

/// Owns the shard's session, and is the only class that begins, commits or
/// rolls back its transactions. Transactions do not nest.
///
/// The sequence number counts the changes that need a flush. It is stored with
/// those changes, so that a truncated log is detected at the next start.
class shard_transaction {
public:
  /// Loads the sequence number. Aborts the process if the read fails.
  shard_transaction(std::unique_ptr<storage::session> opened, uint32_t shard);

  /// The participant must stay at its address while transactions run.
  void enlist(transaction_participant& participant);

  /// For reads at any time, and for writes inside `run`.
  storage::session& session() {
    return *session_;
  }
  /// Includes the changes of the open transaction.
  uint64_t sequence() const {
    return sequence_;
  }
  /// Counts a change of the open transaction and returns its sequence number.
  uint64_t advance() {
    return ++sequence_;
  }

  /// Calls `body` in a transaction and commits if it returns `ok`. Returns the
  /// first error, after a rollback.
  template <class Body>
  storage::status run(const Body& body) {
    auto result = session_->begin();
    return finish(result == storage::status::ok ? body() : result);
  }
  /// Like `run`, for a body that calls `advance` whenever it writes. Skips the
  /// commit if the body wrote nothing.
  template <class Body>
  storage::status run_counted(const Body& body) {
    auto result = session_->begin();
    return finish_counted(result == storage::status::ok ? body() : result);
  }
  /// Inside `run`: commits the writes so far and begins another transaction, to
  /// fit the engine's cache. On an error the body must return that error.
  storage::status commit_and_continue();

private:
  storage::status commit();
  storage::status finish(storage::status result);
  storage::status finish_counted(storage::status result);

  std::unique_ptr<storage::session> session_;
  uint32_t shard_;
  uint64_t sequence_ = 0;
  uint64_t committed_sequence_ = 0;
  std::vector<transaction_participant*> participants_;
};

} // namespace covey
