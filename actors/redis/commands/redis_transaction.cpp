#include "covey/actors/redis/commands/redis_transaction.hpp"

#include "covey/actors/ports/call_slots.hpp"
#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/pack_arguments.hpp"

#include <algorithm>
#include <numeric>
#include <unordered_map>

namespace covey::redis {

namespace {

using core::reply;

constexpr size_t max_parallel_commands = 64;
/// Each EVALSHA step holds a copy of its script.
constexpr size_t max_expanded_bytes = 64 << 20;

reply aborted(const std::string& why) {
  return reply::error("EXECABORT Transaction discarded: after WATCH, " + why);
}

reply replies_too_large() {
  return reply::error("ERR the replies are too large, so this command was not "
                      "applied: use smaller transactions");
}

/// Nothing if the command names a script that is not loaded.
std::optional<std::vector<std::string>> to_step(script_calls& scripts,
                                                const redis_client& client,
                                                redis_request& command) {
  const auto& spec = *command.spec;
  if (spec.has(flag::script)
      && !scripts.resolve_script(spec, command.arguments, client))
    return std::nullopt;
  auto step = std::exchange(command.arguments, {});
  if (!spec.single_key_form.empty())
    step.front() = spec.single_key_form;
  core::pack_arguments(step);
  return step;
}

} // namespace

redis_transaction::redis_transaction(redis_host& host, command_runner& runner,
                                     script_calls& scripts,
                                     std::shared_ptr<redis_client> client,
                                     std::vector<redis_request> commands,
                                     reply_to done)
  : host_(host), runner_(runner), scripts_(scripts), client_(std::move(client)),
    commands_(std::move(commands)), done_(std::move(done)),
    answers_(commands_.size()), left_(commands_.size()) {
  std::iota(left_.begin(), left_.end(), 0);
}

void redis_transaction::run() {
  if (auto key = only_key())
    run_on_key(*key, std::nullopt);
  else
    go_on();
}

std::optional<std::string> redis_transaction::only_key() const {
  std::string_view key;
  size_t count = 0;
  for (size_t i = 0; i < commands_.size(); ++i) {
    auto keys = commands_[i].keys();
    if (keys.empty()) {
      // SELECT, FLUSHDB and the like must keep their place.
      if (commands_[i].spec->has(flag::exclusive | flag::ordered))
        return std::nullopt;
      continue;
    }
    if (count++ == 0)
      key = keys.front();
    if (!is_of(i, key))
      return std::nullopt;
  }
  return count > 1 && !key.empty() ? std::optional<std::string>{key}
                                   : std::nullopt;
}

size_t redis_transaction::end_of_group(size_t first) const {
  std::unordered_map<std::string_view, bool> named;
  auto end = first;
  for (; end + 1 < left_.size() && end < first + max_parallel_commands; ++end) {
    const auto& xs = commands_[left_[end]];
    auto writes = xs.spec->writes;
    auto keys = xs.keys();
    auto waits = std::any_of(keys.begin(), keys.end(), [&](auto key) {
      auto i = named.find(key);
      return i != named.end() && (writes || i->second);
    });
    if (keys.empty() || waits)
      break;
    for (auto key : keys)
      named[key] |= writes;
  }
  return std::max(end, first + 1);
}

/// Those that are answered at once are run by the loop, so that the stack does
/// not grow with them.
void redis_transaction::go_on() {
  while (begun_ < left_.size()
         && bytes_ <= host_.max_transaction_reply_bytes()) {
    if (!host_.slicer().has_time()) {
      auto trace = host_.traces().current_id();
      host_.slicer().run([self = shared_from_this(), trace] {
        request_traces::scope traced{self->host_.traces(), trace};
        self->go_on();
      });
      return;
    }
    auto first = begun_;
    begun_ = end_of_group(first);
    // One more, until all have begun.
    running_ = begun_ - first + 1;
    for (auto i = first; i < begun_; ++i)
      runner_.run(
        *commands_[left_[i]].spec,
        {host_, *client_, commands_[left_[i]].arguments,
         [self = shared_from_this(), command = left_[i]](const reply& x) {
           self->keep(command, x);
           if (--self->running_ == 0)
             self->go_on();
         }});
    if (--running_ > 0)
      return;
  }
  for (; begun_ < left_.size(); ++begun_)
    answers_[left_[begun_]] = replies_too_large();
  charge_.resize(0);
  done_(reply::array(std::move(answers_)));
}

void redis_transaction::keep(size_t command, reply x) {
  commands_[command].arguments.clear();
  // Later commands could delete the values that this read could not return.
  if (!commands_[command].spec->writes && x.is_error()
      && (x.code() == errc::value_too_large || x.text == client_memory_full)) {
    bytes_ = host_.max_transaction_reply_bytes() + 1;
    answers_[command] = std::move(x);
    return;
  }
  auto bytes = core::approximate_size(x);
  bytes_ += bytes;
  // The reply of a write may be the only copy of what it has removed.
  if (bytes_ > host_.max_transaction_reply_bytes()
      && !commands_[command].spec->writes) {
    answers_[command] = replies_too_large();
    return;
  }
  answers_[command] = std::move(x);
  charge_.resize(charge_.bytes() + bytes);
}

void redis_transaction::run_if_same(watched_keys watched) {
  auto changed = find_changed(watched);
  if (changed.is_error()) {
    done_(std::move(changed));
    return;
  }
  auto key = changed.what == reply::kind::bulk ? changed.text : only_key();
  // The round that runs the commands of this key also checks its version.
  std::optional<uint64_t> watched_version;
  if (key && watched.versions.count(*key) > 0)
    watched_version = watched.versions.extract(*key).mapped();
  std::vector<std::string> others;
  for (const auto& x : watched.versions)
    others.push_back(x.first);
  auto on_versions
    = [self = shared_from_this(), key, watched_version,
       expected = std::move(watched.versions)](const key_versions& found) {
        if (found.versions != expected)
          self->done_(reply::null_array());
        else if (key)
          self->run_on_key(*key, watched_version);
        else
          self->go_on();
      };
  keyspace_client{host_, scope_of(host_, *client_)}.watch(
    others, std::move(on_versions), done_);
}

bool redis_transaction::is_of(size_t command, std::string_view key) const {
  const auto& xs = commands_[command];
  auto keys = xs.keys();
  if (keys.size() != 1 || keys.front() != key
      || (xs.spec->has(flag::script) && xs.arguments[2] != "1"))
    return false;
  return xs.spec->is_value_command() || !xs.spec->single_key_form.empty();
}

reply redis_transaction::find_changed(const watched_keys& watched) const {
  reply result;
  for (const auto& xs : commands_) {
    if (xs.spec->has(flag::no_watch))
      return aborted("a transaction cannot contain "
                     + std::string{xs.spec->name});
    if (!xs.spec->writes)
      continue;
    for (auto key : xs.keys()) {
      if (watched.versions.count(std::string{key}) == 0)
        continue;
      if (result.what == reply::kind::bulk && result.text != key)
        return aborted("a transaction can write only one of the watched keys");
      result = reply::bulk(std::string{key});
    }
  }
  if (result.what != reply::kind::bulk)
    return result;
  for (size_t i = 0; i < commands_.size(); ++i) {
    auto keys = commands_[i].keys();
    if (std::count(keys.begin(), keys.end(), result.text) > 0
        && !is_of(i, result.text))
      return aborted(
        "a watched key that is written supports only single-key commands, not "
        + std::string{commands_[i].spec->name});
  }
  return result;
}

size_t redis_transaction::named_script_bytes(std::string_view key) const {
  size_t result = 0;
  for (auto i : left_)
    if (commands_[i].spec->has(flag::by_hash) && is_of(i, key))
      result += scripts_.source_bytes(commands_[i].arguments[1]);
  return result;
}

void redis_transaction::run_on_key(const std::string& key,
                                   std::optional<uint64_t> watched_version) {
  auto& window = host_.calls().sources;
  auto copied = named_script_bytes(key);
  if (window.must_wait(host_.memory(), copied))
    return window.wait([self = shared_from_this(), key,
                        watched_version](const request_failure* failure) {
      if (failure != nullptr)
        self->done_(error_of(*failure));
      else
        self->run_on_key(key, watched_version);
    });
  std::vector<std::vector<std::string>> steps;
  std::vector<size_t> included;
  size_t bytes = 0;
  for (auto i : std::exchange(left_, {})) {
    auto step = is_of(i, key) ? to_step(scripts_, *client_, commands_[i])
                              : std::nullopt;
    (step ? included : left_).push_back(i);
    if (!step)
      continue;
    bytes += (*step)[1].size();
    if (bytes > max_expanded_bytes) {
      done_(reply::error("EXECABORT Transaction discarded: the total size of "
                         "its scripts is too large; split the transaction"));
      return;
    }
    steps.push_back(std::move(*step));
  }
  host_.count_shared_writes(std::max<size_t>(included.size(), 1) - 1);
  atomic_calls body{key_group{}, std::move(steps)};
  body.keys.add(key);
  if (watched_version)
    body.watched.versions[key] = *watched_version;
  keyspace_client{host_, scope_of(host_, *client_)}.call_atomically(
    std::move(body),
    [self = shared_from_this(), included = std::move(included),
     copies = window.reserve(host_.memory(), copied)](reply x) {
      if (x.what != reply::kind::array) {
        self->done_(x.is_error() ? x : reply::null_array());
        return;
      }
      for (size_t i = 0; i < included.size(); ++i) {
        auto& item = x.items[i];
        if (self->commands_[included[i]].spec->has(flag::array_reply))
          item = reply::array({item.is_error() ? reply{} : item});
        self->keep(included[i], std::move(item));
      }
      self->go_on();
    });
}

} // namespace covey::redis
