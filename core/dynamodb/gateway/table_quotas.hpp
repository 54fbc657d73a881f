// What the DynamoDB service needs to apply the quotas of its tables, and the
// budget of their streams.

#pragma once

#include "covey/core/dynamodb/gateway/table_record.hpp"

namespace covey::core::dynamodb {

/// One thread uses it.
class table_quotas {
public:
  virtual ~table_quotas() = default;

  /// Counts a request. False if it exceeds the table's rate quota.
  virtual bool admit(const table_record& table) = 0;
  /// Whether the table has reached its size quota.
  virtual bool is_full(const table_record& table) = 0;
  virtual void count_size_rejection(const table_record& table) = 0;

  /// What the streams of any one table may store together.
  virtual uint64_t stream_budget_bytes() const = 0;
  /// A stream of the table loses records that are not yet 24 hours old.
  virtual void report_trim(uint32_t table) = 0;
};

} // namespace covey::core::dynamodb
