// The capacity units that DynamoDB would charge for a request.

#pragma once

#include "covey/core/dynamodb/gateway/table_record.hpp"
#include "covey/core/dynamodb/rows/item_requests.hpp"
#include "covey/core/dynamodb/values/constraints.hpp"
#include "covey/core/dynamodb/values/json_writer.hpp"

namespace covey::core::dynamodb {

/// Does nothing unless the request asks for it. Each attempt of a request
/// counts in its own copy.
class consumed_capacity {
public:
  consumed_capacity() = default;
  /// Reads ReturnConsumedCapacity.
  consumed_capacity(constraints& checks, json_value request);

  /// Reports the table as `given`, which may be its ARN.
  void label(std::string_view table, std::string_view given);

  /// `x` is the item before any projection.
  void add_read(const table_record& table, const std::optional<item>& x,
                access_mode mode);
  /// `index` is that of the `range_read`.
  void add_page(const table_record& table, part_number index,
                const range_page& page, access_mode mode);
  void add_write(const table_record& table, const write_outcome& outcome,
                 access_mode mode = access_mode::consistent);

  /// Writes the member ConsumedCapacity of a request that has one table.
  void write(json_writer& out) const;
  /// Writes it as the list that batches and transactions return.
  void write_list(json_writer& out) const;

private:
  enum class detail : uint8_t { none, total, indexes };

  struct index_units {
    std::string name;
    bool is_local = false;
    double units = 0;
  };

  struct table_units {
    std::string name;
    std::string label;
    double units = 0;
    std::vector<index_units> indexes{};
  };

  table_units& units_of(std::string_view table);
  void add_to_index(const table_record& table, part_number part, double units);
  void write_units(json_writer& out, double units) const;
  void write_table(json_writer& out, const table_units& x) const;

  detail detail_ = detail::none;
  /// The member under which a transaction repeats its units, or empty.
  std::string_view transaction_member_;
  std::vector<table_units> tables_;
};

} // namespace covey::core::dynamodb
