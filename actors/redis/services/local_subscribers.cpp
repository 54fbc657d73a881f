#include "covey/actors/redis/services/local_subscribers.hpp"

#include "covey/core/redis/glob.hpp"
#include "covey/core/redis/resp_writer.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::channel_kind;
using core::reply;

/// The keyspace whose messages count as delivered to a subscriber; 0: all.
uint32_t audience_of(const redis_host& host, const redis_client& client) {
  for (size_t i = 0; i < host.databases().size(); ++i)
    if (!client.rights->has(core::keyspace_right::read, i))
      return host.keyspace_id_of(client.database);
  return 0;
}

/// Counts one worker's subscriptions against the limits of the node, and for
/// the replies of PUBLISH.
class worker_subscriptions final : public core::subscription_counter {
public:
  worker_subscriptions(redis_host& host, client_directory& links,
                       cluster_subscribers& everywhere)
    : host_(host), node_(host.shared()), worker_(host.workers().index()),
      links_(links), everywhere_(everywhere) {}

  bool add(uint64_t client, std::string_view user, channel_kind kind,
           std::string_view name) override {
    if (!node_.subscriptions.lock()->add(client, user, kind, name))
      return false;
    auto& x = clients_[client];
    if (x.subscriptions++ == 0)
      x.audience = audience_of(host_, links_.at(client).client());
    node_.has_subscribers[worker_] = true;
    everywhere_.add(subscriber_group(kind, name, x.audience), 1);
    return true;
  }
  void remove(uint64_t client, channel_kind kind,
              std::string_view name) override {
    node_.subscriptions.lock()->remove(client, kind, name);
    auto& x = clients_.at(client);
    everywhere_.add(subscriber_group(kind, name, x.audience), -1);
    if (--x.subscriptions == 0)
      clients_.erase(client);
    node_.has_subscribers[worker_] = !clients_.empty();
  }

private:
  struct subscriber {
    size_t subscriptions = 0;
    uint32_t audience = 0;
  };

  redis_host& host_;
  shared_port_state& node_;
  uint32_t worker_;
  client_directory& links_;
  cluster_subscribers& everywhere_;
  std::unordered_map<uint64_t, subscriber> clients_;
};

reply message_for(const core::subscription_table::match& match,
                  std::string_view channel, std::string_view payload) {
  auto result = reply::push(
    {reply::bulk(match.kind == channel_kind::plain     ? "message"
                 : match.kind == channel_kind::pattern ? "pmessage"
                                                       : "smessage")});
  if (match.kind == channel_kind::pattern)
    result.items.push_back(reply::bulk(match.entry->first));
  result.items.push_back(reply::bulk(std::string{channel}));
  result.items.push_back(reply::bulk(std::string{payload}));
  return result;
}

/// Whether a subscription can match the channel of a keyspace notification.
bool may_match_events(channel_kind kind, std::string_view name) {
  auto start = kind == channel_kind::pattern ? core::fixed_prefix(name) : name;
  auto matches = [&](std::string_view prefix) {
    return start.substr(0, prefix.size())
           == (start.size() < name.size() ? prefix.substr(0, start.size())
                                          : prefix);
  };
  return matches("__keyspace@") || matches("__keyevent@");
}

} // namespace

local_subscribers::local_subscribers(redis_host& host,
                                     client_directory& clients,
                                     cluster_subscribers& everywhere)
  : table(std::make_unique<worker_subscriptions>(host, clients, everywhere)),
    host_(host), clients_(clients) {}

std::string_view local_subscribers::name_of(uint32_t keyspace) const {
  const auto* found = host_.view().find_keyspace(keyspace);
  return found != nullptr ? std::string_view{found->name} : core::all_keyspaces;
}

int64_t local_subscribers::deliver(const publication& x) {
  const auto& [channel, payload, is_sharded] = x.message;
  auto source = name_of(x.keyspace);
  int64_t count = 0;
  // Closing a session changes the table, so that has to wait.
  std::set<client_link*> slow;
  auto max_backlog = host_.most_answer_bytes();
  for (const auto& match : table.matches(channel, is_sharded)) {
    std::array<core::shared_message_ptr, 2> by_protocol;
    for (auto id : match.entry->second) {
      auto* session = &clients_.at(id);
      if (!session->client().rights->may().has(core::keyspace_right::read,
                                               source)
          || (x.is_foreign_event && session->client().is_on_cluster_port))
        continue;
      auto protocol = session->client().protocol;
      auto& message = by_protocol[protocol == 3 ? 1 : 0];
      // Each pattern needs its own copy of the message.
      if (session->backlog() >= max_backlog
          || (!message
              && clients_.backlog.exceeds(2 * clients_.backlog.limit()))) {
        slow.insert(session);
        continue;
      }
      if (!message) {
        std::string bytes;
        core::write_reply(message_for(match, channel, payload), protocol,
                          bytes);
        message = clients_.share(std::move(bytes));
      }
      session->deliver(message);
      ++count;
    }
  }
  for (auto* session : slow)
    session->kill("the subscriber has too many unread messages");
  clients_.limit_backlog();
  return count;
}

int64_t local_subscribers::close_all() {
  std::set<uint64_t> clients;
  for (const auto& [id, session] : clients_.all()) {
    // A client that gets only invalidations is told to empty its cache instead.
    auto count = [this, client = id](channel_kind kind) {
      return table.count_of(client, kind);
    };
    auto gets_only_invalidations
      = count(channel_kind::plain) == 1 && count(channel_kind::pattern) == 0
        && count(channel_kind::shard) == 0
        && table.names_of(id, channel_kind::plain).front()
             == "__redis__:invalidate";
    if (table.contains(id) && !gets_only_invalidations)
      clients.insert(id);
  }
  return close(clients, false);
}

int64_t local_subscribers::close_event_subscribers(bool is_foreign) {
  std::set<uint64_t> clients;
  for (auto kind : {channel_kind::plain, channel_kind::pattern})
    for (const auto& [name, subscribers] : table.all(kind))
      if (may_match_events(kind, name))
        clients.insert(subscribers.begin(), subscribers.end());
  return close(clients, is_foreign);
}

int64_t local_subscribers::close(const std::set<uint64_t>& clients,
                                 bool spares_cluster_port) {
  std::vector<std::shared_ptr<client_link>> closed;
  for (auto id : clients) {
    auto* session = &clients_.at(id);
    const auto& state = session->state();
    // The notices of Sentinel come from this node.
    if (!state.closing && !state.client.is_on_sentinel_port
        && !(spares_cluster_port && state.client.is_on_cluster_port))
      closed.push_back(session->retain());
  }
  for (const auto& session : closed)
    session->drain();
  return static_cast<int64_t>(closed.size());
}

reply local_subscribers::report(const core::subscription_survey& survey,
                                std::string_view keyspace) const {
  if (keyspace.empty())
    return survey.report(table);
  return survey.report(table, [this, keyspace](uint64_t id) {
    return clients_.at(id).state().subscribed_keyspace == keyspace;
  });
}

} // namespace covey::redis
