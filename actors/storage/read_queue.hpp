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
  /// Serves requests up to `read_bytes_per_turn`. No transaction may be open.
  void serve(answer_groups& ready);
  void reject_all(errc code, answer_groups& ready);

  // The steps of a scan, for a caller that has another thread read the page.
  /// Rejects the scan and returns false if the node has no memory for its page.
  bool has_memory_for_scan(const shard_request& request,
                           answer_groups& ready) const {
    return check_memory(request, request.op.as<replica_scan>().max_bytes,
                        ready);
  }
  page_query plan_scan(const replica_op& op) const;
  void answer_scan(const shard_request& request, page_result result,
                   answer_groups& ready) const;

private:
  void read(const shard_request& request, const replica_read& body,
            answer_groups& ready);
  void scan(const shard_request& request, answer_groups& ready);
  /// Rejects the request and returns false if the node has no memory for a
  /// response of `bytes`.
  bool check_memory(const shard_request& request, size_t bytes,
                    answer_groups& ready) const;

  const shard_context& context_;
  const shard_metadata& metadata_;
  record_store& records_;
  durability_queue& durability_;
  std::vector<shard_request> requests_;
  /// The first request that has not been served.
  size_t next_ = 0;
  std::string key_buffer_;
  /// Bytes read in the current call of `serve`.
  size_t served_bytes_ = 0;
};

} // namespace covey
