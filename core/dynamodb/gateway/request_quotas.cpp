#include "covey/core/dynamodb/gateway/request_quotas.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

std::optional<request_failure>
request_quotas::charge(const table_record& table) {
  if (tables_ == nullptr)
    return std::nullopt;
  auto i = std::find_if(charged_.begin(), charged_.end(), [&table](auto x) {
    return x.first == table.schema.id;
  });
  if (i == charged_.end())
    i = charged_.emplace(i, table.schema.id, tables_->admit(table));
  if (i->second)
    return std::nullopt;
  return request_failure{errc::throttled, false,
                         "table " + table.name
                           + " exceeds its rate quota; retry later, or ask an "
                             "administrator to raise --table-max-rate"};
}

bool request_quotas::lacks_room(const table_record& table,
                                const item_write& write) const {
  return tables_ != nullptr
         && (write.what == item_write::kind::put
             || write.what == item_write::kind::update)
         && tables_->is_full(table);
}

request_failure request_quotas::reject_for_size(const table_record& table) {
  tables_->count_size_rejection(table);
  return {errc::over_quota, false,
          "table " + table.name
            + " has reached its size quota; delete items, or ask an "
              "administrator to raise --table-max-mb"};
}

} // namespace covey::core::dynamodb
