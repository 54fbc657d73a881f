// COPY, MOVE and RENAME.

#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/commands/handler.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/keyspace_events.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"

#include <memory>

namespace covey::redis {

namespace {

using core::reply;

/// COPY, RENAME and MOVE: others may write to the first key meanwhile, and lose
/// nothing by that. Whoever is stopped in between leaves both. Of two that
/// rename one key at the same time neither may take back what the other has
/// written: both succeed.
class key_move : public std::enable_shared_from_this<key_move> {
public:
  /// Answers `done_well` if all went well; `arguments`: the command, and both
  /// keys.
  key_move(redis_call call, size_t to_database, bool removes, bool only_absent,
           reply done_well)
    : client_(call.client),
      there_(call.client), call_{call.host, client_, std::move(call.arguments),
                                 std::move(call.done)},
      removes_(removes), only_absent_(only_absent),
      done_well_(std::move(done_well)) {
    there_.database = to_database;
  }

  void begin() {
    if (only_absent_ && destination().is_mergeable()) {
      fail(reply::error(
        "ERR the destination has the policy 'mergeable', where replicas cannot "
        "agree that a key is missing: use COPY with REPLACE, or a keyspace "
        "with the policy 'linearizable' from 'covey keyspace add NAME --serves "
        "redis:N'"));
      return;
    }
    call_.keyspace().read(from(),
                          [self = shared_from_this()](client_answer& a) {
                            self->found(a);
                          });
  }

private:
  const std::string& from() const {
    return call_.arguments[1];
  }
  const std::string& to() const {
    return call_.arguments[2];
  }

  keyspace_client destination() const {
    return {call_.host, scope_of(call_.host, there_)};
  }

  void found(client_answer& a) {
    if (a.code != errc::none) {
      fail(error_of(a.failure()));
    } else if (a.values.empty() && copied_
               && client_.database != there_.database) {
      take_back();
    } else if (a.values.empty()) {
      // Somebody has deleted it since it was copied, or renamed it.
      call_.done(copied_ ? done_well_
                 : removes_ && client_.database == there_.database
                   ? reply::error("ERR no such key")
                   : reply::integer(0));
    } else if (from() == to() && client_.database == there_.database) {
      call_.done(only_absent_ ? reply::integer(0) : done_well_);
    } else {
      seen_.version = a.version;
      seen_.written = a.written;
      copy(state_of(a));
    }
  }

  /// Another client has taken the source of a MOVE, and has come first.
  void take_back() {
    auto self = shared_from_this();
    auto finish = [self](const reply& x) {
      if (x.what == reply::kind::status)
        self->call_.done(reply::integer(0));
      else
        self->fail(x.is_error() ? x
                                : reply::error("other clients have changed the "
                                               "key in both databases"));
    };
    destination().read(to(), [self, finish](client_answer& a) {
      if (a.code != errc::none)
        finish(error_of(a.failure()));
      else if (a.values.empty() || state_of(a).value != self->source_.value)
        finish(reply{});
      else
        self->destination().remove_unchanged(self->to(), a, finish);
    });
  }

  void fail(const reply& error) const {
    call_.done(copied_ ? partly_applied(error) : error);
  }

  void copy(core::value_state source) {
    // Another client has written the same value again, for example by renaming
    // it back. That write is ordered after this command.
    if (copied_ && source.value == source_.value
        && source.expires_at_ms == source_.expires_at_ms) {
      call_.done(done_well_);
      return;
    }
    // The destination is absent, or has the copy of an earlier attempt.
    std::optional<core::value_state> expected;
    if (only_absent_)
      expected = std::move(source_);
    source_ = std::move(source);
    destination().store(to(), source_, expected,
                        [self = shared_from_this()](const reply& x) {
                          self->copied(x);
                        });
  }

  void copied(const reply& x) {
    if (x.what != reply::kind::status) {
      if (x.is_error())
        fail(x);
      else
        call_.done(reply::integer(0));
      return;
    }
    copied_ = true;
    if (removes_)
      remove();
    else
      call_.done(done_well_);
  }

  void removed(const reply& x) {
    if (x.is_error())
      fail(x);
    else if (x.what != reply::kind::nil)
      call_.done(done_well_);
    else if (++attempts_ < most_attempts)
      begin();
    else
      fail(reply::error("other clients keep changing the source key"));
  }

  /// Deletes the source unless it was written since it was read.
  void remove() {
    call_.keyspace().remove_unchanged(
      from(), seen_, [self = shared_from_this()](const reply& x) {
        self->removed(x);
      });
  }

  static constexpr int most_attempts = 32;

  /// The client may have gone on, or away.
  redis_client client_;
  /// The same, in the database of the other key.
  redis_client there_;
  redis_call call_;
  bool removes_;
  bool only_absent_;
  reply done_well_;
  core::value_state source_;
  /// The version of the source.
  client_answer seen_;
  bool copied_ = false;
  int attempts_ = 0;
};

void move_value(redis_call& call, bool removes, bool only_absent,
                reply done_well) {
  auto here = call.client.database;
  std::make_shared<key_move>(std::move(call), here, removes, only_absent,
                             std::move(done_well))
    ->begin();
}

/// Nothing, and an answer, if there is no such database.
std::optional<size_t> database_of(redis_call& call, const std::string& text) {
  auto index = core::to_integer(text);
  auto is_there
    = index && *index >= 0
      && *index < static_cast<int64_t>(call.host.databases().size());
  if (is_there)
    return static_cast<size_t>(*index);
  call.done(reply::error(index ? "ERR DB index is out of range"
                               : core::not_an_integer));
  return std::nullopt;
}

/// MOVE key database
void move(redis_call& call) {
  auto to = database_of(call, call.arguments[2]);
  if (!to)
    return;
  if (*to == call.client.database) {
    call.done(reply::error("ERR source and destination objects are the same"));
    return;
  }
  call.arguments[2] = call.arguments[1];
  std::make_shared<key_move>(std::move(call), *to, true, true,
                             reply::integer(1))
    ->begin();
}

void rename(redis_call& call) {
  move_value(call, true, false, reply::ok());
}

void renamenx(redis_call& call) {
  move_value(call, true, true, reply::integer(1));
}

void copy(redis_call& call) {
  const auto& xs = call.arguments;
  auto replaces = false;
  auto to = call.client.database;
  for (size_t i = 3; i < xs.size(); ++i) {
    auto option = core::lower(xs[i]);
    if (option == "replace") {
      replaces = true;
    } else if (option == "db" && i + 1 < xs.size()) {
      auto database = database_of(call, xs[++i]);
      if (!database)
        return;
      to = *database;
    } else {
      call.done(reply::error(core::syntax_error));
      return;
    }
  }
  if (xs[1] == xs[2] && to == call.client.database) {
    call.done(reply::error("ERR source and destination objects are the same"));
    return;
  }
  std::make_shared<key_move>(std::move(call), to, false, !replaces,
                             reply::integer(1))
    ->begin();
}

} // namespace

void add_move_commands(command_rows& out) {
  namespace rows = core::on_rows;
  constexpr auto moves = flag::write | flag::replaces_last;
  out.insert(out.end(),
             {row{"rename", 3, moves, rename, {1, 2, 1}}
                .notifies(core::rename_events)
                .with(rows::rename),
              row{"renamenx", 3, moves, renamenx, {1, 2, 1}}
                .notifies(core::rename_events)
                .with(rows::renamenx),
              row{"copy", -3, moves | flag::db_option, copy, {1, 2, 1}}
                .merges_as(core::merge_action::in_port)
                .notifies("gcopy_to")
                .with(rows::copy),
              {"move", 3, flag::write, move, core::one_key}});
}

} // namespace covey::redis
