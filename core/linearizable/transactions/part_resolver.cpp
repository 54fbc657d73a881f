#include "covey/core/linearizable/transactions/part_resolver.hpp"

namespace covey::core {

namespace {

constexpr size_t max_running_resolutions = 10'000;

uint64_t resolution_deadline_ms(const step_channel& channel) {
  return channel.now_ms() + channel.timeouts().lost_ms();
}

void send_finish(step_channel& channel, uint32_t keyspace, const part_id& id,
                 const part_address& to, bool commits,
                 std::function<void(step_outcome)> done) {
  channel.send(keyspace, to, {transaction_step::kind::finish, {id}, commits},
               resolution_deadline_ms(channel), std::move(done));
}

} // namespace

void finish_part(step_channel& channel, uint32_t keyspace,
                 const part_header& part, bool commits,
                 std::shared_ptr<void> token) {
  send_finish(channel, keyspace, part.id, part.own, commits,
              [token = std::move(token)](const step_outcome&) {});
}

void commit_parts(step_channel& channel, uint32_t keyspace,
                  const part_header& record, std::shared_ptr<void> token) {
  auto unconfirmed = std::make_shared<size_t>(record.others.size());
  auto confirm
    = [&channel, keyspace, id = record.id, home = record.own, unconfirmed,
       token = std::move(token)](const step_outcome& x) {
        if (std::holds_alternative<step_reply>(x) && --*unconfirmed == 0)
          channel.send(keyspace, home, {transaction_step::kind::forget, {id}},
                       resolution_deadline_ms(channel),
                       [token](const step_outcome&) {});
      };
  for (uint32_t i = 0; i < record.others.size(); ++i)
    send_finish(channel, keyspace, {record.id.attempt, i + 1}, record.others[i],
                true, confirm);
}

void part_resolver::resolve(uint32_t keyspace, const part_header& part) {
  if (running_->size() >= max_running_resolutions
      || !running_->insert(part.id).second)
    return;
  std::shared_ptr<void> token{nullptr,
                              [running = running_, id = part.id](void*) {
                                running->erase(id);
                              }};
  // A leader also reports a decision that its log has not committed yet, and
  // may lose. Only the reply of the home counts.
  channel_.send(
    keyspace, part.others.empty() ? part.home : part.own,
    {transaction_step::kind::inquire, {{part.id.attempt, 0}}},
    resolution_deadline_ms(channel_),
    [&channel = channel_, keyspace, part, token](const step_outcome& x) {
      const auto* reply = std::get_if<step_reply>(&x);
      auto verdict = reply != nullptr ? reply->what : step_reply::kind::pending;
      auto commits = verdict == step_reply::kind::committed;
      if (!part.others.empty() && commits)
        commit_parts(channel, keyspace, part, token);
      else if (part.others.empty()
               && (commits || verdict == step_reply::kind::aborted))
        finish_part(channel, keyspace, part, commits, token);
    });
}

} // namespace covey::core
