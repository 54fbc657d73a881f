// Passes the changes of items on to indexes and streams.

#pragma once

#include "covey/core/dynamodb/rows/leader_call.hpp"

namespace covey::core::dynamodb {

/// Sends the deliveries of one item in order. One whose key this partition can
/// write is applied at once, unless an earlier one is pending. Any other is
/// stored next to the item, until a courier moves it in a transaction.
class item_outbox {
public:
  /// Both outlive the outbox.
  item_outbox(leader_call& call, std::string_view of_item)
    : call_(call), item_(of_item) {}

  /// A local index needs no order, because its entries are never pending.
  void send(delivery x, bool is_local = false);
  bool has_pending();
  /// Whether couriers are so far behind that writes should wait for them.
  bool is_lagging() const;

private:
  leader_call& call_;
  std::string_view item_;
  /// Empty until the pending deliveries have been looked up.
  std::string prefix_;
  uint64_t last_ = 0;
};

/// Takes a holder (u64) and a key (bytes). If that key is empty, replies with
/// the oldest pending deliveries of the table, unless another holder is busy
/// with them. Otherwise replies with those from the call's key up to that one.
/// The reply says whether the batch has all of them (u8). Each follows as its
/// key and its value (bytes), in the order that its item needs.
void take_deliveries(leader_call& call);
/// Takes the hash of the value (u64). Removes the pending delivery, and cancels
/// the transaction unless the delivery is unchanged and its item's first.
void settle_delivery(leader_call& call);
/// Takes whether a full disk must accept the delivery (u8), and the delivery.
void deliver(leader_call& call);
/// Takes a time (u64), or 0 for that of the newest pending delivery of the
/// table. Replies with that time, whether a delivery up to then is pending
/// (u8), and the `next_partition` (bytes) of the items. The table (u32) comes
/// first. After `extended_reply` as the last argument, it first waits for the
/// prepared transactions, which may store deliveries.
void check_deliveries(leader_call& call);

/// May take a sequence number and a limit (varints). Replies with the sequence
/// number and the end offset of the shard's last record, and the latest time of
/// any record (varints). The records after the given number follow (bytes) if
/// this partition has them.
void read_counter(leader_call& call);
/// Makes the counter expire after the shard's last record.
void close_shard(leader_call& call);
/// Takes the end of the range (bytes), a sequence number and a limit (varint).
/// Replies with the next key (bytes), and the records after that number
/// (bytes).
void read_records(leader_call& call);
/// Takes the end of the range (bytes), an offset and a time (varints). Finds
/// the first records of the range that end before the offset or are older than
/// the time. Replies with their number (varint), the key of the last one, and
/// the next key if more may follow (bytes).
void find_stale_records(leader_call& call);

} // namespace covey::core::dynamodb
