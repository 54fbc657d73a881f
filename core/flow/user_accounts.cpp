#include "covey/core/flow/user_accounts.hpp"

#include <iterator>

namespace covey::core {

std::optional<user_login> user_accounts::connect(const std::string& user) {
  if (accounts_.count(user) == 0)
    for (auto i = accounts_.begin(); i != accounts_.end();)
      i = i->second.expired() ? accounts_.erase(i) : std::next(i);
  auto& entry = accounts_[user];
  auto found = entry.lock();
  if (!found)
    entry = found = std::make_shared<account>();
  if (found->connections.held() >= connections_per_user_)
    return std::nullopt;
  std::shared_ptr<answer_budget> connections{found, &found->connections};
  return user_login{std::make_shared<answer_charge>(connections, 1),
                    {found, &found->memory}};
}

} // namespace covey::core
