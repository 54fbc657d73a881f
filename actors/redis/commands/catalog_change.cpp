#include "covey/actors/redis/commands/catalog_change.hpp"

#include "covey/actors/ports/availability.hpp"
#include "covey/actors/ports/call_slots.hpp"
#include "covey/actors/redis/base/redis_errors.hpp"
#include "covey/actors/redis/lua/lua_interpreter.hpp"
#include "covey/actors/redis/services/script_exchange.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/linearizable/catalog_commands.hpp"

#include <algorithm>
#include <set>

namespace covey::redis {

namespace {

using core::function_catalog;
using core::reply;

/// Each failed attempt means that another client's change has succeeded.
constexpr uint32_t max_catalog_attempts = 100;
constexpr const char* keeps_changing
  = "TRYAGAIN other clients keep changing the functions";

} // namespace

void read_catalog(redis_host& host, function_cache& cache, uint32_t keyspace,
                  const reply_to& done,
                  std::function<void(const function_cache::copy&)> use) {
  auto finish = [&cache, keyspace, done, use = std::move(use)] {
    const auto& copy = cache.copy_of(keyspace);
    if (copy.error.is_error())
      done(copy.error);
    else
      use(copy);
  };
  // One read serves many commands, and each may copy all libraries. The port
  // enforces its memory budget between time slices.
  cache.read(keyspace, [&host, finish = std::move(finish)] {
    host.slicer().run(finish);
  });
}

reply catalog_edit::apply(function_catalog& catalog, bool is_selected) const {
  std::vector<core::function_library> present;
  for (const auto& x : added)
    if (is_selected || catalog.libraries.count(x.name) != 0)
      present.push_back(x);
  if (deletes_all)
    catalog.libraries.clear();
  if (deleted)
    catalog.libraries.erase(*deleted);
  using conflict = function_catalog::conflict;
  return catalog.add(present, !is_selected && on_conflict == conflict::refuse
                                ? conflict::accept_equal
                                : on_conflict);
}

reply catalog_edit::check_elsewhere(const function_catalog& old,
                                    const function_catalog& next) const {
  for (const auto& [name, library] : old.libraries)
    if (is_restore && next.libraries.count(name) == 0)
      return reply::error(
        "ERR the payload lacks the library '" + name
        + "', and FUNCTION DUMP covers only one database: restore with "
          "REPLACE, or first send FUNCTION DELETE or FUNCTION FLUSH");
  // Otherwise one name would run different code in the two databases.
  std::set<std::string> others;
  for (const auto& [name, library] : next.libraries)
    for (const auto& x : library.functions)
      others.insert(core::lower(x.name));
  for (const auto& library : added)
    for (const auto& x : library.functions)
      if (next.libraries.count(library.name) == 0
          && others.count(core::lower(x.name)) != 0)
        return reply::error("ERR Function " + x.name + " already exists");
  return {};
}

catalog_change::catalog_change(redis_call& call, function_cache& cache,
                               catalog_edit edit, reply result)
  : host_(call.host), cache_(cache), edit_(std::move(edit)),
    result_(std::move(result)), done_(std::move(call.done)),
    targets_{
      {call.client.database, scope_of(host_, call.client).keyspace, true}},
    accepts_absent_(call.client.is_on_cluster_port),
    is_in_transaction_(call.connection == nullptr) {
  using right = core::keyspace_right;
  const auto& rights = *call.client.rights;
  auto needed
    = edit_.deletes_all && edit_.added.empty() ? right::admin : right::write;
  for (size_t i = 0; i < rights.databases().size(); ++i) {
    auto id = core::keyspace_id(rights.databases()[i]);
    auto is_known
      = std::any_of(targets_.begin(), targets_.end(), [id](const target& x) {
          return x.keyspace == id;
        });
    if (!is_known && has_leaders(host_, id)
        && (rights.has(right::read, i) || rights.has(right::write, i)))
      targets_.push_back({i, id, rights.has(needed, i)});
  }
}

void catalog_change::start() {
  if (compiled_ == edit_.added.size())
    return survey();
  host_.slicer().run([this, self = shared_from_this()] {
    auto& library = edit_.added[compiled_++];
    library.id = host_.random();
    auto error = read_library_header(library);
    if (!error.is_error())
      error = list_functions(library.script(), library.functions);
    if (error.is_error())
      done_(std::move(error));
    else
      start();
  });
}

reply catalog_change::judge(target& x, const function_catalog& old) {
  auto is_selected = &x == &targets_.front();
  auto next = old;
  auto error = edit_.apply(next, is_selected);
  if (!error.is_error() && !is_selected)
    error = edit_.check_elsewhere(old, next);
  auto where = "database " + std::to_string(x.database);
  if (error.is_error() && !is_selected)
    error.text += " (in " + where + ")";
  x.is_affected = !next.has_same_libraries(old);
  if (!error.is_error() && x.is_affected && !x.may_change)
    return reply::error(
      "NOPERM " + where
      + " would keep a library that this command replaces or deletes, and the "
        "user may not change its functions: name only libraries that it lacks, "
        "or ask its administrator");
  if (const auto* ks = host_.view().find_keyspace(x.keyspace);
      !error.is_error() && x.is_affected && ks != nullptr && ks->read_only)
    return error_of({errc::read_only, false,
                     "keyspace " + ks->name + " is read-only, so " + where
                       + " would keep its functions; nothing was changed"});
  return error;
}

void catalog_change::survey() {
  auto all = std::make_shared<findings>();
  all->left = targets_.size();
  for (size_t i = 0; i < targets_.size(); ++i) {
    reply_to add = [this, self = shared_from_this(), all, i](reply verdict) {
      if (verdict.is_error() && i < all->error_at) {
        all->error = std::move(verdict);
        all->error_at = i;
      }
      if (--all->left == 0)
        conclude(*all);
    };
    read_catalog(host_, cache_, targets_[i].keyspace, add,
                 [this, add, all, i](const function_cache::copy& x) {
                   all->compare(edit_, x.index->catalog());
                   ++all->catalogs;
                   add(judge(targets_[i], x.index->catalog()));
                 });
  }
}

void catalog_change::findings::compare(const catalog_edit& edit,
                                       const function_catalog& catalog) {
  std::set<std::string> added;
  for (const auto& library : edit.added)
    for (const auto& x : library.functions)
      added.insert(core::lower(x.name));
  auto note = [this](std::string name, const core::function_library& library) {
    auto hash = core::hash64(library.source);
    if (sources.try_emplace(std::move(name), hash).first->second != hash)
      disagree = true;
  };
  for (const auto& x : edit.added)
    if (auto found = catalog.libraries.find(x.name);
        found != catalog.libraries.end())
      note("library " + x.name, found->second);
  for (const auto& [name, library] : catalog.libraries)
    for (const auto& x : library.functions)
      if (added.count(core::lower(x.name)) != 0)
        note("function " + core::lower(x.name), library);
}

void catalog_change::conclude(const findings& x) {
  if (is_checking_ && x.catalogs == targets_.size() && !x.disagree)
    return finish(result_);
  if (x.error.is_error())
    return finish(x.error);
  if (edit_.deleted && !accepts_absent_
      && std::none_of(targets_.begin(), targets_.end(),
                      std::mem_fn(&target::is_affected)))
    return finish(reply::error("ERR Library not found"));
  if (is_checking_ && ++attempts_ >= max_catalog_attempts)
    return finish(reply::error(keeps_changing));
  // Two changes that both wrote again at once would only swap their databases.
  if (is_checking_ && host_.random() % 2 == 0)
    return cache_.after_tick([self = shared_from_this()] {
      self->survey();
    });
  next_ = 0;
  write_next();
}

void catalog_change::write_next() {
  while (next_ < targets_.size() && !targets_[next_].is_affected)
    ++next_;
  if (next_ == targets_.size())
    return check();
  auto self = shared_from_this();
  read_catalog(
    host_, cache_, targets_[next_].keyspace,
    [self](const reply& error) {
      self->finish(error);
    },
    [self](const function_cache::copy& old) {
      self->write(old);
    });
}

void catalog_change::check() {
  if (!may_have_written_ || targets_.size() == 1 || edit_.added.empty())
    return finish(result_);
  is_checking_ = true;
  edit_.deletes_all = edit_.is_restore = false;
  if (edit_.on_conflict == function_catalog::conflict::refuse)
    edit_.on_conflict = function_catalog::conflict::accept_equal;
  survey();
}

void catalog_change::write(const function_cache::copy& old) {
  auto next = old.index->catalog();
  if (auto error = edit_.apply(next, next_ == 0); error.is_error())
    return finish(error);
  if (next.has_same_libraries(old.index->catalog())) {
    ++next_;
    return write_next();
  }
  if (!reserve_copy(next))
    return;
  next.version = host_.random() | 1;
  cache_.call_store(targets_[next_].keyspace,
                    {std::string{core::function_store::write_command},
                     old.version, encode(next)},
                    [self = shared_from_this()](const reply& outcome) {
                      self->finish_write(outcome);
                    });
}

bool catalog_change::reserve_copy(const function_catalog& next) {
  size_t bytes = 0;
  for (const auto& [name, library] : next.libraries)
    bytes += library.source.size();
  auto& window = host_.calls().sources;
  if (copies_ || !window.must_wait(host_.memory(), bytes)) {
    copies_ = window.reserve(host_.memory(), bytes);
    return true;
  }
  window.wait([this, self = shared_from_this(), &window,
               bytes](const request_failure* failure) {
    if (failure != nullptr)
      return finish(error_of(*failure));
    copies_ = window.reserve(host_.memory(), bytes);
    write_next();
  });
  return false;
}

void catalog_change::finish_write(const reply& outcome) {
  if (outcome.is_error()) {
    may_have_written_ = may_have_written_ || may_have_applied(outcome);
    return finish(outcome);
  }
  if (outcome.number == 0 && ++attempts_ >= max_catalog_attempts)
    return finish(reply::error(keeps_changing));
  if (outcome.number != 0) {
    may_have_written_ = true;
    ++next_;
  }
  write_next();
}

void catalog_change::finish(const reply& x) {
  copies_ = nullptr;
  if (!may_have_written_)
    return done_(x);
  auto result = x.is_error() && !may_have_applied(x) ? partly_applied(x) : x;
  announce_functions(host_, cache_, [this, self = shared_from_this(), result] {
    if (!is_in_transaction_)
      return done_(result);
    cache_.read(targets_.front().keyspace, [this, self, result] {
      auto shared = host_.keyspace_id_of(0);
      if (!has_leaders(host_, shared))
        return done_(result);
      cache_.read(shared, [self, result] {
        self->done_(result);
      });
    });
  });
}

} // namespace covey::redis
