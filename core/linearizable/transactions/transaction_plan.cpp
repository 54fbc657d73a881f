#include "covey/core/linearizable/transactions/transaction_plan.hpp"

#include "covey/core/cluster/ring/partition_ranges.hpp"

#include <algorithm>
#include <map>

namespace covey::core {

namespace {

/// Of the scripts that commands share.
constexpr size_t max_expanded_call_bytes = 64 << 20;

/// Collects the items of a `transaction` or `command_list` by partition.
template <class Body>
class part_builder {
public:
  using draft = std::pair<transaction_part, Body>;

  explicit part_builder(const keyspace& ks) : ks_(ks) {}

  draft& part_with(const std::string& key) {
    auto [i, is_new] = drafts_.try_emplace(partition_with_key(ks_, key).id);
    auto& part = i->second.first;
    if (is_new)
      part.address
        = {slot_in(ks_, key), ks_.layout.is_ordered ? key : std::string{}};
    part.keys.push_back(key);
    return i->second;
  }
  draft& any_part() {
    return drafts_.empty() ? part_with({}) : drafts_.begin()->second;
  }
  std::vector<transaction_part> finish() {
    std::vector<transaction_part> result;
    for (auto& [id, x] : drafts_)
      result.emplace_back(std::move(x.first)).body
        = encode_operation(std::move(x.second));
    std::sort(result.begin(), result.end(), [](const auto& x, const auto& y) {
      return std::tie(x.address.slot, x.address.key)
             < std::tie(y.address.slot, y.address.key);
    });
    return result;
  }

private:
  const keyspace& ks_;
  std::map<uint32_t, draft> drafts_;
};

std::vector<transaction_part> divide_steps(const transaction& x,
                                           const keyspace& ks) {
  part_builder<transaction> parts{ks};
  for (const auto& condition : x.conditions)
    parts.part_with(condition.key).second.conditions.push_back(condition);
  for (size_t i = 0; i < x.steps.size(); ++i) {
    auto& [part, body] = parts.part_with(x.steps[i].key);
    part.positions.push_back(i);
    body.steps.push_back(x.steps[i]);
  }
  parts.any_part();
  return parts.finish();
}

std::vector<transaction_part> divide_commands(const command_list& x,
                                              const spanning_request& request,
                                              const keyspace& ks) {
  part_builder<command_list> parts{ks};
  for (const auto& key : request.call_keys)
    if (key)
      parts.part_with(*key).second.mode = x.mode;
  for (size_t i = 0; i < x.watched.size(); ++i) {
    auto& [part, body] = parts.part_with(x.watched[i].key);
    body.mode = x.mode;
    body.watched.push_back(x.watched[i]);
    if (x.mode == command_mode::watch)
      part.positions.push_back(i);
  }
  parts.any_part().second.mode = x.mode;
  for (size_t i = 0; i < x.commands.size(); ++i) {
    const auto& key = request.call_keys[i];
    auto& [part, body] = key ? parts.part_with(*key) : parts.any_part();
    // The first loop has listed the key.
    if (key)
      part.keys.pop_back();
    part.positions.push_back(i);
    body.commands.push_back(x.commands[i]);
  }
  return parts.finish();
}

std::vector<transaction_part> divide_pin(const pin_request& x,
                                         const keyspace& ks) {
  std::vector<transaction_part> result;
  auto body = encode_operation(x);
  for (const auto& [id, slots] : partition_ranges(ks))
    result.push_back({{ks.layout.is_ordered ? 0 : slots.first,
                       keys_of_partition(ks, id).first},
                      slots,
                      {},
                      body});
  return result;
}

const operation_result* first_failure(const std::vector<step_reply>& replies) {
  for (const auto& x : replies)
    if (x.result.status != operation_status::ok)
      return &x.result;
  return nullptr;
}

/// Adds the results of the gets of one part, as they are without its writes.
bool add_gets(const transaction& x, const transaction_part& part,
              const step_reply& reply, transaction_result& out) {
  auto has_all_steps = reply.gets.empty();
  auto own = decode_transaction_result(has_all_steps ? reply.result.bytes
                                                     : reply.gets);
  size_t next = 0;
  for (auto position : part.positions) {
    auto is_get = x.steps[position].what == key_step::kind::get;
    if (is_get
        && (!own || next >= own->steps.size()
            || (has_all_steps && reply.result.status != operation_status::ok)))
      return false;
    if (is_get)
      out.steps[position] = std::move(own->steps[next]);
    next += is_get || has_all_steps ? 1 : 0;
  }
  return true;
}

combined_result combine_steps(const transaction& x,
                              const std::vector<transaction_part>& parts,
                              const std::vector<step_reply>& replies) {
  transaction_result all{true, std::vector<step_result>(x.steps.size())};
  for (size_t i = 0; i < parts.size(); ++i) {
    if (replies[i].result.status != operation_status::ok)
      continue;
    auto own = decode_transaction_result(replies[i].result.bytes);
    if (!own || own->steps.size() != parts[i].positions.size())
      return malformed_part();
    all.applied = all.applied && own->applied;
    for (size_t j = 0; j < own->steps.size(); ++j)
      all.steps[parts[i].positions[j]] = std::move(own->steps[j]);
  }
  const auto* failure = first_failure(replies);
  if (all.applied && failure != nullptr)
    return {*failure};
  if (!all.applied) {
    all.steps.assign(x.steps.size(), {});
    for (size_t i = 0; i < parts.size(); ++i)
      if (!add_gets(x, parts[i], replies[i], all))
        return failure != nullptr ? combined_result{*failure}
                                  : malformed_part();
  }
  return {{operation_status::ok, {}, encode(all)}, all.applied};
}

combined_result combine_commands(const command_list& x,
                                 const std::vector<transaction_part>& parts,
                                 const std::vector<step_reply>& replies) {
  std::vector<reply> all(x.mode == command_mode::watch ? x.watched.size()
                                                       : x.commands.size());
  operation_events events;
  for (size_t i = 0; i < parts.size(); ++i) {
    const auto& result = replies[i].result;
    if (result.status != operation_status::ok)
      continue;
    auto own = decode_reply(result.bytes);
    if (own && own->what == reply::kind::nil)
      return {{operation_status::ok, {}, result.bytes}};
    if (!own || own->items.size() != parts[i].positions.size())
      return malformed_part();
    for (size_t j = 0; j < own->items.size(); ++j)
      all[parts[i].positions[j]] = std::move(own->items[j]);
    auto more = decode_events(result.events).value_or(operation_events{});
    std::move(more.messages.begin(), more.messages.end(),
              std::back_inserter(events.messages));
    std::move(more.wakes.begin(), more.wakes.end(),
              std::back_inserter(events.wakes));
  }
  if (const auto* failure = first_failure(replies))
    return {*failure};
  return {{operation_status::ok,
           {},
           encode(reply::array(std::move(all))),
           events.empty() ? std::string{} : encode(events)},
          true};
}

} // namespace

combined_result malformed_part() {
  return {{operation_status::invalid,
           {},
           "a partition sent a malformed result; retry"}};
}

std::optional<operation_result> check_and_expand(spanning_request& x) {
  size_t items = 0;
  size_t expanded_bytes = 0;
  auto* list = std::get_if<command_list>(&x.body);
  if (const auto* steps = std::get_if<transaction>(&x.body))
    items = steps->conditions.size() + steps->steps.size();
  if (list != nullptr) {
    if (x.call_keys.size() != list->commands.size()
        && (!x.call_keys.empty() || !x.leading_slot))
      return operation_result{
        operation_status::invalid, {}, "malformed operation"};
    items = list->watched.size() + list->commands.size();
    for (auto reference : list->references)
      expanded_bytes
        += reference != 0 ? list->commands[reference - 1][1].size() : 0;
  }
  if (items > max_spanning_items || expanded_bytes > max_expanded_call_bytes)
    return operation_result{
      operation_status::too_large,
      {},
      "a transaction across partitions is limited to "
        + std::to_string(max_spanning_items)
        + " keys, conditions and commands, and "
        + std::to_string(max_expanded_call_bytes >> 20)
        + " MB of scripts, so this one was not applied; split it, or give its "
          "keys the same {hash tag}"};
  if (list != nullptr) {
    auto references = std::exchange(list->references, {});
    for (size_t i = 0; i < references.size(); ++i)
      if (references[i] != 0)
        list->commands[i][1] = list->commands[references[i] - 1][1];
  }
  return std::nullopt;
}

std::vector<transaction_part> divide(const spanning_request& x,
                                     const keyspace& ks) {
  if (const auto* steps = std::get_if<transaction>(&x.body))
    return divide_steps(*steps, ks);
  if (const auto* list = std::get_if<command_list>(&x.body))
    return divide_commands(*list, x, ks);
  return divide_pin(std::get<pin_request>(x.body), ks);
}

combined_result combine(const spanning_request& x,
                        const std::vector<transaction_part>& parts,
                        const std::vector<step_reply>& replies) {
  combined_result all;
  if (const auto* steps = std::get_if<transaction>(&x.body))
    all = combine_steps(*steps, parts, replies);
  else if (const auto* list = std::get_if<command_list>(&x.body))
    all = combine_commands(*list, parts, replies);
  else if (const auto* failure = first_failure(replies))
    all = {*failure};
  else
    all = {{operation_status::ok, {}, encode(page_result{{}, slot_count, {}})},
           true};
  if (auto limit = operation_limits{}.bytes_returned;
      all.result.bytes.size() > limit)
    return {{operation_status::too_large,
             {},
             "the reply would be larger than " + std::to_string(limit >> 20)
               + " MB, so the transaction was not applied; request less data "
                 "at a time"}};
  for (const auto& part : replies)
    if (all.commits && all.result.version < part.result.version)
      all.result.version = part.result.version;
  return all;
}

} // namespace covey::core
