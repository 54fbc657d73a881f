// One request while it is being served.

#pragma once

#include "covey/core/dynamodb/gateway/api_request.hpp"
#include "covey/core/dynamodb/gateway/request_quotas.hpp"
#include "covey/core/dynamodb/gateway/table_record.hpp"
#include "covey/core/dynamodb/values/json_value.hpp"
#include "covey/core/dynamodb/values/json_writer.hpp"

namespace covey::core::dynamodb {

class catalog;
class courier;
class eventual_reads;
class job_runner;
class store;

/// The parts of one worker's service.
struct service_parts {
  store& data;
  catalog& tables;
  courier& deliveries;
  job_runner& jobs;
  eventual_reads& eventual;
  /// May be null.
  table_quotas* quotas;
};

/// How an SDK marks a request. Both are zero if it does not.
struct sdk_attempt {
  /// The same for all attempts of a call. Other calls may repeat it.
  request_id call{};
  /// Counts from 1.
  uint32_t number = 0;
};

/// Its first response or failure counts, and later ones are ignored. The
/// callbacks that the functions of `gateway` take for an exchange are called
/// only while it is open, and an `api_error` that they throw ends it.
class api_exchange : public std::enable_shared_from_this<api_exchange> {
public:
  /// Null for a table that does not exist in the caller's region.
  using tables_handler = std::function<void(const std::vector<table_ptr>&)>;

  api_exchange(service_parts with, std::shared_ptr<const caller> who,
               sdk_attempt sdk, response_handler done);

  const caller& who() const {
    return *who_;
  }
  const service_parts& parts() const {
    return parts_;
  }
  request_quotas& quotas() {
    return quotas_;
  }
  /// The same for all attempts of the SDK's call. `position` tells the writes
  /// of one batch apart.
  request_id request(uint64_t position = 0) const;
  uint32_t attempt_number() const {
    return sdk_.number;
  }
  /// Random, so no other exchange has it.
  request_id own_request(uint64_t position = 0) const;

  /// Throws an AccessDeniedException unless the caller has the right.
  void require(std::string_view table, table_right right) const;
  /// Whether the table exists in the caller's region.
  bool sees(const table_record& table) const;
  /// Calls `f` with the tables, in the order of `names`. It does not check
  /// rights. The tables come from the worker's cache if possible. If they turn
  /// out to be outdated, or `f` throws at once, `f` is called again with those
  /// of a nearby replica and then of the leader, and the callbacks of its
  /// earlier call are dropped. `f` must therefore keep the state of an attempt
  /// to itself. Writes of a batch that are repeated in this way apply once.
  void with_tables(std::vector<std::string> names, tables_handler f);
  /// As `with_tables`, but checks the right, and fails if the table is missing.
  void with_table(std::string name, table_right right,
                  std::function<void(const table_ptr&)> f);

  void respond(json_writer&& out);
  void fail(const api_error& x);

  /// Returns a callback that keeps the exchange alive, and calls `f` as the
  /// class promises.
  template <class F>
  auto guard(F f) {
    return [self = shared_from_this(), attempt = attempt_,
            f = std::move(f)](auto&&... xs) mutable {
      if (!self->done_ || self->attempt_ != attempt)
        return;
      try {
        f(std::forward<decltype(xs)>(xs)...);
      } catch (const api_error& error) {
        self->fail(error);
      }
    };
  }
  /// A partition has a newer schema: begins `with_tables` again.
  void reload_tables();
  /// Whether the leader has provided the tables of this attempt.
  bool has_current_tables() const;

private:
  /// `tables` has the record for each name, or null.
  void start_attempt(std::vector<table_ptr> tables);
  void load_tables();
  void finish(api_response&& x);

  service_parts parts_;
  request_quotas quotas_{parts_.quotas};
  std::shared_ptr<const caller> who_;
  sdk_attempt sdk_;
  /// Drawn when it is first needed.
  mutable request_id own_request_;
  response_handler done_;
  std::vector<std::string> names_;
  tables_handler handler_;
  /// Noted by `require`, for the audit log.
  mutable std::string administered_;
  uint32_t attempt_ = 0;
};

/// The handler of an operation. `request` is valid only during the call, so the
/// handler parses all it needs first. It may throw an `api_error`. Callbacks
/// may capture `x` by reference.
using operation_handler = void (*)(api_exchange& x, json_value request);

struct named_operation {
  /// Such as "PutItem".
  std::string_view name;
  operation_handler handle = nullptr;
  /// Its retries need a request ID.
  bool writes = false;
};

/// The JSON body and status of an error.
api_response error_response(const api_error& x);
/// The error of item operations for a missing table.
api_error missing_table();

} // namespace covey::core::dynamodb
