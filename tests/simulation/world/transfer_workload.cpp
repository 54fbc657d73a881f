#include "covey/tests/simulation/world/transfer_workload.hpp"

#include "covey/core/cluster/ring/partition_ranges.hpp"

#include <algorithm>
#include <utility>

namespace covey::simulation {

namespace {

constexpr size_t keys_per_final_read = 64;
/// More would mostly wait for each other's locks.
constexpr size_t max_open_transfers = 12;

std::string tag_of_account(size_t account) {
  return "{" + std::to_string(account / 2) + "}";
}

std::string receipt_key(size_t account, size_t transfer, const char* side) {
  return tag_of_account(account) + side + std::to_string(transfer);
}

/// An amount of zero reads the key.
void add_bank_step(wire::PutRequest& request, const std::string& key,
                   int64_t amount) {
  auto& body = *request.mutable_transaction();
  body.set_keyspace(bank_keyspace);
  auto& step = *body.add_steps();
  step.set_kind(amount != 0 ? wire::Transaction::Step::INCREMENT
                            : wire::Transaction::Step::GET);
  step.set_key(key);
  step.set_amount(amount);
}

int64_t amount_in(const std::string& value) {
  return value.empty() ? 0 : std::stoll(value);
}

} // namespace

transfer_workload::transfer_workload(sim_net& net, sim_cluster& cluster,
                                     sim_caller& caller, bool spans_partitions)
  : net_(net), cluster_(cluster), caller_(caller),
    spans_partitions_(spans_partitions) {}

std::string transfer_workload::account_key(size_t account) {
  return tag_of_account(account) + "account" + std::to_string(account);
}

void transfer_workload::act() {
  if (open_spanning_ < max_open_transfers)
    begin_transfer();
  if (net_.chance(10))
    begin_audit();
}

void transfer_workload::begin_transfer() {
  auto number = transfers_.size();
  auto& x = transfers_.emplace_back();
  x.from = net_.random()() % account_count;
  x.to
    = spans_partitions_
        ? (x.from + 1 + net_.random()() % (account_count - 1)) % account_count
        : x.from ^ 1U;
  x.amount = static_cast<int64_t>(1 + net_.random()() % 1000);
  wire::PutRequest request;
  add_bank_step(request, account_key(x.from), -x.amount);
  add_bank_step(request, account_key(x.to), x.amount);
  add_bank_step(request, receipt_key(x.from, number, "debit"), 1);
  add_bank_step(request, receipt_key(x.to, number, "credit"), 1);
  auto view = cluster_.newest_ever();
  const auto& ks = *view->epoch().find_keyspace(bank_keyspace);
  size_t spans = core::partition_with_key(ks, account_key(x.from)).id
                     != core::partition_with_key(ks, account_key(x.to)).id
                   ? 1
                   : 0;
  open_spanning_ += spans;
  has_spanned_ = open_spanning_ > 0;
  net_.note("client sends transfer " + std::to_string(number));
  caller_.send(request, [this, number, spans](const wire::PutReply& reply) {
    net_.note("transfer " + std::to_string(number) + " ends with code "
              + std::to_string(reply.code()) + " " + reply.text());
    open_spanning_ -= spans;
    acknowledged_ += reply.code() == 0 ? 1 : 0;
    if (reply.code() == 0)
      transfers_[number].result = transfer::outcome::acknowledged;
    else if (!reply.maybe_written())
      transfers_[number].result = transfer::outcome::refused;
  });
}

void transfer_workload::begin_audit() {
  auto first = spans_partitions_ ? 0 : net_.random()() % account_count / 2 * 2;
  auto end = spans_partitions_ ? account_count : first + 2;
  wire::PutRequest request;
  for (auto i = first; i < end; ++i)
    add_bank_step(request, account_key(i), 0);
  caller_.send(request, [this](const wire::PutReply& reply) {
    int64_t total = 0;
    for (const auto& step : reply.transaction().steps())
      total += amount_in(step.value());
    if (total != 0 && violation_.empty())
      violation_ = "an audit at " + std::to_string(net_.now_us() / 1000)
                   + " ms finds a total of " + std::to_string(total);
  });
}

bool transfer_workload::take_spanning() {
  return std::exchange(has_spanned_, open_spanning_ > 0);
}

std::string transfer_workload::check() {
  std::vector<std::string> keys;
  for (size_t i = 0; i < account_count; ++i)
    keys.push_back(account_key(i));
  for (size_t i = 0; i < transfers_.size(); ++i) {
    keys.push_back(receipt_key(transfers_[i].from, i, "debit"));
    keys.push_back(receipt_key(transfers_[i].to, i, "credit"));
  }
  std::vector<wire::PutRequest> reads;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (i % keys_per_final_read == 0)
      reads.emplace_back();
    add_bank_step(reads.back(), keys[i], 0);
  }
  auto replies = caller_.call_all(reads);
  if (auto error = first_error(replies); !error.empty())
    return "the accounts cannot be read after the faults: " + error;
  auto key = keys.begin();
  for (const auto& reply : replies)
    for (const auto& step : reply.transaction().steps())
      final_values_[*key++] = step.value();
  key = keys.begin();
  auto next_amount = [&] {
    return amount_in(final_values_.at(*key++));
  };
  std::vector<int64_t> balances(account_count);
  std::generate(balances.begin(), balances.end(), next_amount);
  for (auto& x : transfers_) {
    x.debits = next_amount();
    x.credits = next_amount();
  }
  auto found = check_transfers(transfers_, std::move(balances));
  return found.empty() ? violation_ : found;
}

} // namespace covey::simulation
