#include "covey/actors/redis/redis_transaction.hpp"

#include "covey/actors/redis/key_batch.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/messages/network/digest.hpp"

#include <algorithm>
#include <numeric>
#include <unordered_map>

namespace covey::redis {

namespace {

using core::reply;

constexpr size_t most_watched = 10'000;
constexpr size_t max_parallel_commands = 64;
/// Each EVALSHA step holds a copy of its script.
constexpr size_t max_expanded_bytes = 64 << 20;

reply aborted(const std::string& why) {
  return reply::error("EXECABORT Transaction discarded: after WATCH " + why);
}

using key_versions = std::map<std::string, uint64_t>;

/// An error is sent to `call.done` instead.
void read_versions(const redis_call& call, const std::vector<std::string>& keys,
                   const std::function<void(key_versions&)>& then) {
  auto found = std::make_shared<key_versions>();
  auto batch = read_batch(call, keys);
  batch.consume = [found, keys](size_t i, const client_answer& a) {
    found->emplace(keys[i], a.version);
    return keys[i].size();
  };
  batch.on_success = [found, then] {
    then(*found);
  };
  run_batch(call.host, std::move(batch));
}

/// Commands that can run as a step under another name if they have one key.
const char* step_name(const std::string& command) {
  static const std::map<std::string, const char*> names{
    {"mget", "get"},          {"mset", "set"},     {"msetnx", "setnx"},
    {"eval", "eval"},         {"evalsha", "eval"}, {"eval_ro", "eval_ro"},
    {"evalsha_ro", "eval_ro"}};
  auto i = names.find(command);
  return i != names.end() ? i->second : nullptr;
}

/// Nothing if the command names a script that is not loaded.
std::optional<std::vector<std::string>>
to_step(redis_host& host, std::vector<std::string>& command) {
  auto name = core::lower(command.front());
  if (name == "eval" || name == "eval_ro") {
    host.scripts().remember(network::sha1(command[1]), command[1]);
  } else if (name == "evalsha" || name == "evalsha_ro") {
    const auto* source = host.scripts().find(core::lower(command[1]));
    if (source == nullptr)
      return std::nullopt;
    command[1] = *source;
  }
  auto step = std::exchange(command, {name});
  if (const auto* other = step_name(name))
    step.front() = other;
  return step;
}

} // namespace

void watch(redis_host& host, const std::shared_ptr<redis_client>& client,
           watched_keys& watched, const std::vector<std::string>& keys,
           const reply_to& done) {
  if (watched.versions.size() + keys.size() > most_watched) {
    done(reply::error("ERR too many keys are watched"));
    return;
  }
  if (!watched.versions.empty() && watched.database != client->database) {
    done(reply::error("ERR keys of another database are watched: UNWATCH them "
                      "first"));
    return;
  }
  read_versions({host, *client, {}, done}, keys,
                [client, done, &watched](key_versions& found) {
                  watched.database = client->database;
                  // What is watched already counts since then.
                  watched.versions.merge(found);
                  done(reply::ok());
                });
}

redis_transaction::redis_transaction(
  redis_host& host, std::shared_ptr<redis_client> client,
  std::vector<std::vector<std::string>> commands, reply_to done)
  : host_(host), client_(std::move(client)), commands_(std::move(commands)),
    done_(std::move(done)), answers_(commands_.size()),
    left_(commands_.size()) {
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
    auto keys = keys_of(commands_[i]);
    if (keys.empty()) {
      // SELECT, FLUSHDB and the like must keep their place.
      auto other = redis_commands().find(core::lower(commands_[i].front()));
      if (other == redis_commands().end() || other->second.alone
          || other->first == "script")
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
    auto writes = changes(xs);
    auto keys = keys_of(xs);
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
  while (begun_ < left_.size()) {
    if (!host_.slicer().has_time()) {
      host_.slicer().run([self = shared_from_this()] {
        self->go_on();
      });
      return;
    }
    auto first = begun_;
    begun_ = end_of_group(first);
    // One more, until all have begun.
    running_ = begun_ - first + 1;
    for (auto i = first; i < begun_; ++i)
      run_command(
        {host_, *client_, commands_[left_[i]],
         [self = shared_from_this(), command = left_[i]](const reply& x) {
           self->keep(command, x);
           if (--self->running_ == 0)
             self->go_on();
         }});
    if (--running_ > 0)
      return;
  }
  charge_.resize(0);
  done_(reply::array(std::move(answers_)));
}

void redis_transaction::keep(size_t command, reply x) {
  commands_[command].clear();
  answers_[command] = core::within_limit(std::move(x), bytes_,
                                         host_.max_transaction_reply_bytes());
  charge_.resize(bytes_);
}

void redis_transaction::run_if_same(watched_keys watched) {
  if (watched.database != client_->database) {
    done_(aborted("the database may not change"));
    return;
  }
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
  read_versions(
    {host_, *client_, {}, done_}, others,
    [self = shared_from_this(), key, watched_version,
     expected = std::move(watched.versions)](const key_versions& found) {
      if (found != expected)
        self->done_(reply::null_array());
      else if (key)
        self->run_on_key(*key, watched_version);
      else
        self->go_on();
    });
}

bool redis_transaction::is_of(size_t command, std::string_view key) const {
  const auto& xs = commands_[command];
  auto keys = keys_of(xs);
  auto name = core::lower(xs.front());
  if (keys.size() != 1 || keys.front() != key
      || (name.rfind("eval", 0) == 0 && xs[2] != "1"))
    return false;
  return core::find_value_command(name) != nullptr
         || step_name(name) != nullptr;
}

reply redis_transaction::find_changed(const watched_keys& watched) const {
  reply result;
  for (const auto& xs : commands_) {
    auto name = core::lower(xs.front());
    if (name == "select" || name == "covey.consistency")
      return aborted("there is no " + name);
    if (!changes(xs))
      continue;
    for (auto key : keys_of(xs)) {
      if (watched.versions.count(std::string{key}) == 0)
        continue;
      if (result.what == reply::kind::bulk && result.text != key)
        return aborted("one of the watched keys may be changed, not several");
      result = reply::bulk(std::string{key});
    }
  }
  if (result.what != reply::kind::bulk)
    return result;
  for (size_t i = 0; i < commands_.size(); ++i) {
    auto keys = keys_of(commands_[i]);
    if (std::count(keys.begin(), keys.end(), result.text) > 0
        && !is_of(i, result.text))
      return aborted("a key that is changed is for commands on that key alone, "
                     "not for "
                     + commands_[i].front().substr(0, 128));
  }
  return result;
}

void redis_transaction::run_on_key(const std::string& key,
                                   std::optional<uint64_t> watched_version) {
  // The first step keeps the list from being empty.
  std::vector<std::vector<std::string>> steps{{"exists", key}};
  std::vector<size_t> included;
  size_t bytes = 0;
  for (auto i : std::exchange(left_, {})) {
    auto step = is_of(i, key) ? to_step(host_, commands_[i]) : std::nullopt;
    (step ? included : left_).push_back(i);
    if (!step)
      continue;
    bytes += (*step)[1].size();
    if (bytes > max_expanded_bytes) {
      done_(reply::error("EXECABORT Transaction discarded: its scripts are too "
                         "large together; split it"));
      return;
    }
    steps.push_back(std::move(*step));
  }
  update_atomically(
    host_, operation({host_, *client_, {}, {}}, client_verb::put, key),
    std::move(steps), watched_version,
    [self = shared_from_this(), included = std::move(included)](reply x) {
      if (x.what != reply::kind::array) {
        self->done_(x.is_error() ? x : reply::null_array());
        return;
      }
      for (size_t i = 0; i < included.size(); ++i) {
        auto& item = x.items[i + 1];
        if (self->commands_[included[i]].front() == "mget")
          item = reply::array({item.is_error() ? reply{} : item});
        self->keep(included[i], std::move(item));
      }
      self->go_on();
    });
}

} // namespace covey::redis
