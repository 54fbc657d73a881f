// MSETNX.

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/commands/handler.hpp"
#include "covey/actors/redis/session/command_runner.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/core/redis/replace_command.hpp"

#include <algorithm>
#include <memory>

namespace covey::redis {

namespace {

using core::reply;

/// Claims one key after the other, each only if it is not there, and gives them
/// back if one is: so of those who want the same keys one gets them all at
/// most. In the order of the keys, so that they do not take them from each
/// other. A claim has the value already, and an expiry that nobody else has:
/// nothing that others have written is taken for it.
class several_if_absent
  : public std::enable_shared_from_this<several_if_absent> {
public:
  several_if_absent(redis_call& call, command_runner& runner)
    : client_(call.client), host_(call.host), runner_(runner),
      done_(std::move(call.done)) {
    auto& xs = call.arguments;
    for (size_t i = 1; i + 1 < xs.size(); i += 2)
      pairs_.emplace_back(std::move(xs[i]),
                          core::pack_string(std::move(xs[i + 1])));
    // Of a key that is there twice the last value counts.
    std::reverse(pairs_.begin(), pairs_.end());
    std::stable_sort(pairs_.begin(), pairs_.end(),
                     [](const pair& x, const pair& y) {
                       return x.first < y.first;
                     });
    auto same = [](const pair& x, const pair& y) {
      return x.first == y.first;
    };
    pairs_.erase(std::unique(pairs_.begin(), pairs_.end(), same), pairs_.end());
    mark_ms_ = far_ms + host_.random() % far_ms;
  }

  /// Nothing is set where a key is there all the while.
  void begin() {
    auto keys = call({"exists"});
    for (const auto& x : pairs_)
      keys.arguments.push_back(x.first);
    keys.done = [self = shared_from_this()](const reply& there) {
      if (there.is_error() || there.number > 0)
        self->done_(there.is_error() ? there : reply::integer(0));
      else
        self->set_next();
    };
    runner_.run_rewritten(std::move(keys));
  }

private:
  using pair = std::pair<std::string, std::string>;

  redis_call call(std::vector<std::string> arguments) {
    return {host_, client_, std::move(arguments), {}};
  }

  /// Nothing: the key is to be gone.
  static core::value_state state(const std::string* value,
                                 uint64_t expires_ms) {
    core::value_state result;
    if (value != nullptr)
      result.set(*value, expires_ms);
    return result;
  }
  void replace(const pair& x, const core::value_state& before,
               const core::value_state& after, reply_to done) {
    runner_.update({host_, client_, core::replace_same(x.first, before, after),
                    std::move(done)},
                   x.first);
  }

  void set_next() {
    if (set_ == pairs_.size()) {
      end(reply::integer(1), true);
      return;
    }
    const auto& x = pairs_[set_];
    replace(x, {}, state(&x.second, mark_ms_),
            [self = shared_from_this()](const reply& answer) {
              if (!answer.is_error() && answer.number == 1) {
                ++self->set_;
                self->set_next();
                return;
              }
              // It may have been set all the same.
              self->set_ += answer.is_error() ? 1 : 0;
              self->end(answer.is_error() ? answer : reply::integer(0), false);
            });
  }

  /// What was claimed stays, or is given back.
  void end(const reply& answer, bool stays) {
    if (set_ == 0) {
      done_(answer);
      return;
    }
    const auto& x = pairs_[--set_];
    replace(x, state(&x.second, mark_ms_),
            stays ? state(&x.second, 0) : core::value_state{},
            [self = shared_from_this(), answer, stays](const reply& ended) {
              // One that fails to stay is there all the same, and for long.
              self->end(ended.is_error() && !stays ? partly_applied(ended)
                                                   : answer,
                        stays);
            });
  }

  /// Some thousand years.
  static constexpr uint64_t far_ms = 100'000'000'000'000;

  redis_client client_;
  redis_host& host_;
  command_runner& runner_;
  reply_to done_;
  std::vector<pair> pairs_;
  uint64_t mark_ms_ = 0;
  /// So many of them.
  size_t set_ = 0;
};

void msetnx(redis_call& call, command_runner& runner) {
  if (call.arguments.size() % 2 == 0) {
    call.done(core::wrong_arity("msetnx"));
  } else if (call.arguments.size() == 3) {
    call.arguments.front() = call.spec->single_key_form;
    runner.run_rewritten(std::move(call));
  } else {
    std::make_shared<several_if_absent>(call, runner)->begin();
  }
}

} // namespace

void add_msetnx_command(command_rows& out) {
  out.push_back(row{"msetnx",
                    -3,
                    flag::write | flag::needs_absent_keys,
                    handle<msetnx>,
                    {1, -1, 2},
                    "setnx"}
                  .notifies("$set")
                  .with(core::on_rows::msetnx));
}

} // namespace covey::redis
