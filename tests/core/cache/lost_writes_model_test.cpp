// One owner of a cache against memcached servers, for clients that lose writes
// while servers fail.

#define CAF_SUITE core.lost_writes_model

#include "covey/core/base/hash.hpp"
#include "covey/core/cache/cached_item.hpp"
#include "covey/core/cache/port_watch.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <random>

namespace lost_writes_model_test {

using namespace covey::core;

namespace {

constexpr uint64_t second_us = 1'000'000;
constexpr uint64_t step_us = 250'000;

enum class state : uint8_t { up, crashed, closed, stalled };

/// Switches one rule off.
using planted_bug = void (*)(port_status&);

/// The owner of all keys, which never fails, and the ports that it serves.
struct owner {
  struct port {
    state is = state::up;
    uint64_t since_us = 0;
    uint32_t run = 1;
  };

  explicit owner(size_t size, planted_bug planted = nullptr) : bug(planted) {
    while (ports.size() < size)
      add("n" + std::to_string(ports.size()));
    step();
  }

  void add(std::string name) {
    current.members.emplace_back().name = std::move(name);
    ports.emplace_back();
  }

  void change(member_index m, state next) {
    auto& x = ports[m];
    x.run += x.is == state::crashed || x.is == state::closed ? 1 : 0;
    x.is = next;
    x.since_us = now_us;
  }

  port_watch::share_counter shares() const {
    return [this](item_source source) {
      port_share result;
      log.sources().add_share(source, result);
      return result;
    };
  }

  void step() {
    now_us += step_us;
    auto is_linked = [this](member_index m) {
      return ports[m].is == state::stalled
               ? now_us < ports[m].since_us + 3 * second_us
               : ports[m].is != state::crashed;
    };
    watch.advance(current, now_us, is_linked, shares());
    for (member_index m = 0; m < ports.size(); ++m)
      if (auto is = ports[m].is; is == state::up || is == state::closed) {
        port_report sent{source_of(m), ports[m].run, is == state::closed};
        watch.hear(port_report::unpack(sent.pack()), now_us, shares());
      }
    for (auto source : watch.take_changed()) {
      auto status = watch.status_of(source);
      if (bug != nullptr)
        bug(status);
      log.update_port(source, status);
    }
  }

  void wait(uint64_t seconds) {
    for (auto i = seconds * second_us / step_us; i > 0; --i)
      step();
  }

  void interrupt(member_index m, state how) {
    change(m, how);
    wait(10);
    change(m, state::up);
    wait(5);
  }

  /// An empty value stands for a miss, and for a delete.
  std::string read(member_index via, const std::string& key) {
    auto found = access(via, key, false).find();
    return found ? std::string{found->value} : "";
  }

  void write(member_index via, const std::string& key,
             const std::string& value) {
    auto x = access(via, key, true);
    if (x.find() && value.empty())
      x.remove();
    else if (!value.empty())
      x.store(value, 0, 0);
  }

  cached_item access(member_index via, const std::string& key, bool writes) {
    return {
      log, {key, hash64(key)}, {}, {1, 1}, {false, source_of(via), writes}};
  }

  /// Stores 90 items, through the first `count` ports in turn.
  void fill(member_index count) {
    for (int i = 0; i < 90; ++i)
      write(static_cast<member_index>(i % count), std::to_string(i), "x");
  }

  int hits(member_index via) {
    int result = 0;
    for (int i = 0; i < 90; ++i)
      result += read(via, std::to_string(i)).empty() ? 0 : 1;
    return result;
  }

  planted_bug bug;
  epoch current;
  std::vector<port> ports;
  port_watch watch;
  item_log log{1 << 16, 1};
  uint64_t now_us = 0;
};

/// Processes that list all servers, and send each command to the owner and to
/// a memcached server. As in pymemcache, a process skips a server's commands
/// for a second after a failure, and may then avoid it for a minute.
class listing_clients {
public:
  explicit listing_clients(uint64_t seed, planted_bug bug = nullptr)
    : random_(seed), covey_(3 + seed % 2, bug), servers_(covey_.ports.size()) {
    for (auto& process : processes_)
      process.resize(servers_.size());
    for (int i = 0; i < 4000; ++i)
      step();
  }

  uint64_t hits = 0;
  uint64_t wrong_hits = 0;

private:
  void step() {
    auto m = static_cast<member_index>(random_() % servers_.size());
    auto is = covey_.ports[m].is;
    if (is != state::up && random_() % 8 == 0) {
      servers_[m].restarted_us
        = is == state::stalled ? servers_[m].restarted_us : covey_.now_us;
      covey_.change(m, state::up);
    } else if ((is == state::up || is == state::stalled)
               && random_() % fault_steps_ == 0) {
      auto next = static_cast<state>(1 + random_() % 3);
      covey_.change(m, next);
      if (next != state::stalled)
        servers_[m].items.clear();
    }
    covey_.step();
    for (int i = 0; i < 4; ++i)
      send(processes_[random_() % processes_.size()]);
  }

  struct server {
    std::map<std::string, std::string> items;
    uint64_t restarted_us = 0;
  };
  struct opinion {
    uint64_t skips_until_us = 0;
    uint64_t avoids_until_us = 0;
  };
  struct history {
    /// Of the last write, even if that was lost.
    std::string value;
    /// Of the last write that has reached a server.
    member_index via = 0;
    uint64_t stored_us = 0;
  };

  /// A process uses the server of the lowest rank that it does not avoid.
  static uint64_t rank(const std::string& key, member_index m) {
    return hash64(key + "@" + std::to_string(m));
  }

  /// Nothing if the command is lost.
  std::optional<member_index> route(std::vector<opinion>& process,
                                    const std::string& key) {
    auto now_us = covey_.now_us;
    std::optional<member_index> to;
    for (member_index m = 0; m < servers_.size(); ++m)
      if (process[m].avoids_until_us <= now_us
          && (!to || rank(key, m) < rank(key, *to)))
        to = m;
    if (!to || now_us < process[*to].skips_until_us)
      return std::nullopt;
    const auto& port = covey_.ports[*to];
    if (port.is == state::up)
      return to;
    // A stalled server is noticed only by a timeout.
    if (port.is == state::stalled && now_us <= port.since_us + second_us)
      return std::nullopt;
    process[*to].skips_until_us = now_us + second_us;
    if (random_() % 3 == 0)
      process[*to].avoids_until_us = now_us + 60 * second_us;
    return std::nullopt;
  }

  void send(std::vector<opinion>& process) {
    auto key = std::to_string(random_() % 150);
    auto to = route(process, key);
    auto& last = keys_[key];
    if (auto draw = random_() % 8; draw < 3) {
      last.value = draw == 0 ? "" : std::to_string(++serial_);
      if (!to)
        return;
      last = {last.value, *to, covey_.now_us};
      servers_[*to].items[key] = last.value;
      covey_.write(*to, key, last.value);
    } else if (auto value = to ? covey_.read(*to, key) : ""; !value.empty()) {
      ++hits;
      // memcached returns a stale value only from a server that has kept it,
      // and not once a server that the clients prefer has restarted.
      auto is_superseded = rank(key, *to) < rank(key, last.via)
                           && servers_[*to].restarted_us >= last.stored_us;
      auto is_kept = servers_[last.via].items[key] == value && !is_superseded;
      wrong_hits += value == last.value || is_kept ? 0 : 1;
    }
  }

  std::mt19937_64 random_;
  /// From faults that overlap, to faults that are minutes apart.
  uint64_t fault_steps_ = 40U << random_() % 5;
  owner covey_;
  std::vector<server> servers_;
  std::vector<std::vector<opinion>> processes_{3};
  std::map<std::string, history> keys_;
  uint64_t serial_ = 0;
};

} // namespace

CAF_TEST(clients with a list get no stale value that memcached has lost) {
  for (uint64_t seed = 0; seed < covey::test::random_cases(200); ++seed) {
    listing_clients x{seed};
    if (x.wrong_hits > 0 || x.hits < 500)
      CAF_FAIL("seed " << seed << ": " << x.wrong_hits << " of " << x.hits);
  }
}

CAF_TEST(the search finds a stale value if a rule is missing) {
  std::vector<planted_bug> bugs{[](port_status& x) {
                                  x.drops = 0;
                                },
                                [](port_status& x) {
                                  x.is_hidden = false;
                                },
                                [](port_status& x) {
                                  x.is_avoided = false;
                                }};
  for (auto bug : bugs) {
    uint64_t seed = 0;
    while (seed < 200 && listing_clients{seed, bug}.wrong_hits == 0)
      ++seed;
    CAF_CHECK_LESS(seed, 200U);
  }
}

CAF_TEST(a restart costs the items of one port and a stall costs none) {
  for (auto how : {state::crashed, state::closed, state::stalled}) {
    owner x{3};
    x.fill(3);
    x.interrupt(0, how);
    for (member_index via = 0; via < 3; ++via)
      CAF_CHECK_EQUAL(x.hits(via), how == state::stalled ? 90 : 60);
  }
}

CAF_TEST(a write that misses a hidden item removes it) {
  owner x{3};
  x.fill(3);
  x.change(0, state::stalled);
  x.wait(4);
  CAF_CHECK_EQUAL(x.hits(1), 60);
  x.write(1, "0", "");
  x.change(0, state::up);
  x.step();
  CAF_CHECK_EQUAL(x.hits(0), 89);
}

CAF_TEST(other ports keep serving the items of the only port in use) {
  owner x{3};
  x.fill(1);
  x.interrupt(0, state::crashed);
  CAF_CHECK_EQUAL(x.hits(0), 0);
  CAF_CHECK_EQUAL(x.hits(1), 90);
}

CAF_TEST(
  a port that joins the list late misses the earlier items after a restart) {
  for (uint64_t seconds : {2, 20}) {
    owner x{3};
    x.wait(1);
    x.fill(2);
    x.wait(seconds);
    x.write(2, "first", "x");
    x.write(0, "0", "stored after the list has grown");
    CAF_CHECK_EQUAL(x.hits(2), 90);
    x.interrupt(2, state::crashed);
    CAF_CHECK_EQUAL(x.hits(2), seconds == 20 ? 1 : 90);
    CAF_CHECK_EQUAL(x.hits(0), 90);
  }
}

CAF_TEST(a port that only reads is not idle) {
  owner x{3};
  x.wait(1);
  x.fill(2);
  for (int i = 0; i < 20; ++i) {
    x.hits(2);
    x.wait(3);
  }
  x.interrupt(2, state::crashed);
  CAF_CHECK_EQUAL(x.hits(2), 90);
}

CAF_TEST(a new member misses nothing unless it replaces one) {
  owner x{3};
  x.fill(2);
  x.add("new");
  x.step();
  CAF_CHECK_EQUAL(x.hits(3), 90);
  x.change(2, state::crashed);
  x.step();
  x.write(0, "0", "stored in its place");
  x.add(x.current.members[2].name);
  x.step();
  CAF_CHECK_EQUAL(x.hits(4), 89);
}

} // namespace lost_writes_model_test
