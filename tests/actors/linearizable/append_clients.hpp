// Clients that run transactions on append-only keys, through any node.

#pragma once

#include "covey/tests/actors/linearizable/append_history.hpp"
#include "covey/tests/actors/linearizable/partition_cluster.hpp"

namespace covey::test {

/// The keys form chains. Only the newest key of a chain is written, and it is
/// often replaced by one that is still absent. In a hashed keyspace, each chain
/// is one hash tag.
class append_clients {
public:
  static constexpr size_t chain_count = 8;

  /// The references outlive this object.
  append_clients(partition_cluster& cluster, append_history& history)
    : cluster_(cluster), history_(history) {
    for (size_t i = 0; i < chain_count; ++i)
      renew(i);
  }

  const core::keyspace& keyspace() const {
    return cluster_.newest().keyspaces().front();
  }
  std::string prefix_of(size_t chain) const {
    std::string name(1, static_cast<char>('a' + chain));
    return keyspace().layout.is_ordered ? name : "{" + name + "}";
  }
  const std::string& any_key() {
    return newest_[cluster_.random() % chain_count];
  }
  const std::string& hot_key() const {
    return newest_.front();
  }
  /// Every key so far, with the longest value that was seen.
  const append_history::values& known() const {
    return known_;
  }
  /// Of a running node; null if there is none.
  simulated_gateway* any_gateway() {
    simulated_gateway* result = nullptr;
    for (int i = 0; i < 100 && result == nullptr; ++i)
      result = cluster_.nodes[cluster_.random() % cluster_.nodes.size()]
                 .gateway.get();
    return result;
  }

  /// Redis commands that append to some of `count` keys, and get the others.
  void begin_commands(size_t count, bool writes) {
    auto x = make_call("commands", draw_keys(count));
    core::command_list list;
    if (count > 1 || cluster_.chance(50))
      list.mode = core::command_mode::atomic;
    for (const auto& key : x->keys) {
      if (writes && draw_write(*x, key))
        list.commands.push_back(
          {"append", key, append_history::label(x->number)});
      else
        list.commands.push_back({"get", key});
      x->request.call_keys.emplace_back(key);
    }
    x->request.body = std::move(list);
    begin(x, writes);
  }
  /// Gets `count` keys. If it writes, it appends to some of them on condition
  /// that all are as they were last seen.
  void begin_native(size_t count, bool writes) {
    auto x = make_call("transaction", draw_keys(count));
    auto body = gets_of(x->keys);
    for (size_t i = 0; writes && i < count; ++i) {
      const auto& key = x->keys[i];
      body.conditions.push_back(draw_condition(key));
      history_.at(x->number).conditions[key] = known_[key];
      if (draw_write(*x, key))
        body.steps.push_back(
          {core::key_step::kind::put, key,
           core::pack_string(known_[key] + append_history::label(x->number))});
    }
    x->request.body = std::move(body);
    begin(x, writes);
  }
  /// Gets one key from a nearby replica. An old key shows a false miss best.
  void begin_stale_get() {
    auto key = cluster_.chance(70)
                 ? any_key()
                 : all_keys()[cluster_.random() % known_.size()];
    auto* gateway = any_gateway();
    if (gateway == nullptr)
      return;
    auto x = make_call("stale get", {key});
    if (cluster_.chance(50))
      x->request.body = gets_of(x->keys);
    else
      x->request.body
        = core::command_list{core::command_mode::pipeline, {}, {{"get", key}}};
    core::routed_request request{0,
                                 false,
                                 cluster_.now_ms + timeout_ms,
                                 {{}, encode_operation(x->request.body)}};
    request.may_be_stale = true;
    gateway->route({{core::slot_in(keyspace(), key), key}}, request,
                   [this, x](const core::routed_completion& y) {
                     if (y.what != core::routed_completion::kind::done) {
                       ++failures;
                       return;
                     }
                     note_stale(x->number);
                     take_result(*x, {y.result.status, y.result.version,
                                      y.result.bytes.str()});
                   });
  }
  /// Call it when a stale read has its reply.
  void note_stale(size_t number) {
    auto& record = history_.at(number);
    record.horizon_ms = cluster_.stale_horizon_ms(record.began_ms);
    ++stale_reads;
  }
  /// Returns the number of a transaction that gets all keys.
  size_t read_all() {
    auto x = make_call("last read", all_keys());
    x->request.body = gets_of(x->keys);
    begin(x, false);
    return x->number;
  }
  std::vector<std::string> all_keys() const {
    std::vector<std::string> result;
    result.reserve(known_.size());
    for (const auto& [key, value] : known_)
      result.push_back(key);
    return result;
  }
  /// The transactions that have neither had an outcome nor died with their
  /// node.
  size_t in_flight() const {
    return static_cast<size_t>(in_flight_.use_count() - 1);
  }
  /// Sends the copies of requests that are due.
  void send_duplicates() {
    while (!duplicates_.empty()
           && duplicates_.begin()->first <= cluster_.now_ms)
      send(duplicates_.extract(duplicates_.begin()).mapped(), max_retries);
  }
  void note_read(size_t number, const std::string& key,
                 const core::step_result& x) {
    auto value = core::unpack_string(x.value.value_or(""));
    note_value(key, value, x.version);
    history_.at(number).reads[key] = std::move(value);
  }

  uint64_t timeout_ms = 3000;
  /// The chance that a transaction has the `hot_key`, apart from random draws.
  uint64_t hot_percent = 0;
  /// Attempts that have ended without a result.
  size_t failures = 0;
  size_t stale_reads = 0;
  /// Of the transactions with a reply whose keys were in several partitions.
  size_t spanning_writes = 0;
  size_t spanning_reads = 0;
  size_t failed_conditions = 0;
  size_t repeated_replies = 0;

private:
  static constexpr int max_retries = 2;

  struct call {
    size_t number = 0;
    std::vector<std::string> keys{};
    core::spanning_request request{};
    /// The first result.
    std::optional<std::string> result{};
  };
  using call_ptr = std::shared_ptr<call>;

  void renew(size_t chain) {
    newest_[chain] = prefix_of(chain) + append_history::label(known_.size());
    known_[newest_[chain]];
  }
  std::vector<std::string> draw_keys(size_t count) {
    // Some keys live long enough to be written before and after a merge.
    if (auto chain = cluster_.random() % chain_count;
        cluster_.chance(chain % 2 == 0 ? 3 : 40))
      renew(chain);
    std::vector<std::string> result;
    if (hot_percent != 0 && cluster_.chance(hot_percent))
      result.push_back(hot_key());
    while (result.size() < count)
      if (const auto& key = any_key();
          std::find(result.begin(), result.end(), key) == result.end())
        result.push_back(key);
    return result;
  }
  bool draw_write(const call& x, const std::string& key) {
    auto& writes = history_.at(x.number).writes;
    return (writes.empty() || cluster_.chance(65)) && writes.insert(key).second;
  }
  core::key_condition draw_condition(const std::string& key) {
    using kind = core::key_condition::kind;
    if (known_[key].empty() || (versions_[key] && cluster_.chance(50)))
      return {kind::has_version, key, versions_[key]};
    return {kind::has_value, key, {}, core::pack_string(known_[key])};
  }
  static core::transaction gets_of(const std::vector<std::string>& keys) {
    core::transaction result;
    for (const auto& key : keys)
      result.steps.push_back({core::key_step::kind::get, key});
    return result;
  }

  call_ptr make_call(const char* kind, std::vector<std::string> keys) {
    return std::make_shared<call>(call{history_.begin(kind), std::move(keys)});
  }
  void begin(const call_ptr& x, bool writes) {
    x->request.writes = writes;
    if (writes && cluster_.chance(40)) {
      x->request.request = {cluster_.random() | 1, 1};
      // It may overlap the first copy, or follow a split or merge.
      duplicates_.emplace(cluster_.now_ms
                            + cluster_.random()
                                % (cluster_.chance(50) ? 200 : 5000),
                          x);
    }
    send(x, 0);
  }

  /// A write with an ID is retried through another node, as the library does.
  void send(const call_ptr& x, int retries) {
    auto* gateway = any_gateway();
    if (gateway == nullptr)
      return;
    x->request.deadline_ms = cluster_.now_ms + timeout_ms;
    gateway->transact(
      x->request, x->keys,
      [this, x, retries, token = in_flight_](core::transaction_outcome y) {
        auto* result = std::get_if<core::operation_result>(&y);
        if (result != nullptr
            && result->status != core::operation_status::locked)
          return take_result(*x, *result);
        ++failures;
        if (!x->request.request)
          history_.at(x->number).is_refused
            = result != nullptr
              || !std::get<core::step_failure>(y).maybe_written;
        else if (retries < max_retries)
          send(x, retries + 1);
      });
  }

  void take_result(call& x, const core::operation_result& y) {
    auto label = append_history::label(x.number);
    if (y.status != core::operation_status::ok)
      return history_.fail(label + " has failed: " + y.bytes);
    if (x.result) {
      ++repeated_replies;
      if (*x.result != y.bytes)
        history_.fail("two copies of " + label + " have different results");
      return;
    }
    x.result = y.bytes;
    history_.end(x.number);
    if (const auto* body = std::get_if<core::transaction>(&x.request.body))
      take_steps(x.number, *body, y.bytes);
    else
      take_replies(x, y.bytes);
    std::set<uint32_t> partitions;
    for (const auto& key : x.keys)
      partitions.insert(cluster_.partition_of(key).index);
    if (partitions.size() > 1 && !history_.at(x.number).is_refused)
      ++(x.request.writes ? spanning_writes : spanning_reads);
  }

  void take_replies(const call& x, std::string_view bytes) {
    auto& record = history_.at(x.number);
    auto replies = core::decode_reply(bytes).value_or(core::reply{}).items;
    if (replies.size() != x.keys.size())
      return history_.fail("a list of commands has too few replies");
    for (size_t i = 0; i < replies.size(); ++i) {
      const auto& key = x.keys[i];
      if (replies[i].what == core::reply::kind::error)
        history_.fail("a command has failed: " + replies[i].text);
      else if (record.writes.count(key) != 0)
        record.sizes[key] = static_cast<size_t>(replies[i].number);
      else
        note_value(key, record.reads[key] = replies[i].text, {});
    }
  }

  void take_steps(size_t number, const core::transaction& body,
                  std::string_view bytes) {
    auto& record = history_.at(number);
    auto result = core::decode_transaction_result(bytes).value_or(
      core::transaction_result{});
    if (result.steps.size() != body.steps.size())
      return history_.fail("a transaction has too few results");
    for (size_t i = 0; i < body.steps.size(); ++i) {
      const auto& step = body.steps[i];
      if (step.what == core::key_step::kind::get) {
        note_read(number, step.key, result.steps[i]);
      } else if (result.applied) {
        auto value = core::unpack_string(step.value);
        record.sizes[step.key] = value.size();
        note_value(step.key, value, result.steps[i].version);
      }
    }
    record.is_refused = !result.applied;
    failed_conditions += result.applied ? 0 : 1;
    if (result.applied
        != (record.conditions.empty() || record.conditions == record.reads))
      history_.fail("the conditions of " + append_history::label(number)
                    + " contradict its gets");
  }

  /// `version` is zero if the reply has none.
  void note_value(const std::string& key, const std::string& value,
                  core::write_version version) {
    if (version)
      history_.note_version(key, value.size(), version);
    if (value.size() < known_[key].size())
      return;
    known_[key] = value;
    versions_[key] = version;
  }

  partition_cluster& cluster_;
  append_history& history_;
  std::array<std::string, chain_count> newest_;
  append_history::values known_;
  /// Of the values in `known_`.
  std::map<std::string, core::write_version> versions_;
  std::multimap<uint64_t, call_ptr> duplicates_;
  /// Each callback holds a copy.
  std::shared_ptr<bool> in_flight_ = std::make_shared<bool>();
};

} // namespace covey::test
