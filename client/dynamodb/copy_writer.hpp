// Writes the items and changes of a table copy to the target.

#pragma once

#include "covey/client/dynamodb/copy_context.hpp"
#include "covey/client/dynamodb/item_loader.hpp"

namespace covey::client {

/// Throws a `tool_error` for the first write that fails. A version of an item
/// that the target refuses is replaced by the source's current one, because
/// neither the stream nor an export can be corrected.
class copy_writer {
public:
  explicit copy_writer(copy_context& x);

  void write(core::dynamodb::exported_item x);
  /// Waits until the target has acknowledged all writes.
  void flush();

private:
  void check(const batch_outcome& x);

  remote_table& source_;
  /// The keys of the refused items, with the reasons.
  std::map<std::string, std::string> refused_;
  target_table table_;
  item_loader loader_;
};

/// Copies the items that `x.state` does not cover yet, and saves the progress.
void copy_items(copy_context& x);

} // namespace covey::client
