// Commands on a whole keyspace: SCAN, KEYS, DBSIZE, FLUSHDB.

#include "covey/actors/redis/commands/keyspace_commands.hpp"

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/ports/cache_owners.hpp"
#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/commands/handler.hpp"
#include "covey/actors/redis/services/slot_map.hpp"
#include "covey/core/cache/item_log.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/linearizable/operation.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/glob.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/core/redis/scan_options.hpp"

#include <algorithm>
#include <memory>

namespace covey::redis {

namespace {

using core::reply;

constexpr uint32_t page_bytes = 256 << 10;
/// Also typical of a key and its record in a leaderless keyspace.
constexpr uint32_t bytes_per_key = core::bytes_of_listed_key;
constexpr size_t scanned_pages = 16;
/// A call costs far more than a key, so a small COUNT need not mean many calls.
constexpr size_t min_examined_keys = 1000;
/// Of one answer: more are to be asked for by SCAN.
constexpr size_t most_keys = 1'000'000;

constexpr const char* too_many_ordered_keys
  = "ERR too many keys for one reply: in an ordered keyspace, give a pattern "
    "that begins with a longer prefix, or use 'covey keys'";

/// A cluster client would count or flush some keys twice, or not at all.
constexpr const char* leader_changes
  = "CLUSTERDOWN a partition is changing its leader; try again";

/// Goes through slots, page by page.
struct walk {
  walk(const redis_call& call, std::string keys_like)
    : host(call.host), keyspace(call.keyspace()), pattern(std::move(keys_like)),
      is_wanted(call.client.is_there), kept(host.memory().charge()),
      slots(own_slots(host, call.client)) {
    page.prefix = std::string{core::fixed_prefix(pattern)};
    page.max_bytes = page_bytes;
    const auto* ks = keyspace.keyspace();
    hash_tags = ks != nullptr && ks->hash_tags;
    is_ordered = ks != nullptr && ks->layout.is_ordered;
    is_cache = ks != nullptr && ks->is_cache();
  }

  uint32_t slot_of(std::string_view key) const {
    return is_ordered ? 0 : core::slot_of(key, hash_tags);
  }

  redis_host& host;
  keyspace_client keyspace;
  client_scan page;
  bool hash_tags = false;
  /// All keys are in slot 0, so SCAN returns all that match at once.
  bool is_ordered = false;
  bool is_cache = false;
  bool has_partitions = has_leaders(host, keyspace.scope().keyspace);
  /// A slot, or a packed `core::cache_cursor`. It is 0 again at the end.
  uint64_t cursor = 0;
  /// It may stop within a slot.
  bool needs_cursor = true;
  std::string after_key;
  std::string pattern;
  /// Only values of this kind; empty: all.
  std::string kind;
  /// Stops after a slot once there are so many.
  size_t wanted = SIZE_MAX;
  size_t count = 0;
  /// Of the key with which `count` has reached `wanted`.
  uint32_t last_slot = core::slot_count;
  /// Also after so many answers: few keys may match.
  size_t pages = SIZE_MAX;
  /// And once the leaders have filled pages for so many keys, matching or not.
  size_t examined_keys = SIZE_MAX;
  std::shared_ptr<bool> is_wanted;
  bool counts_only = false;
  std::vector<reply> keys;
  /// The memory of `keys`.
  core::answer_charge kept;
  size_t key_bytes = 0;
  /// Null: all.
  std::shared_ptr<const slot_set> slots;
  /// Only keys with this slot in Redis Cluster, whatever the keyspace's rule.
  std::optional<uint32_t> cluster_slot;
  /// Gets the error, if there is one.
  std::function<void(walk&, const reply*)> done;

  void fail(const reply& error) {
    done(*this, &error);
  }

  /// Returns whether the key matches.
  bool add(std::string_view stored, core::value_kind type,
           core::bounded_glob& glob) {
    auto name = has_partitions ? core::public_name(stored) : stored;
    auto key = name.value_or(stored);
    if (!name || !glob.matches(pattern, key)
        || (slots && !slots->test(slot_of(key)))
        || (cluster_slot && cluster_slot != core::slot_of(key, true))
        || (!kind.empty() && kind != to_string(type)))
      return false;
    ++count;
    if (!counts_only) {
      keys.push_back(reply::bulk(std::string{key}));
      key_bytes += key.size();
    }
    return true;
  }
};

void go_on(const std::shared_ptr<walk>& x);

/// `next` is the cursor after the page, if there are more keys.
void end_page(const std::shared_ptr<walk>& x, const core::bounded_glob& glob,
              std::optional<uint64_t> next) {
  x->kept.resize(x->key_bytes + x->keys.size() * sizeof(reply));
  const auto* error
    = glob.exhausted() ? core::bounded_glob::too_complex
      : x->key_bytes > x->host.most_answer_bytes()
        ? (x->is_ordered
             ? too_many_ordered_keys
             : "ERR the reply is too large: use SCAN with a small COUNT")
      : x->is_ordered && x->keys.size() > most_keys ? too_many_ordered_keys
                                                    : nullptr;
  if (error != nullptr)
    return x->fail(reply::error(error));
  if (x->host.memory().must_release(x->kept.bytes()))
    return x->fail(out_of_memory());
  x->pages -= x->pages > 0 ? 1 : 0;
  x->cursor = next.value_or(0);
  x->page.max_bytes = std::min(x->page.max_bytes * 2, page_bytes);
  // Within a slot there is no number that says where to go on.
  auto enough = x->count >= x->wanted || x->pages == 0 || x->examined_keys == 0;
  if (!next || (enough && (x->after_key.empty() || !x->needs_cursor))
      || x->keys.size() > most_keys)
    x->done(*x, nullptr);
  else
    go_on(x);
}

void read_cache_page(const std::shared_ptr<walk>& x,
                     const core::placed_keyspace& ks) {
  auto on_page = [x](const core::cache_key_page& page) {
    core::bounded_glob glob;
    for (const auto& entry : page.keys)
      x->add(entry.key, entry.kind, glob);
    auto next = page.next.pack();
    end_page(x, glob, next != 0 ? std::optional{next} : std::nullopt);
  };
  auto on_error = [x](const reply& error) {
    x->fail(error);
  };
  scan_cache(x->host, ks,
             {core::cache_cursor::unpack(x->cursor), x->page.prefix.view(),
              x->wanted, on_page, on_error});
}

void go_on(const std::shared_ptr<walk>& x) {
  if (!*x->is_wanted)
    return;
  if (const auto* ks = x->keyspace.keyspace(); ks != nullptr && x->is_cache)
    return read_cache_page(x, *ks);
  for (; x->slots && !x->slots->test(x->cursor); x->after_key.clear())
    if (++x->cursor == core::slot_count)
      return end_page(x, {}, std::nullopt);
  x->page.slot = static_cast<uint16_t>(x->cursor);
  x->keyspace.scan(x->after_key, x->page, [x](const client_answer& a) {
    if (a.code != errc::none) {
      x->fail(error_of(a.failure()));
      return;
    }
    if (const auto* ks = x->keyspace.keyspace();
        ks != nullptr && x->has_partitions && !x->is_ordered
        && a.next_slot < core::range_around(*ks, x->page.slot).end)
      x->examined_keys -= std::min<size_t>(x->examined_keys,
                                           x->page.max_bytes / bytes_per_key);
    core::bounded_glob glob;
    uint64_t next_slot = a.next_slot;
    x->after_key = a.next_after_key;
    for (const auto& entry : a.entries) {
      if (auto slot = x->slot_of(entry.key); slot > x->last_slot) {
        next_slot = slot;
        x->after_key.clear();
        break;
      }
      if (!entry.values.empty()
          && x->add(entry.key, core::kind_of(entry.values.front()), glob)
          && x->count == x->wanted)
        x->last_slot = x->slot_of(entry.key);
    }
    end_page(x, glob,
             next_slot < core::slot_count ? std::optional{next_slot}
                                          : std::nullopt);
  });
}

void scan(redis_call& call) {
  core::key_scan_options options;
  if (auto error = options.parse(call.arguments); error.is_error())
    return call.done(std::move(error));
  if (!are_own_slots_settled(call.host, call.client))
    return call.done(reply::error(leader_changes));
  auto x = std::make_shared<walk>(call, std::move(options.pattern));
  if (options.cursor < 0
      || (options.cursor >= core::slot_count && !x->is_cache))
    return call.done(reply::array({reply::bulk("0"), reply::array()}));
  x->cursor = static_cast<uint64_t>(options.cursor);
  x->kind = std::move(options.type);
  x->wanted = options.count;
  x->pages = scanned_pages;
  x->examined_keys = std::max(options.count, min_examined_keys);
  // The pages double in size if the first has too few keys.
  x->page.max_bytes = static_cast<uint32_t>(
    std::min<size_t>(x->wanted, page_bytes / bytes_per_key) * bytes_per_key);
  x->done = [done = std::move(call.done)](walk& w, const reply* error) {
    done(error != nullptr ? *error
                          : reply::array({reply::bulk(std::to_string(w.cursor)),
                                          reply::array(std::move(w.keys))}));
  };
  go_on(x);
}

/// Up to this size, KEYS reads a database with one partition at one instant. A
/// larger one would hold up the partition's other requests.
constexpr int64_t max_keys_read_at_once = 100'000;

void keys(redis_call& call) {
  if (!are_own_slots_settled(call.host, call.client))
    return call.done(reply::error(leader_changes));
  auto x = std::make_shared<walk>(call, call.arguments[1]);
  x->done = [done = call.done](walk& w, const reply* error) {
    if (error != nullptr)
      done(*error);
    else if (w.keys.size() > most_keys)
      done(reply::error("ERR too many keys for one reply: use SCAN"));
    else
      done(reply::array(std::move(w.keys)));
  };
  if (x->slots || !x->keyspace.is_one_partition())
    return go_on(x);
  x->keyspace.call_partitions(
    {"dbsize"}, false, [x, done = std::move(call.done)](const reply& size) {
      if (size.is_error())
        done(size);
      else if (size.number > max_keys_read_at_once
               || !x->keyspace.is_one_partition())
        go_on(x);
      else
        x->keyspace.call_partitions({"keys", x->pattern}, false, done);
    });
}

/// Returns false, and leaves `done` alone, if the database has no partitions.
bool run_on_partitions(redis_host& host, const redis_client& client,
                       const char* command, bool writes, reply_to& done) {
  auto keyspace = keyspace_of(host, client.database, holds_requests(client));
  if (!keyspace.is_linearizable())
    return false;
  auto slots = own_slots(host, client);
  if (!are_own_slots_settled(host, client))
    done(reply::error(leader_changes));
  else if (slots && slots->none())
    done(writes ? reply::ok() : reply::integer(0));
  else
    keyspace.call_partitions({command}, writes, std::move(done), slots.get());
  return true;
}

void dbsize(redis_call& call) {
  if (run_on_partitions(call.host, call.client, "dbsize", false, call.done))
    return;
  auto x = std::make_shared<walk>(call, "*");
  if (x->is_cache && !x->slots)
    return count_cache(call.host, *x->keyspace.keyspace(),
                       std::move(call.done));
  x->counts_only = true;
  x->done = [done = std::move(call.done)](const walk& w, const reply* error) {
    done(error != nullptr ? *error
                          : reply::integer(static_cast<int64_t>(w.count)));
  };
  go_on(x);
}

/// One of the first keys after a slot that is drawn.
void randomkey(redis_call& call) {
  auto x = std::make_shared<walk>(call, "*");
  x->cursor = x->is_ordered ? 0 : call.host.random() % core::slot_count;
  if (x->is_cache)
    x->cursor
      = core::cache_cursor{call.host.random() % call.host.view().members(),
                           call.host.random()
                             % core::item_log::buckets_for(
                               uint64_t{x->keyspace.keyspace()->cache_mb}
                               << 20)}
          .pack();
  x->needs_cursor = false;
  x->wanted = 1;
  x->page.max_bytes = 8 * bytes_per_key;
  auto draw = call.host.random();
  auto wraps = std::make_shared<bool>(x->cursor != 0);
  std::weak_ptr<walk> weak = x;
  x->done = [=, done = std::move(call.done)](walk& w, const reply* error) {
    if (error != nullptr) {
      done(*error);
    } else if (!w.keys.empty()) {
      done(w.keys[draw % w.keys.size()]);
    } else if (std::exchange(*wraps, false)) {
      w.cursor = 0;
      go_on(weak.lock());
    } else {
      done(reply{});
    }
  };
  go_on(x);
}

/// FLUSHDB [ASYNC | SYNC], and nothing else: a typing error must not cost data.
bool is_flush(redis_call& call) {
  const auto& xs = call.arguments;
  auto how = xs.size() == 2 ? core::lower(xs[1]) : "";
  auto fits = xs.size() == 1 || how == "async" || how == "sync";
  if (!fits)
    call.done(reply::error(core::syntax_error));
  return fits;
}

void flush_database(redis_host& host, redis_client client, size_t database,
                    reply_to done) {
  client.database = database;
  if (const auto* ks = keyspace_of(host, database).keyspace();
      ks != nullptr && ks->is_cache())
    return flush_cache(host, *ks, 0,
                       [&host, name = ks->name, done](reply result) {
                         // An epoch takes longer, but also fences the owners
                         // that cannot be reached.
                         if (result.is_error())
                           host.empty_keyspace(name, done);
                         else
                           done(std::move(result));
                       });
  if (!run_on_partitions(host, client, "flushdb", true, done))
    host.empty_keyspace(host.keyspace_name_of(database), std::move(done));
}

void flushdb(redis_call& call) {
  if (!is_flush(call))
    return;
  flush_database(call.host, call.client, call.client.database,
                 std::move(call.done));
}

void flushall(redis_call& call) {
  if (!is_flush(call))
    return;
  struct progress {
    size_t left = 0;
    bool has_flushed = false;
    reply result = reply::ok();
  };
  auto all = std::make_shared<progress>();
  all->left = call.host.databases().size();
  for (size_t i = 0; i < call.host.databases().size(); ++i)
    flush_database(
      call.host, call.client, i, [all, done = call.done](const reply& x) {
        all->has_flushed
          = all->has_flushed || !x.is_error() || may_have_applied(x);
        if (x.is_error())
          all->result = x;
        if (--all->left > 0)
          return;
        const auto& result = all->result;
        done(result.is_error() && all->has_flushed && !may_have_applied(result)
               ? partly_applied(result)
               : result);
      });
}

} // namespace

void report_slot(redis_call& call, uint32_t slot, std::optional<size_t> limit) {
  auto x = std::make_shared<walk>(call, "*");
  x->cluster_slot = slot;
  // Without hash tags, a key with braces is stored in some other slot.
  x->slots = x->hash_tags && !x->is_ordered
               ? std::make_shared<const slot_set>(slot_set{}.set(slot))
               : nullptr;
  x->counts_only = !limit;
  x->done = [limit, done = std::move(call.done)](walk& w, const reply* error) {
    w.keys.resize(std::min(w.keys.size(), limit.value_or(0)));
    done(error != nullptr ? *error
         : limit          ? reply::array(std::move(w.keys))
                          : reply::integer(static_cast<int64_t>(w.count)));
  };
  x->wanted = std::max<size_t>(limit.value_or(SIZE_MAX), 1);
  x->needs_cursor = false;
  go_on(x);
}

void add_keyspace_commands(command_rows& out) {
  out.insert(
    out.end(),
    {row{"scan", -2, flag::exclusive | flag::scan, scan}.with(
       core::on_rows::scan),
     row{"keys", 2, flag::exclusive | flag::scan | flag::returns_reads, keys}
       .with(core::on_rows::keys),
     row{"dbsize", 1, flag::exclusive | flag::scan, dbsize}.with(
       core::on_rows::dbsize),
     {"randomkey", 1, flag::exclusive | flag::scan, randomkey},
     row{"flushdb", -1, flag::write | flag::exclusive, flushdb}.with(
       core::on_rows::flushdb),
     {"flushall", -1, flag::write | flag::exclusive, flushall}});
}

} // namespace covey::redis
