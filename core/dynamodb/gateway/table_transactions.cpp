#include "covey/core/base/hash.hpp"
#include "covey/core/base/sha256.hpp"
#include "covey/core/dynamodb/gateway/exchange_calls.hpp"
#include "covey/core/dynamodb/gateway/retries.hpp"
#include "covey/core/dynamodb/gateway/table_calls.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

/// A transaction is tried again if its conditions have failed, but then hold.
constexpr uint32_t max_transaction_attempts = 8;

api_error conflict_error(size_t items) {
  return cancelled_transaction(items, [](json_writer& out, size_t) {
    std::string code{"TransactionConflict"};
    out.begin_object().name("Code").string(code);
    out.name("Message")
      .string("Transaction is ongoing for the item")
      .end_object();
    return code;
  });
}

void end_transaction(api_exchange& x, const request_failure& failure,
                     size_t items) {
  if (failure.code == errc::locked)
    throw conflict_error(items);
  handle_failure(x, failure, {});
}

/// Each partition limits only its own items. Stored items are at most twice as
/// large as they count.
void limit_replies(const std::vector<std::string>& replies) {
  size_t bytes = 0;
  for (const auto& x : replies)
    bytes += x.size();
  if (bytes > 2 * max_transaction_bytes)
    throw error_of(refusal_of(refusal::too_large));
}

/// A failed condition stops a transaction at its first item. A second one,
/// which only reads, then finds the outcomes of all items at one instant.
class write_transaction
  : public std::enable_shared_from_this<write_transaction> {
public:
  write_transaction(api_exchange& x, std::vector<table_write> writes,
                    std::string_view token,
                    std::function<void(transaction_outcome)> done)
    : exchange_(x), writes_(std::move(writes)), done_(std::move(done)),
      token_(token), has_client_token_(!token.empty()) {
    if (auto request = x.request(); token.empty() && request)
      token_
        = row_key::numbered(row_key::numbered({}, request.high), request.low);
    if (token_.empty())
      return;
    token_key_ = token_key(x.who().user, token_);
    std::string all;
    byte_writer out{all};
    for (const auto& [table, write] : writes_) {
      out.bytes(table->name);
      write_request(out, write);
      tables_ = hash64(row_key::numbered({}, table->schema.id), tables_) | 1;
    }
    token_value_ = view_of(sha256({all}));
    token_value_ += stamp_of(x, tables_);
  }

  void commit() {
    if (++attempts_ > max_transaction_attempts)
      throw conflict_error(writes_.size());
    send(write_mode::transaction);
  }

private:
  void send(write_mode mode) {
    std::vector<store_call> calls;
    std::vector<table_ptr> tables;
    table_ptr full;
    for (const auto& [table, write] : writes_) {
      auto is_full = exchange_.quotas().lacks_room(*table, write);
      if (is_full)
        full = table;
      calls.push_back(write_call(*table, write, mode, is_full));
      tables.push_back(table);
    }
    if (!token_key_.empty())
      calls.push_back(token_call(mode));
    exchange_.parts().tables.run(
      std::move(calls), std::move(tables), mode == write_mode::transaction, {},
      exchange_.guard(
        [self = shared_from_this(), mode, full](const store_result& result) {
          const auto* failure = std::get_if<request_failure>(&result);
          if (failure == nullptr)
            self->on_replies(mode, std::get<0>(result));
          else if (full && failure->code == errc::over_quota)
            self->on_failure(self->exchange_.quotas().reject_for_size(*full));
          else
            self->on_failure(*failure);
        }));
  }

  void on_failure(const request_failure& failure) {
    if (is_refusal(failure, refusal::cancelled))
      return send(write_mode::dry_run);
    if (token_key_.empty() || is_refusal(failure, refusal::outdated))
      return end_transaction(exchange_, failure, writes_.size());
    // An earlier attempt with this token may hold the locks, and still commit.
    if (failure.code == errc::locked)
      throw api_error{
        "TransactionInProgressException",
        "The transaction's items are still locked; retry with the same token"};
    if (failure.code != errc::procedure_refused
        && failure.code != errc::overloaded && !needs_operator(failure.code))
      throw error_of(failure);
    // The refusal says nothing about an earlier attempt.
    send_call(exchange_, token_call(write_mode::dry_run), false,
              [self = shared_from_this(), failure](byte_reader reply) {
                if (!self->follows_token(reply))
                  throw error_of(failure);
              });
  }

  store_call token_call(write_mode mode) const {
    auto result = begin_call(call_kind::use_token, token_key_);
    arguments_of(result).u8(static_cast<uint8_t>(mode));
    arguments_of(result).raw(token_value_);
    return result;
  }

  /// False if the token is unused.
  bool follows_token(byte_reader reply) {
    auto token = static_cast<token_state>(reply.u8());
    if (token == token_state::different)
      throw api_error{
        "IdempotentParameterMismatchException",
        "Specified idempotent token was used with different request "
        "parameters within the idempotency window"};
    if (token != token_state::same)
      return false;
    auto stamp = reply.raw(reply.remaining());
    if (is_identified_)
      continue_as(0);
    else if (has_client_token_)
      continue_as(is_stamp_for(stamp, tables_) ? 0 : tables_);
    else
      identify_call(exchange_, 0, stamp, tables_,
                    [self = shared_from_this()](uint64_t call) {
                      self->continue_as(call);
                    });
    return true;
  }

  /// `call` is as from `identify_call`.
  void continue_as(uint64_t call) {
    if (call == 0) {
      outcome_.what = transaction_outcome::kind::replayed;
      return pass_on_from(0);
    }
    is_identified_ = true;
    token_key_
      = token_key(exchange_.who().user, row_key::numbered(token_, call));
    commit();
  }

  void on_replies(write_mode mode, const std::vector<std::string>& replies) {
    if (!token_key_.empty() && follows_token(byte_reader{replies.back()}))
      return;
    limit_replies(replies);
    std::vector<write_outcome> outcomes;
    for (size_t i = 0; i < writes_.size(); ++i) {
      byte_reader in{replies[i]};
      outcomes.push_back(read_outcome(in));
    }
    if (mode == write_mode::transaction) {
      outcome_.writes = std::move(outcomes);
      return pass_on_from(0);
    }
    if (std::all_of(outcomes.begin(), outcomes.end(),
                    [](const write_outcome& x) {
                      return x.what == write_outcome::kind::done;
                    }))
      return commit();
    done_({transaction_outcome::kind::cancelled, std::move(outcomes)});
  }

  void pass_on_from(size_t i) {
    while (i < outcome_.writes.size() && !outcome_.writes[i].has_deliveries)
      ++i;
    if (i == writes_.size())
      return done_(std::move(outcome_));
    const auto& [table, write] = writes_[i];
    pass_on(exchange_, table, item_key(table->schema, write.attributes),
            [self = shared_from_this(), i] {
              self->pass_on_from(i + 1);
            });
  }

  api_exchange& exchange_;
  std::vector<table_write> writes_;
  std::function<void(transaction_outcome)> done_;
  /// Empty if there is none.
  std::string token_;
  /// Otherwise the token is the SDK's invocation ID.
  bool has_client_token_;
  /// The token was of another call, and `token_key_` has been replaced.
  bool is_identified_ = false;
  std::string token_key_;
  std::string token_value_;
  /// A hash of the tables' IDs.
  uint64_t tables_ = 0;
  uint32_t attempts_ = 0;
  transaction_outcome outcome_;
};

} // namespace

api_error cancelled_transaction(size_t items,
                                const reason_writer& write_reason) {
  std::string codes;
  json_writer members;
  members.name("CancellationReasons").begin_array();
  for (size_t i = 0; i < items; ++i)
    codes.append(i == 0 ? "" : ", ").append(write_reason(members, i));
  return {"TransactionCanceledException",
          "Transaction cancelled, please refer cancellation reasons for "
          "specific reasons ["
            + codes + "]",
          members.end_array().take()};
}

void transact_get(api_exchange& x, const std::vector<table_key>& keys,
                  std::function<void(std::vector<std::optional<item>>)> done) {
  std::vector<store_call> calls;
  std::vector<table_ptr> tables;
  for (const auto& [table, key] : keys) {
    note_item(x, *table, key);
    if (!admit_request(x, *table))
      return;
    calls.push_back(
      begin_call(call_kind::get, item_key(table->schema, key), table.get()));
    tables.push_back(table);
  }
  x.parts().tables.run(
    std::move(calls), std::move(tables), false, {},
    x.guard([&x, count = keys.size(),
             done = std::move(done)](const store_result& result) {
      if (const auto* failure = std::get_if<request_failure>(&result))
        return end_transaction(x, *failure, count);
      limit_replies(std::get<0>(result));
      std::vector<std::optional<item>> items;
      items.reserve(count);
      for (const auto& reply : std::get<0>(result))
        items.push_back(read_found_item(reply));
      done(std::move(items));
    }));
}

void transact_write(api_exchange& x, const std::vector<table_write>& writes,
                    std::string_view token,
                    std::function<void(transaction_outcome)> done) {
  for (const auto& write : writes) {
    note_item(x, *write.table, write.write.attributes);
    if (!admit_request(x, *write.table))
      return;
  }
  std::make_shared<write_transaction>(x, writes, token, std::move(done))
    ->commit();
}

} // namespace covey::core::dynamodb
