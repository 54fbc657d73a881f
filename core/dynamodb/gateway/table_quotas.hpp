// What the DynamoDB service needs to apply the quotas of its tables.

#pragma once

#include "covey/core/dynamodb/gateway/table_record.hpp"

namespace covey::core::dynamodb {

/// One thread uses it.
class table_quotas {
public:
  virtual ~table_quotas() = default;

  /// Counts a request. False if it exceeds the table's rate quota.
  virtual bool admit(const table_record& table) = 0;
  /// The table's size quota if the table has reached it, and otherwise 0.
  virtual uint64_t reached_quota_bytes(const table_record& table) = 0;
  virtual void count_size_rejection(const table_record& table) = 0;
};

} // namespace covey::core::dynamodb
