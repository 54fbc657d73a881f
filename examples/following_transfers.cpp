// Transfers between accounts while the keyspace splits, and a follower of the
// change feed that checks the total.
//
//   covey keyspace add bank --policy linearizable --feed new --splits manual
//   following_transfers bank HOST:PORT...
//
// The follower starts while the transfers are running. It scans the accounts,
// and then applies the changes since the scan to its copy. The records of one
// transaction are adjacent, so the total is right after each complete batch.

#include <atomic>
#include <covey/feed.hpp>
#include <future>
#include <iostream>
#include <map>
#include <thread>

namespace {

using covey::client::client;
using covey::client::request_options;
using covey::client::transaction;

// The hash tag keeps the accounts in one partition.
constexpr const char* account_prefix = "{bank}account:";
constexpr int accounts = 10;
constexpr int64_t opening_balance = 100;
// After the split.
constexpr size_t transfers_to_check = 500;

std::string account(int number) {
  return account_prefix + std::to_string(number % accounts);
}

template <class Outcome>
bool report(const Outcome& x) {
  if (!x.ok())
    std::cerr << "following_transfers: " << covey::to_string(x.code) << ": "
              << x.text << '\n';
  return x.ok();
}

bool open_accounts(client& kv, const request_options& bank) {
  transaction all;
  for (int i = 0; i < accounts; ++i)
    all.put(account(i), std::to_string(opening_balance));
  return report(kv.transact(all, bank));
}

// A transfer that fails is applied completely or not at all.
void transfer(client& kv, const request_options& bank,
              const std::atomic<bool>& stop) {
  for (int i = 0; !stop; ++i)
    report(kv.transact(transaction{}
                         .increment(account(i), -(i % 7))
                         .increment(account(i + 1 + i % 3), i % 7),
                       bank));
}

// Splits the partition with the most slots, and waits until that has ended.
bool split(client& kv, const request_options& bank) {
  covey::wire::KeyspaceRequest request;
  request.set_name(bank.keyspace);
  request.set_alter(true);
  request.mutable_split();
  auto begun = kv.change_keyspace(request, bank);
  if (begun.code() != 0) {
    std::cerr << "following_transfers: " << begun.text() << '\n';
    return false;
  }
  std::cout << begun.plan() << '\n';
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds{50})) {
    auto status = kv.describe(bank);
    if (status.code() != 0)
      return false;
    for (const auto& x : status.keyspaces())
      if (x.name() == bank.keyspace && !x.has_split()
          && status.epoch_number() >= begun.epoch_number())
        return true;
  }
}

bool check_totals(client& kv, const request_options& bank) {
  covey::client::feed_options options;
  options.request = bank;
  options.prefix = account_prefix;
  options.start = covey::client::feed_start::scan;
  covey::client::feed_reader reader{kv, options};
  std::map<std::string, int64_t> balances;
  size_t writes = 0;
  std::future<bool> splitting;
  size_t writes_to_check = SIZE_MAX;
  for (covey::client::feed_batch batch; reader.next(batch);) {
    if (!report(batch) || batch.records.empty())
      continue;
    for (const auto& record : batch.records) {
      balances[record.key()]
        = std::strtoll(record.value().c_str(), nullptr, 10);
      writes += record.kind() == covey::wire::FeedRecord::WRITE ? 1 : 0;
    }
    if (batch.partial)
      continue;
    int64_t total = 0;
    for (const auto& [key, balance] : balances)
      total += balance;
    if (total != accounts * opening_balance || writes >= writes_to_check) {
      std::cout << "The total is " << total << " after " << writes / 2
                << " transfers, in slots " << batch.first_slot << " to "
                << batch.end_slot - 1 << '\n';
      return total == accounts * opening_balance;
    }
    if (writes_to_check != SIZE_MAX)
      continue;
    if (!splitting.valid())
      splitting
        = std::async(std::launch::async, split, std::ref(kv), std::cref(bank));
    if (splitting.wait_for(std::chrono::seconds{0})
        != std::future_status::ready)
      continue;
    if (!splitting.get())
      return false;
    writes_to_check = writes + 2 * transfers_to_check;
  }
  return false;
}

int usage() {
  std::cerr << "usage: following_transfers KEYSPACE HOST:PORT...\n";
  return 2;
}

} // namespace

int main(int argc, char** argv) {
  covey::client::settings where;
  for (int i = 2; i < argc; ++i) {
    auto node = covey::client::parse_node_address(argv[i]);
    if (!node)
      return usage();
    where.nodes.push_back(*node);
  }
  if (where.nodes.empty())
    return usage();
  client kv{where};
  request_options bank;
  bank.keyspace = argv[1];
  if (!open_accounts(kv, bank))
    return 1;
  std::atomic<bool> stop{false};
  std::thread teller{transfer, std::ref(kv), std::cref(bank), std::cref(stop)};
  auto is_right = check_totals(kv, bank);
  stop = true;
  teller.join();
  return is_right ? 0 : 1;
}
