#include "covey/tests/simulation/checks/transfer_history.hpp"

namespace covey::simulation {

namespace {

const char* fault_of(const transfer& x) {
  if (x.debits != x.credits)
    return "was applied by half";
  if (x.debits > 1)
    return "was applied twice";
  if (x.result == transfer::outcome::acknowledged && x.debits == 0)
    return "was acknowledged and lost";
  if (x.result == transfer::outcome::refused && x.debits != 0)
    return "was refused and applied";
  return nullptr;
}

} // namespace

std::string check_transfers(const std::vector<transfer>& all,
                            std::vector<int64_t> balances) {
  for (size_t i = 0; i < all.size(); ++i) {
    const auto& x = all[i];
    if (const auto* fault = fault_of(x))
      return "transfer " + std::to_string(i) + " " + fault;
    balances.at(x.from) += x.debits * x.amount;
    balances.at(x.to) -= x.credits * x.amount;
  }
  for (size_t i = 0; i < balances.size(); ++i)
    if (balances[i] != 0)
      return "account " + std::to_string(i) + " differs from its receipts by "
             + std::to_string(balances[i]);
  return {};
}

} // namespace covey::simulation
