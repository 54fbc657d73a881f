#include "covey/tests/simulation/world/sim_client.hpp"

#include "covey/core/leaderless/records/context_token.hpp"
#include "covey/core/values/reply.hpp"

#include <caf/all.hpp>

#include <algorithm>

namespace covey::simulation {

namespace {} // namespace

sim_client::sim_client(caf::actor_system& sys, sim_net& net,
                       sim_cluster& cluster, history& log, uint32_t number,
                       workload load)
  : net_(net), cluster_(cluster), log_(log), number_(number),
    load_(std::move(load)) {
  actor_ = sys.spawn([this](caf::event_based_actor* self) -> caf::behavior {
    self_ = self;
    return {
      [this](go_atom) {
        next();
      },
      [this](const std::string& keyspace, const std::string& key, host node) {
        get({keyspace, key}, node, {read_level_, 0},
            {core::consistency_level::all, 0});
      },
      [this](caf::put_atom, const std::string& keyspace,
             const std::string& key) {
        put({keyspace, key});
      },
      [this](caf::delete_atom, const std::string& keyspace,
             const std::string& key) {
        put({keyspace, key}, true);
      }};
  });
}

sim_client::~sim_client() {
  net_.kill({caf::actor_cast<caf::strong_actor_ptr>(actor_)});
}

std::vector<key_name> sim_client::keys() {
  return {{siblings_keyspace, "{a}0"}, {siblings_keyspace, "{a}1"},
          {siblings_keyspace, "{b}0"}, {siblings_keyspace, "{b}1"},
          {lww_keyspace, "a0"},        {lww_keyspace, "b0"}};
}

void sim_client::start() {
  idle_ = false;
  caf::anon_send(actor_, go_atom::value);
}

void sim_client::note(const std::string& what) {
  net_.note("client " + std::to_string(number_) + " " + what);
}

void sim_client::pause() {
  if (stopping_) {
    idle_ = true;
    return;
  }
  auto most = static_cast<uint64_t>(load_.think.count()) + 1;
  self_->delayed_send(self_, std::chrono::milliseconds(net_.random()() % most),
                      go_atom::value);
}

bool sim_client::any_node() const {
  for (host n = 0; n < cluster_.size(); ++n)
    if (cluster_.serves(n))
      return true;
  return false;
}

host sim_client::pick_node() {
  if (writes_through_ && cluster_.serves(*writes_through_))
    return *writes_through_;
  auto n = static_cast<host>(net_.random()() % cluster_.size());
  while (!cluster_.serves(n))
    n = (n + 1) % cluster_.size();
  return n;
}

core::consistency sim_client::pick_level() {
  const auto& all = cluster_.shape().accesses;
  if (!net_.chance(load_.other_levels_percent))
    return all.front().level;
  return all[net_.random()() % all.size()].level;
}

size_t sim_client::access_of(const core::consistency& level, host node) const {
  return cluster_.shape().access_of(level, cluster_.member(node).data_centre);
}

uint64_t sim_client::deadline_at(host node) const {
  return cluster_.date_us(node)
         + std::chrono::microseconds(client_patience).count();
}

uint64_t sim_client::stamp_of(const key_name& key,
                              const std::string& token) const {
  auto t = core::decode_token(
    token, {cluster_.token_key(), core::keyspace_id(key.keyspace), key.key});
  return t ? t->stamp : 0;
}

void sim_client::next() {
  if (stopping_) {
    idle_ = true;
    return;
  }
  if (!any_node()) {
    // Nobody to ask: no reason to try again at once.
    self_->delayed_send(self_, std::chrono::milliseconds(20), go_atom::value);
    return;
  }
  auto all = keys();
  auto is_unused = [this](const key_name& x) {
    return !load_.keyspace.empty() && x.keyspace != load_.keyspace;
  };
  all.erase(std::remove_if(all.begin(), all.end(), is_unused), all.end());
  const auto& key = all[net_.random()() % all.size()];
  auto dice = net_.random()() % 100;
  if (dice < 47) {
    put(key);
  } else if (dice < 95) {
    auto node = pick_node();
    auto level = pick_level();
    auto together = net_.chance(20) ? 3 : 1;
    for (int i = 0; i < together; ++i)
      get(key, node, level, level);
  } else {
    scan_state s;
    s.node = pick_node();
    s.keyspace = key.keyspace;
    s.slot = core::slot_of(key.key, true);
    s.level = pick_level();
    s.access = access_of(s.level, s.node);
    s.invoked_us = net_.now_us();
    scan(std::move(s));
  }
}

void sim_client::put(const key_name& key, bool removes) {
  put_event event;
  event.key = key.full();
  event.lww = key.lww();
  event.value = "c" + std::to_string(number_) + "-" + std::to_string(++writes_);
  event.tombstone = net_.chance(load_.delete_percent) || removes;
  event.invoked_us = net_.now_us();
  wire::PutRequest request;
  request.set_keyspace(key.keyspace);
  request.set_key(key.key);
  request.set_value(event.value);
  request.set_tombstone(event.tombstone);
  if (!event.tombstone && net_.chance(load_.ttl_percent)) {
    auto ttl_ms = 200 + net_.random()() % 3000;
    event.ttl_us = ttl_ms * 1000;
    request.set_ttl_ms(ttl_ms);
  }
  auto level = pick_level();
  request.set_level(static_cast<uint32_t>(level.level));
  request.set_level_count(level.count);
  event.strict = net_.chance(load_.strict_percent);
  if (event.strict)
    request.set_quorum(static_cast<uint32_t>(core::quorum_kind::strict));
  request.set_request_high(number_ + 1);
  request.set_request_low(writes_);
  if (load_.update_percent > 0 && event.lww && !event.tombstone
      && event.ttl_us == 0 && net_.chance(load_.update_percent)) {
    request.set_keyspace("");
    request.set_updated_keyspace(key.keyspace);
    request.set_value(core::encode({"getset", key.key, event.value}));
  } else if (net_.chance(70) || removes) {
    auto& mine = known_[event.key];
    event.replaces = mine.values;
    request.set_context(mine.context);
  }
  send_put(log_.add(std::move(event)), std::move(request), 1);
}

void sim_client::send_put(size_t event, wire::PutRequest request,
                          uint32_t attempt) {
  auto node = pick_node();
  auto& put = log_.put(event);
  put.deadline_us
    = net_.now_us() + std::chrono::microseconds(client_patience).count();
  put.access = access_of({static_cast<core::consistency_level>(request.level()),
                          request.level_count()},
                         node);
  request.set_deadline_us(deadline_at(node));
  request.set_asked_us(cluster_.date_us(node)
                       - (net_.now_us() - put.invoked_us));
  request.set_repeated(attempt > 1);
  note((put.tombstone ? "deletes as " : "puts ") + put.value + " to " + put.key
       + " through " + std::to_string(node));
  self_
    ->request(cluster_.gateway(first_client + number_, node), client_patience,
              request)
    .then(
      [=](const wire::PutReply& reply) {
        put_done(event, request, reply, attempt);
        // What a removed member that has not heard of it keeps for others goes
        // with it.
        auto& done = log_.put(event);
        if (!done.by_homes && cluster_.was_removed(node))
          done.result = outcome::unknown;
      },
      [=](const caf::error&) {
        wire::PutReply lost;
        lost.set_code(static_cast<uint32_t>(errc::connection_lost));
        lost.set_maybe_written(true);
        put_done(event, request, lost, attempt);
      });
}

void sim_client::note_found(const put_event& put, const std::string& reply) {
  auto before = core::decode_reply(reply);
  // Nobody may know any more what was there.
  if (!before || before->is_error())
    return;
  get_event event;
  event.key = put.key;
  event.lww = true;
  event.invoked_us = put.invoked_us;
  event.answered_us = net_.now_us();
  // It does not tell its stamp.
  event.scanned = true;
  if (before->what == core::reply::kind::bulk)
    event.values.push_back(before->text);
  log_.add(std::move(event));
}

void sim_client::put_done(size_t event, const wire::PutRequest& request,
                          const wire::PutReply& reply, uint32_t attempt) {
  auto& put = log_.put(event);
  auto code = static_cast<errc>(reply.code());
  note("put of " + put.value + ": " + to_string(code));
  if (code == errc::none) {
    put.result = outcome::acknowledged;
    put.answered_us = net_.now_us();
    put.by_homes = reply.homes();
    put.stamp
      = stamp_of({put.lww ? lww_keyspace : siblings_keyspace, request.key()},
                 reply.context());
    auto& mine = known_[put.key];
    mine.context = reply.context();
    mine.values = put.replaces;
    if (!put.tombstone)
      mine.values.insert(event);
    if (attempt == 1 && !request.updated_keyspace().empty())
      note_found(put, reply.reply());
    if (load_.answered)
      load_.answered();
    pause();
    return;
  }
  // Only the first attempt can say that nothing was written at all.
  auto may_have = reply.maybe_written() || attempt > 1;
  if (may_have && repeats() && attempt < max_attempts && any_node()
      && !stopping_) {
    send_put(event, request, attempt + 1);
    return;
  }
  if (!may_have)
    put.result = outcome::refused;
  pause();
}

void sim_client::get(const key_name& key, host node, core::consistency level,
                     core::consistency counts_as) {
  wire::GetRequest request;
  request.set_keyspace(key.keyspace);
  request.set_key(key.key);
  request.set_level(static_cast<uint32_t>(level.level));
  request.set_level_count(level.count);
  request.set_deadline_us(deadline_at(node));
  get_event event;
  event.key = key.full();
  event.lww = key.lww();
  event.access = access_of(counts_as, node);
  event.invoked_us = net_.now_us();
  last_read_ok_ = false;
  ++reading_;
  self_
    ->request(cluster_.gateway(first_client + number_, node), client_patience,
              std::move(request))
    .then(
      [this, key, node, event](const wire::GetReply& reply) {
        if (reply.code() == 0)
          got(key, node, event, reply);
        else
          note("get of " + event.key + ": "
               + to_string(static_cast<errc>(reply.code())) + ", "
               + reply.text());
        get_done();
      },
      [this](const caf::error&) {
        note("get is not answered");
        get_done();
      });
}

void sim_client::get_done() {
  if (--reading_ == 0)
    pause();
}

void sim_client::log_read(const key_name& key, host node, get_event event) {
  auto proves = cluster_.shape().overlaps[event.access][event.access];
  if (proves || !cluster_.was_left_behind(node, key.keyspace, key.key))
    log_.add(std::move(event));
}

void sim_client::got(const key_name& key, host node, get_event event,
                     const wire::GetReply& reply) {
  last_read_ok_ = true;
  event.answered_us = net_.now_us();
  event.values.assign(reply.values().begin(), reply.values().end());
  event.stamp = stamp_of(key, reply.context());
  auto& mine = known_[event.key];
  mine.context = reply.context();
  mine.values.clear();
  std::string text;
  for (const auto& value : event.values) {
    text += " " + value;
    if (auto i = log_.find(value); i < log_.puts().size())
      mine.values.insert(i);
  }
  note("gets " + event.key + " at "
       + core::to_string(cluster_.shape().accesses[event.access].level) + ":"
       + text);
  auto found = !event.values.empty();
  log_read(key, node, std::move(event));
  if (found && load_.answered)
    load_.answered();
}

void sim_client::write(const key_name& key) {
  idle_ = false;
  caf::anon_send(actor_, caf::put_atom::value, key.keyspace, key.key);
}

void sim_client::remove(const key_name& key) {
  idle_ = false;
  caf::anon_send(actor_, caf::delete_atom::value, key.keyspace, key.key);
}

void sim_client::read(const key_name& key, host node,
                      core::consistency_level level) {
  idle_ = false;
  read_level_ = level;
  caf::anon_send(actor_, key.keyspace, key.key, node);
}

} // namespace covey::simulation
