// Runs a shard's writes as one transaction.

#pragma once

#include "covey/actors/storage/durability_queue.hpp"
#include "covey/actors/storage/hint_keeper.hpp"
#include "covey/actors/storage/local_writer.hpp"
#include "covey/actors/storage/replica_writer.hpp"
#include "covey/actors/storage/write_gate.hpp"

#include <functional>
#include <utility>
#include <vector>

namespace covey {

class batch_writer {
public:
  /// Sends responses at once, instead of at the end of the batch.
  using sender = std::function<void(answer_groups&)>;

  batch_writer(const shard_context& context, shard_transaction& transaction,
               shard_metadata& metadata, record_store& records,
               durability_queue& durability, sender send)
    : context_(context), transaction_(transaction), metadata_(metadata),
      durability_(durability), records_(records),
      send_(std::move(send)), hints_{context, transaction, metadata, records},
      local_{context, metadata, records, hints_},
      replicated_{context, transaction, metadata, records}, gate_{context,
                                                                  records} {}

  /// Adds responses to `ready`, or to the durability queue if they must wait
  /// for a flush. Stops once the records exceed their requests by
  /// `max_batch_bytes`, and returns the writes that have not run.
  std::vector<shard_request> write_batch(std::vector<located_op>& batch,
                                         answer_groups& ready);

  hint_keeper& hints() {
    return hints_;
  }
  write_gate& gate() {
    return gate_;
  }
  void remove_obsolete_promises() {
    replicated_.remove_obsolete_promises();
  }

private:
  struct open_writes;

  /// The body of the transaction.
  storage::status write_all(std::vector<located_op>& batch, open_writes& open);
  storage::status write_one(const located_op& at, uint64_t now_us,
                            write_outcome& out);
  /// Keeps the responses to a write until its transaction has ended.
  void keep(const located_op& at, write_outcome& out, open_writes& open) const;
  /// `has_commit` is false if the transaction has changed nothing.
  void respond(const std::vector<located_op>& batch, open_writes& open,
               bool has_commit, answer_groups& ready);

  const shard_context& context_;
  shard_transaction& transaction_;
  shard_metadata& metadata_;
  durability_queue& durability_;
  record_store& records_;
  sender send_;
  hint_keeper hints_;
  local_writer local_;
  replica_writer replicated_;
  write_gate gate_;
};

} // namespace covey
