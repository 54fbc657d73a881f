#include "covey/actors/ports/leader_requests.hpp"

#include "covey/actors/ports/call_slots.hpp"

#include <functional>
#include <set>
#include <utility>

namespace covey {

namespace {

/// Of the calls in one request, unless a single one is larger.
constexpr size_t max_pipeline_request_bytes = 1 << 20;
/// Of a request that several connections share.
constexpr size_t max_shared_request_bytes = 64 << 10;
constexpr size_t max_shared_calls = 256;
/// Of the calls of a lane that go as one transaction across partitions. They
/// are far below its limits.
constexpr size_t max_transaction_calls = 256;
constexpr size_t max_transaction_bytes = 256 << 10;
/// A transaction costs three replicated writes, and holds locks meanwhile.
constexpr size_t min_replaced_requests = 8;
/// After a transaction has met a lock, so many further calls of its connection
/// go without one. Plain writes of a hot key share their syncs.
constexpr size_t calls_after_conflict = 1024;
/// A larger request waits for `prepare_buffer`.
constexpr size_t max_unprepared_bytes = 8 << 20;

/// The first write to new memory takes five times as long as a copy, so this
/// makes it in slices. `done` gets an empty string with room for `size` bytes.
void prepare_buffer(core::time_slicer& slicer, std::string buffer, size_t size,
                    std::function<void(std::string&)> done) {
  // The rest is for the lengths of the arguments.
  buffer.reserve(size + size / 4);
  slicer.run([&slicer, bytes = std::move(buffer), size,
              done = std::move(done)]() mutable {
    constexpr size_t step_bytes = 1 << 20;
    do
      bytes.append(step_bytes, '\0');
    while (bytes.size() < size && slicer.has_time());
    if (bytes.size() < size)
      return prepare_buffer(slicer, std::move(bytes), size, std::move(done));
    bytes.clear();
    done(bytes);
  });
}

/// Calls `f(call)` for the calls that the lanes send, in order.
template <class F>
void for_each_sent_call(const call_lane* lane, F f) {
  for (; lane != nullptr; lane = lane->next) {
    auto* x = lane->calls.first();
    for (size_t i = 0; i < lane->sent; ++i, x = x->next)
      f(*x);
  }
}

/// As in `partition_operation::call_keys`.
std::shared_ptr<const std::vector<std::optional<std::string>>>
keys_of_sent_calls(const call_lane& from) {
  auto result = std::make_shared<std::vector<std::optional<std::string>>>();
  for_each_sent_call(&from, [&result](const pending_call& x) {
    result->emplace_back(x.key);
  });
  return result;
}

/// Whether the call is an ordinary command whose keys are in one slot.
bool fits_transaction(const pending_call& x) {
  return !x.key.empty() && !x.is_scattered && x.sources.empty()
         && x.messages == call_messages::none
         && x.arguments.front() != core::block_call;
}

/// How many of the lane's calls should go as one transaction, or 0.
size_t calls_for_transaction(const keyspace_host& host, const call_lane& from) {
  const auto* ks
    = host.view().find_keyspace(from.calls.first()->scope.keyspace);
  auto has_feed = ks != nullptr && ks->feed.is_on();
  std::set<std::string_view> written;
  size_t calls = 0;
  size_t bytes = 0;
  size_t requests = 0;
  const pending_call* previous = nullptr;
  for (const auto* x = from.calls.first();
       x != nullptr && calls < max_transaction_calls && fits_transaction(*x);
       previous = std::exchange(x, x->next), ++calls) {
    for (const auto& argument : x->arguments)
      bytes += argument.size();
    if (bytes > max_transaction_bytes)
      break;
    // A transaction has one feed record for each key, so no key may be written
    // twice. A call that runs alone may write further keys.
    if (has_feed && x->writes()
        && (x->access == call_access::updates_alone
            || !written.insert(x->key).second))
      break;
    requests += previous == nullptr || previous->target != x->target ? 1 : 0;
  }
  return requests >= min_replaced_requests ? calls : 0;
}

/// Whether some calls of a transaction could succeed without the others.
bool may_succeed_separately(const client_answer& x) {
  return x.code != errc::none && !x.maybe_written && x.code != errc::unavailable
         && x.code != errc::timed_out;
}

void on_leader_response(keyspace_host& host, call_lane& first,
                        client_answer& response) {
  first.copies.reset();
  if (first.is_transaction && may_succeed_separately(response)) {
    first.owner->separate_calls
      = first.sent + (response.code == errc::locked ? calls_after_conflict : 0);
    return call_pipeline::repeat(first);
  }
  if (response.values.empty())
    return call_pipeline::complete(host, first, response);
  auto events = take_events(response);
  host.deliver_events(
    first.calls.first()->scope.keyspace, std::move(events),
    [&host, &first, response = std::move(response)]() mutable {
      call_pipeline::complete(host, first, response);
    });
}

} // namespace

size_t leader_requests::add_sources(const pending_call& x, call_lane& from) {
  size_t bytes = 0;
  for (const auto& source : x.sources)
    if (!source.is_new && !from.must_send_sources)
      from.omits_sources = true;
    else if (sources_.emplace(source.name, source.text.get()).second)
      bytes += source.text->size();
  return bytes;
}

bool leader_requests::reserve_sources(call_lane& from) {
  size_t bytes = 0;
  for (const auto& [name, text] : sources_)
    bytes += text->size();
  auto& window = host_.calls().sources;
  if (!window.must_wait(host_.memory(), bytes)) {
    from.copies = window.reserve(host_.memory(), bytes);
    from.has_waited = false;
    return true;
  }
  sources_.clear();
  window.wait([this, &from](const request_failure* failure) {
    if (failure != nullptr) {
      auto response = error_response(*failure);
      return call_pipeline::complete(host_, from, response);
    }
    // The requests before it have probably brought the leader its sources.
    if (!std::exchange(from.has_waited, true))
      from.must_send_sources = false;
    add(from, false);
  });
  return false;
}

void leader_requests::add(call_lane& from, bool may_share) {
  const auto& first = *from.calls.first();
  request own;
  own.lanes.push_back(from);
  from.omits_sources = false;
  auto together = from.is_mixed && from.owner->separate_calls == 0
                    ? calls_for_transaction(host_, from)
                    : 0;
  from.is_transaction = together != 0;
  own.may_be_stale = !from.is_transaction;
  for (const auto* x = &first; x != nullptr; x = x->next) {
    if (from.is_transaction
          ? own.calls == together
          : x->target != first.target && x->messages != call_messages::only)
      break;
    for (const auto& argument : x->arguments)
      own.bytes += argument.size() + 1;
    if (x != &first && own.bytes > max_pipeline_request_bytes)
      break;
    if (!x->sources.empty())
      own.bytes += add_sources(*x, from);
    ++own.calls;
    own.writes = own.writes || x->writes();
    own.may_be_stale = own.may_be_stale && x->may_be_stale;
    may_share = may_share && x->access == first.access;
  }
  from.sent = own.calls;
  if (!sources_.empty() && !reserve_sources(from))
    return;
  if (!may_share || !shares_ || own.bytes > max_shared_request_bytes
      || (first.access != call_access::gets
          && first.access != call_access::sets))
    return send(own);
  const auto* ks = host_.view().find_keyspace(first.scope.keyspace);
  if (ks == nullptr || ks->layout.may_split || ks->layout.has_transactions)
    return send(own);
  own.group = uint64_t{ks->id} << 32 | from.target << 2 | (own.writes ? 2 : 0)
              | (own.may_be_stale ? 1 : 0);
  join(own);
}

void leader_requests::join(const request& own) {
  const auto* position = positions_.find(own.group);
  if (position == nullptr) {
    positions_[own.group] = open_.size();
    return open_.push_back(own);
  }
  auto& shared = open_[*position];
  if (shared.calls + own.calls > max_shared_calls
      || shared.bytes + own.bytes > max_shared_request_bytes)
    return send(std::exchange(shared, own));
  shared.lanes.push_back(*own.lanes.first());
  shared.calls += own.calls;
  shared.bytes += own.bytes;
}

void leader_requests::flush() {
  for (const auto& x : open_) {
    positions_.erase(x.group);
    send(x);
  }
  open_.clear();
}

void leader_requests::send(const request& x) {
  if (x.bytes > max_unprepared_bytes && buffer_.capacity() < x.bytes)
    return prepare_buffer(
      host_.slicer(), {}, x.bytes,
      [this, x, sources = std::exchange(sources_, {})](std::string& buffer) {
        buffer_.swap(buffer);
        sources_ = sources;
        send(x);
      });
  auto& lane = *x.lanes.first();
  auto& list = std::get<core::command_list>(operation_);
  for (const auto& [name, text] : sources_)
    list.sources.emplace_back(name, *text);
  sources_.clear();
  list.waiter = lane.next != nullptr && !x.writes ? core::shared_reads : 0;
  list.mode = lane.is_transaction ? core::command_mode::atomic
                                  : core::command_mode::pipeline;
  auto keys = lane.is_transaction ? keys_of_sent_calls(lane) : nullptr;
  auto& lines = list.commands;
  lines.resize(x.calls);
  auto swap_arguments = [&] {
    for_each_sent_call(&lane,
                       [line = lines.data()](pending_call& call) mutable {
                         call.arguments.swap(*line++);
                       });
  };
  swap_arguments();
  core::append_operation(operation_, buffer_);
  // The leader may stop early, and the rest must then be sent again.
  swap_arguments();
  list.sources.clear();
  const auto& first = *lane.calls.first();
  auto op = first.scope.at_leader(first.key,
                                  {core::shared_bytes::take(buffer_),
                                   first.slot,
                                   false,
                                   {},
                                   std::move(keys),
                                   lane.is_transaction},
                                  x.writes);
  op.may_be_stale = x.may_be_stale;
  host_.ask(std::move(op), [&host = host_, &lane](client_answer& response) {
    on_leader_response(host, lane, response);
  });
}

} // namespace covey
