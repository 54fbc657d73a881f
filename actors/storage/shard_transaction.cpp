#include "covey/actors/storage/shard_transaction.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/storage/layout.hpp"

#include <string>
#include <utility>

namespace covey {

using storage::status;

shard_transaction::shard_transaction(std::unique_ptr<storage::session> opened,
                                     uint32_t shard)
  : session_(std::move(opened)), shard_(shard) {
  std::string_view bytes;
  auto found = session_->get(storage::system_table,
                             storage::sequence_row(shard_), bytes);
  // A failed read must not be mistaken for an empty disk.
  COVEY_CHECK(found == status::ok || found == status::not_found);
  if (found == status::ok)
    sequence_ = committed_sequence_ = core::byte_reader{bytes}.u64();
}

void shard_transaction::enlist(transaction_participant& participant) {
  participants_.push_back(&participant);
}

status shard_transaction::commit_and_continue() {
  auto result = commit();
  return result == status::ok ? session_->begin() : result;
}

status shard_transaction::commit() {
  auto result = status::ok;
  if (sequence_ != committed_sequence_) {
    std::string row;
    core::byte_writer{row}.u64(sequence_);
    result = session_->put(storage::system_table, storage::sequence_row(shard_),
                           row);
  }
  for (auto* participant : participants_)
    if (result == status::ok)
      result = participant->before_commit(*session_);
  if (result == status::ok)
    result = session_->commit();
  if (result != status::ok)
    return result;
  committed_sequence_ = sequence_;
  for (auto* participant : participants_)
    participant->committed();
  return status::ok;
}

status shard_transaction::finish(status result) {
  if (result == status::ok)
    result = commit();
  if (result != status::ok) {
    // Has no effect if a failed begin or commit left no transaction open.
    session_->rollback();
    sequence_ = committed_sequence_;
    for (auto* participant : participants_)
      participant->rolled_back();
  }
  return result;
}

status shard_transaction::finish_counted(status result) {
  if (result != status::ok || sequence_ != committed_sequence_)
    return finish(result);
  session_->rollback();
  for (auto* participant : participants_)
    participant->committed();
  return status::ok;
}

} // namespace covey
