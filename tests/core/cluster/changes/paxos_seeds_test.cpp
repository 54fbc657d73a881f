// Paxos under many seeds of a small world in which everything that may go wrong
// does.

#define CAF_SUITE core.paxos_seeds

#include "covey/tests/core/cluster/changes/paxos_nodes.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

#include <deque>
#include <map>

namespace paxos_seeds_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

constexpr size_t acceptors = 5;
constexpr size_t proposers = 3;

enum class planted { none, forgets_on_crash, answers_before_flush };

struct packet {
  uint64_t at;
  size_t from;
  size_t to;
  paxos_message what;
};

/// The answer goes out once the state is on disk.
struct save {
  uint64_t at;
  std::string bytes;
  packet answer;
};

struct place {
  bool up = true;
  uint64_t back_at = 0;
  acceptor votes;
  std::string disk;
  std::deque<save> saving;
  std::optional<proposer> wants;
};

class world {
public:
  world(uint64_t seed, planted bug) : random_(seed), bug_(bug) {
    loss_ = random_() % 40;
    duplicates_ = random_() % 30;
    max_delay_ms_ = 1 + random_() % 120;
    max_flush_ms_ = 1 + random_() % 100;
    crashes_ = 1 + random_() % 30;
    for (size_t i = 0; i < acceptors; ++i)
      start(i);
  }

  /// Three seconds of faults, then as long as it takes, at most a minute.
  void run() {
    while (now_ < 3000 || (!all_decided() && now_ < 63'000)) {
      now_ += 5;
      if (now_ == 3000)
        heal();
      if (now_ < 3000)
        hurt();
      flush();
      deliver();
      for (auto& x : places_)
        if (x.up && x.wants)
          x.wants->tick(now_);
      for (size_t i = 0; i < proposers; ++i)
        speak(i);
    }
  }

  bool all_decided() const {
    for (size_t i = 0; i < proposers; ++i)
      if (!places_[i].wants->decided())
        return false;
    return true;
  }

  /// What was ever chosen: learnt by a proposer, or on the disks of a majority
  /// under one ballot.
  std::set<std::string> chosen;

private:
  size_t die(uint64_t n) {
    return random_() % n;
  }

  void start(size_t i) {
    auto& x = places_[i];
    acceptor_state stored;
    if (!x.disk.empty() && bug_ != planted::forgets_on_crash)
      stored = decode_acceptor_state(x.disk).value();
    x.votes = acceptor{next, stored};
    x.saving.clear();
    x.up = true;
    want(i);
  }

  /// A new life of the proposer, which wants something else.
  void want(size_t i) {
    if (i >= proposers)
      return;
    places_[i].wants.emplace(proposer_config{200, 20, 800}, next,
                             nodes(acceptors), node(i), random_());
    places_[i].wants->propose(std::to_string(i) + " in " + std::to_string(now_),
                              now_);
  }

  void crash(size_t i) {
    places_[i].up = false;
    places_[i].back_at = now_ + die(600);
  }

  void hurt() {
    for (size_t i = 0; i < acceptors; ++i) {
      auto& x = places_[i];
      if (x.up && die(5000) < crashes_)
        crash(i);
      else if (!x.up && now_ >= x.back_at)
        start(i);
      else if (x.up && die(200) == 0)
        want(i);
    }
    if (die(10'000) < crashes_)
      for (size_t i = 0; i < acceptors; ++i)
        if (places_[i].up)
          crash(i);
  }

  void heal() {
    loss_ = duplicates_ = 0;
    for (size_t i = 0; i < acceptors; ++i)
      if (!places_[i].up)
        start(i);
  }

  void send(packet x) {
    if (die(100) < loss_)
      return;
    x.at = now_ + die(max_delay_ms_);
    if (die(100) < duplicates_) {
      auto copy = x;
      copy.at = now_ + die(10 * max_delay_ms_);
      network_.push_back(std::move(copy));
    }
    network_.push_back(std::move(x));
  }

  void speak(size_t i) {
    auto& x = places_[i];
    if (!x.up)
      return;
    if (auto out = x.wants->take())
      for (size_t to = 0; to < acceptors; ++to)
        send({0, i, to, *out});
    if (x.wants->decided())
      chosen.insert(*x.wants->decided());
  }

  void flush() {
    for (auto& x : places_)
      while (x.up && !x.saving.empty() && x.saving.front().at <= now_) {
        x.disk = x.saving.front().bytes;
        note_accepted(x);
        if (bug_ != planted::answers_before_flush)
          send(std::move(x.saving.front().answer));
        x.saving.pop_front();
      }
  }

  void note_accepted(const place& x) {
    auto state = decode_acceptor_state(x.disk).value();
    if (!state.accepted)
      return;
    auto& who = accepted_[state.accepted];
    who.insert(&x);
    if (who.size() > acceptors / 2)
      chosen.insert(state.value);
  }

  void deliver() {
    // In no order but that of the delays.
    for (size_t i = 0; i < network_.size();) {
      if (network_[i].at > now_) {
        ++i;
        continue;
      }
      auto x = std::move(network_[i]);
      network_[i] = std::move(network_.back());
      network_.pop_back();
      if (places_[x.to].up)
        take(x);
    }
  }

  void take(const packet& in) {
    auto& x = places_[in.to];
    if (in.what.verb >= paxos_verb::promised) {
      if (x.wants)
        x.wants->receive(node(in.from), in.what, now_);
      return;
    }
    auto answer = x.votes.receive(in.what);
    CAF_REQUIRE(answer.has_value());
    packet out{0, in.to, in.from, answer->message};
    if (answer->save) {
      if (bug_ == planted::answers_before_flush)
        send(out);
      x.saving.push_back(
        {now_ + die(max_flush_ms_), encode(x.votes.state()), out});
    } else {
      send(out);
    }
  }

  std::mt19937_64 random_;
  planted bug_;
  uint64_t loss_;
  uint64_t duplicates_;
  uint64_t max_delay_ms_;
  uint64_t max_flush_ms_;
  uint64_t crashes_;
  uint64_t now_ = 0;
  place places_[acceptors];
  std::vector<packet> network_;
  std::map<ballot, std::set<const place*>> accepted_;
};

/// The first seed below `seeds` under which two values are chosen.
std::optional<uint64_t> first_broken(planted bug, uint64_t seeds) {
  for (uint64_t seed = 0; seed < seeds; ++seed) {
    world x{seed, bug};
    x.run();
    if (x.chosen.size() > 1)
      return seed;
  }
  return std::nullopt;
}

} // namespace

CAF_TEST(no two values are ever chosen and one is once the faults end) {
  for (uint64_t seed = 0; seed < covey::test::long_cases(10'000); ++seed) {
    world x{seed, planted::none};
    x.run();
    if (x.chosen.size() != 1 || !x.all_decided())
      CAF_FAIL("seed " << seed << ": " << x.chosen.size()
                       << " values are chosen, all proposers know: "
                       << x.all_decided());
  }
}

COVEY_FULL_RUN_TEST(acceptors that forget are found) {
  auto seed = first_broken(planted::forgets_on_crash, 10'000);
  CAF_REQUIRE(seed.has_value());
  CAF_MESSAGE("acceptors that lose their disk choose twice under seed "
              << *seed);
}

COVEY_FULL_RUN_TEST(acceptors that answer before the flush are found) {
  auto seed = first_broken(planted::answers_before_flush, 10'000);
  CAF_REQUIRE(seed.has_value());
  CAF_MESSAGE("answers before the flush choose twice under seed " << *seed);
}

} // namespace paxos_seeds_test
