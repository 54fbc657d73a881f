#include "covey/actors/redis/base/client_directory.hpp"

#include <algorithm>

namespace covey::redis {

void client_directory::update_labels(const redis_client& client) const {
  auto* link = find(client.id);
  // A transaction may outlive its session.
  if (link == nullptr)
    return;
  const auto& who = client.rights->identity();
  // Without a login, `user()` is "default".
  link->set_label(client_label::user, who.in_file.name.empty()
                                        ? who.cluster.name()
                                        : client.rights->user());
  link->set_label(client_label::name, client.name);
}

core::shared_message_ptr client_directory::share(std::string bytes) {
  auto result = std::make_shared<core::shared_message>();
  result->bytes = std::move(bytes);
  result->bytes.shrink_to_fit();
  result->charge = backlog.charge();
  result->charge.resize(result->bytes.size() + sizeof(*result));
  return result;
}

void client_directory::limit_backlog() {
  if (!backlog.exceeds(backlog.limit()))
    return;
  std::vector<std::pair<size_t, uint64_t>> backlogs;
  for (const auto& [id, link] : links_)
    if (link->backlog() > 0)
      backlogs.emplace_back(link->backlog(), id);
  std::sort(backlogs.rbegin(), backlogs.rend());
  for (const auto& [bytes, id] : backlogs)
    if (backlog.exceeds(backlog.limit() / 4 * 3))
      at(id).kill("unsent messages exceed limits.answers-mb");
}

} // namespace covey::redis
