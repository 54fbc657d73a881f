// The reads and scans of a shard.

#pragma once

#include "covey/actors/storage/durability_queue.hpp"
#include "covey/actors/storage/page_scan.hpp"
#include "covey/actors/storage/record_store.hpp"
#include "covey/actors/storage/shard_request.hpp"

#include <cstddef>
#include <utility>

namespace covey {

/// Serves reads and scans in order, a limited number of bytes at a time.
class read_queue {
public:
  read_queue(const shard_context& context, const shard_metadata& metadata,
             record_store& records, durability_queue& durability)
    : context_(context), metadata_(metadata), records_(records),
      durability_(durability) {}

  /// Takes a read or a scan.
  void push(shard_request&& request) {
    add_to_batch(requests_, std::move(request));
  }
  bool empty() const {
    return requests_.empty();
  }
  /// Starts a turn of `read_bytes_per_turn`, and serves queued requests in it.
  /// No transaction may be open during a turn.
  void begin_turn(answer_groups& ready);
  /// Serves a read or a scan in the current turn, or queues it for a later one.
  /// Unless `record` is empty, the caller has just read it from the session.
  void serve(const located_op& at, answer_groups& ready,
             std::string_view record = {});
  void reject_all(errc code, answer_groups& ready);

  // The steps of a scan, for a caller that has another thread read the page.
  /// Rejects the scan and returns false if the node has no memory for its page.
  bool has_memory_for_scan(const shard_request& request,
                           answer_groups& ready) const {
    return check_memory(request.from, request.op,
                        request.op.as<replica_scan>().max_bytes, ready);
  }
  page_query plan_scan(const replica_op& op) const;
  void answer_scan(const shard_request& request, page_result result,
                   answer_groups& ready) const;

private:
  bool is_turn_over() const {
    return served_bytes_ >= context_.config.read_bytes_per_turn;
  }
  void execute(const located_op& at, answer_groups& ready,
               std::string_view record = {});
  void read(const located_op& at, const replica_read& body,
            std::string_view bytes, answer_groups& ready);
  void scan(const shard_request& request, answer_groups& ready);
  /// Rejects the request and returns false if the node has no memory for a
  /// response of `bytes`.
  bool check_memory(const replica_asker_actor& from, const replica_op& op,
                    size_t bytes, answer_groups& ready) const {
    if (context_.node->worker.answers->admits_first(bytes))
      return true;
    reject_for_memory(from, op, ready);
    return false;
  }
  void reject_for_memory(const replica_asker_actor& from, const replica_op& op,
                         answer_groups& ready) const;

  const shard_context& context_;
  const shard_metadata& metadata_;
  record_store& records_;
  durability_queue& durability_;
  std::vector<shard_request> requests_;
  /// The first request that has not been served.
  size_t next_ = 0;
  std::string key_buffer_;
  /// Only `read` uses it. It is a member so that its memory is reused.
  core::record record_;
  /// Of the current turn.
  size_t served_bytes_ = 0;
  uint64_t now_us_ = 0;
};

} // namespace covey
