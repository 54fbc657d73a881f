// An in-memory node for testing Redis sessions without sockets or actors.

#pragma once

#include "covey/actors/redis/redis_procedures.hpp"
#include "covey/actors/redis/worker_port.hpp"
#include "covey/core/base/sha256.hpp"
#include "covey/core/leaderless/caspaxos/update_command.hpp"
#include "covey/tests/core/epochs.hpp"

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace covey::test {

/// Requests stay in `pending` until the test responds to them. The databases
/// share their values, and a scan returns all keys in one page.
class fake_host : public redis::redis_host {
public:
  struct request {
    client_op op;
    answer_to done;
  };

  /// One of several workers; the test carries their tasks.
  fake_host(std::shared_ptr<redis::shared_port_state> node, uint32_t worker)
    : memory_(node->client_buffers, 16 << 20) {
    join_workers(std::move(node), worker);
    port.emplace(*this, redis::worker_port::node_services{
                          {std::make_shared<core::access_policy>(), nullptr,
                           set_databases({"carts", "users"})},
                          access_services(),
                          [this] {
                            return is_fan_out_busy;
                          },
                          [] {
                            return uint64_t{0};
                          }});
  }
  fake_host() : fake_host(make_node(1), 0) {}

  static std::shared_ptr<redis::shared_port_state> make_node(uint32_t workers) {
    return std::make_shared<redis::shared_port_state>(workers, 256 << 20,
                                                      48 << 20, 10'000);
  }

  /// Returns the number of deliveries, or -1 while the message is waiting.
  int64_t publish(const std::string& channel, const std::string& payload) {
    auto result = std::make_shared<int64_t>(-1);
    port->publisher.publish({0, {channel, payload}}, [result](int64_t count) {
      *result = count;
    });
    return *result;
  }
  void respond(size_t index = 0) {
    auto next = std::move(pending.at(index));
    pending.erase(pending.begin() + static_cast<ptrdiff_t>(index));
    auto answer = execute(next.op);
    answer.execution.usual_ns = execution_ns;
    next.done(answer);
  }
  void respond_to_all() {
    while (!pending.empty())
      respond();
  }

  void set_epoch(const core::epoch& x) {
    view_ = make_view(x);
  }
  /// Gives each of these users the password "secret", in redis.users-file.
  void set_file_users(const std::vector<std::string>& names) {
    auto file = std::make_shared<core::users_file>();
    for (const auto& name : names)
      file->parse(name + " " + core::sha256_hex("secret"));
    auto policy = port->access.policy();
    policy.file = file;
    port->access.adopt(policy);
  }
  void set_policy(const core::access_policy& x) {
    auto policy = port->access.policy();
    policy.cluster = std::make_shared<core::access_policy>(x);
    port->access.adopt(policy);
  }
  /// The password of a cluster user is its salt.
  void check_passwords() {
    while (!logins.empty()) {
      auto [x, done] = std::move(logins.front());
      logins.pop_front();
      const auto* user = port->access.policy().cluster->find(x.user);
      done(user != nullptr && user->has_password(x.password)
             ? core::login_result{core::login_outcome::accepted,
                                  {x.user, x.password}}
             : core::login_result{});
    }
  }

  void deliver_events(uint32_t keyspace, core::operation_events events,
                      std::function<void()> then) override {
    port->deliver_events(keyspace, std::move(events), std::move(then));
  }
  void ask(client_op&& op, answer_to done) override {
    pending.push_back({std::move(op), std::move(done)});
  }
  request_meter& meter() override {
    return accounts.of_worker(0);
  }
  void end_request(size_t, const ended_request& x) override {
    if (x.verb)
      ++counted[{*x.verb, x.code}];
    if (x.audit != nullptr)
      log.push_back("admin: " + x.audit->text);
  }
  void count_shared_writes(size_t count) override {
    shared_writes += count;
  }
  size_t most_answer_bytes() const override {
    return reply_limit;
  }
  void empty_keyspace(const std::string& name, reply_to done) override {
    if (failures.count(name) > 0)
      return done(core::reply::error("ERR not applied"));
    values_.clear();
    done(core::reply::ok());
  }
  const core::cluster_view& view() const override {
    return *view_;
  }
  std::map<uint32_t, redis::partition_roles> roles(uint32_t) const override {
    return known_roles;
  }
  core::member_index self() const override {
    return 0;
  }
  bool is_up(core::member_index m) const override {
    return m == self() || !is_cut_off;
  }
  uint16_t redis_port(core::member_index) const override {
    return 6379;
  }
  uint64_t date_ms() const override {
    return 5'000;
  }
  uint64_t now_us() const override {
    return clock_us;
  }
  uint64_t random() override {
    return 0;
  }
  std::map<std::string, std::string> figures(size_t) const override {
    return {};
  }
  const core::client_memory& memory() const override {
    return memory_;
  }
  core::time_slicer& slicer() override {
    return slicer_;
  }

  std::optional<redis::worker_port> port;
  std::deque<request> pending;
  /// Requests for these keys, and flushes of these keyspaces, fail.
  std::map<std::string, errc> failures;
  std::deque<std::pair<login_attempt, redis::port_access::login_handler>>
    logins;
  std::vector<std::string> log;
  std::map<std::pair<client_verb, errc>, size_t> counted;
  size_t shared_writes = 0;
  size_t reply_limit = 32 << 20;
  size_t failed_logins = 0;
  size_t refusals = 0;
  uint64_t clock_us = 0;
  /// What each response reports.
  uint32_t execution_ns = 0;
  request_accounts accounts{1};
  uint64_t last_client = 0;
  bool is_fan_out_busy = false;
  bool is_cut_off = false;
  bool responds_plainly = true;
  std::map<uint32_t, redis::partition_roles> known_roles;
  /// How far the slicer's clock advances each time it is read.
  uint64_t slicer_step_us = 0;

private:
  using shared_view = std::shared_ptr<const core::cluster_view>;

  static shared_view make_view(const core::epoch& x) {
    return std::make_shared<core::cluster_view>(
      std::make_shared<core::epoch>(x));
  }
  static const shared_view& default_view() {
    static const auto result = make_view(core::test::make_epoch());
    return result;
  }

  shared_view view_ = default_view();

  redis::port_access::services access_services() {
    auto note = [this](const std::string& line) {
      log.push_back(line);
    };
    return {[this](const login_attempt& x, const auto& done) {
              logins.emplace_back(x, done);
            },
            [this](const audit_entry& x) {
              failed_logins
                += x.what == audit_entry::kind::failed_login ? 1 : 0;
              refusals += x.what == audit_entry::kind::refusal ? 1 : 0;
            },
            note, note};
  }

  client_answer execute(const client_op& op) {
    client_answer answer;
    answer.verb = op.verb();
    auto& state = values_[op.key.str()];
    if (failures.count(op.key.str()) > 0) {
      answer.code = failures[op.key.str()];
    } else if (const auto* put = op.find<client_put>()) {
      state.set(std::string{op.payload()}, put->expires_at_ms);
      if (put->tombstone)
        state.remove();
    } else if (op.is<client_mutate>()) {
      answer.reply = core::encode(mutate(op, state));
    } else if (op.is<client_scan>()) {
      for (const auto& [key, stored] : values_)
        if (stored.value)
          answer.entries.push_back({key, {*stored.value}, {}, {}});
      answer.next_slot = core::slot_count;
    } else if (const auto* get = op.find<client_get>();
               get != nullptr && get->accepts_plain && responds_plainly
               && state.value) {
      answer.is_plain = true;
      answer.reply = *state.value;
      answer.plain_expires_at_ms = state.expires_at_ms;
    } else if (state.value) {
      answer.values = {*state.value};
      answer.expires_at_ms = {state.expires_at_ms};
    }
    if (std::exchange(state.changed, false))
      ++versions_[op.key.str()];
    answer.version = versions_[op.key.str()];
    return answer;
  }

  static const core::procedure_table& procedures() {
    static const auto result = [] {
      core::procedure_table table;
      redis::register_procedures(table);
      core::procedure of_another_port;
      of_another_port.name = "foreign";
      of_another_port.on_value = [](const core::command_call&) {
        return core::reply::ok();
      };
      table.add(of_another_port);
      return table;
    }();
    return result;
  }

  core::reply mutate(const client_op& op, core::value_state& state) {
    auto run = [&](const std::vector<std::string>& step) {
      return procedures().call_on_value({step, state, {date_ms()}});
    };
    const auto& transaction = op.as<client_mutate>().transaction;
    if (!transaction)
      return run(core::decode_arguments(op.payload()).value());
    auto version = versions_[op.key.str()];
    if (transaction->expected_version.value_or(version) != version)
      return {};
    auto result = core::reply::array();
    for (const auto& step : transaction->steps)
      result.items.push_back(run(step));
    return result;
  }

  std::map<std::string, core::value_state> values_;
  std::map<std::string, uint64_t> versions_;
  core::client_memory memory_;
  uint64_t slicer_clock_us_ = 0;
  core::time_slicer slicer_{[this] {
                              return slicer_clock_us_ += slicer_step_us;
                            },
                            [] {}};
};

struct session_fixture {
  std::shared_ptr<redis::redis_session>
  connect(const core::transport_identity& transport = {}) {
    redis::redis_client client;
    client.id = ++host.last_client;
    client.rights = host.port->access.rights_of(transport);
    return host.port->open_session(client, core::resp_parser::limits{}, [] {});
  }
  /// Completes all requests. Returns the replies with spaces between lines.
  std::string replies() {
    host.check_passwords();
    host.respond_to_all();
    session->unsent().prepare(SIZE_MAX);
    std::string result;
    for (auto c : session->output())
      if (c != '\r')
        result += c == '\n' ? ' ' : c;
    session->sent(session->output().size());
    return result.substr(0, result.size() - 1);
  }
  /// Sends inline commands as one pipeline.
  template <class... Lines>
  void send(const Lines&... lines) {
    (session->feed(std::string{lines} + "\r\n"), ...);
  }
  template <class... Lines>
  std::string run(const Lines&... lines) {
    send(lines...);
    return replies();
  }

  fake_host host;
  std::shared_ptr<redis::redis_session> session = connect();
};

} // namespace covey::test
