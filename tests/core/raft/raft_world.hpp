// Raft replicas on a simulated network and disks, with the safety checks.

#pragma once

#include "covey/core/raft/node.hpp"

#include <random>
#include <stdexcept>

namespace covey::core::test {

/// Thrown when an invariant does not hold.
struct violation : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// The effects of an entry are two bytes: a key, and a value to store under it.
class raft_world {
public:
  using rows = std::map<char, char>;
  struct disk {
    raft::stored_state state;
    std::map<uint64_t, raft::entry> entries;
    rows data;
  };
  struct read {
    uint64_t term;
    uint64_t round;
    /// What the read saw, and what was committed when it started.
    uint64_t applied;
    uint64_t committed;
  };
  /// A read on its way from a replica's node to a leader.
  struct sent_read {
    raft::voter_id to;
    raft::witness witness;
    uint64_t committed;
  };
  struct replica {
    std::unique_ptr<raft::node> raft;
    disk cached;
    disk durable;
    uint64_t unflushed = 0;
    bool needs_hurry = false;
    raft::target wanted;
    std::vector<read> reads;
  };

  /// Replicas have the ids 1 to `count`; the first `founders` are voters.
  raft_world(uint64_t seed, size_t count, size_t founders,
             const raft::options& settings)
    : random(seed), replicas(count + 1), settings_(settings) {
    raft::target first;
    first.epoch = 1;
    for (raft::voter_id id = 1; id <= founders; ++id)
      first.voters.push_back(id);
    for (raft::voter_id id = 1; id <= count; ++id) {
      auto& x = replicas[id];
      x.wanted = first;
      if (id <= founders) {
        x.durable.state.missing.reset();
        x.durable.state.base.config = {1, 0, first.voters, {}};
      }
      start(id);
    }
  }

  void start(raft::voter_id id) {
    auto& x = replicas[id];
    x.cached = x.durable;
    x.unflushed = 0;
    x.reads.clear();
    std::vector<raft::entry> entries;
    for (const auto& [index, item] : x.cached.entries)
      entries.push_back(item);
    x.raft = std::make_unique<raft::node>(id, settings_, x.cached.state,
                                          std::move(entries), random());
    x.raft->set_target(x.wanted);
    turn(id);
  }
  /// Loses everything that is not flushed.
  void crash(raft::voter_id id) {
    replicas[id].raft.reset();
  }
  void set_target(raft::voter_id id, const raft::target& wanted) {
    replicas[id].wanted = wanted;
    act(id, [&](raft::node& x) {
      x.set_target(wanted);
    });
  }
  template <class F>
  void act(raft::voter_id id, F f) {
    if (!replicas[id].raft)
      return;
    f(*replicas[id].raft);
    turn(id);
  }
  void flush(raft::voter_id id) {
    act(id, [&x = replicas[id]](raft::node& raft) {
      x.durable = x.cached;
      raft.flushed(std::exchange(x.unflushed, 0));
    });
  }
  void tick(raft::voter_id id) {
    act(id, [](raft::node& x) {
      if (!x.is_asleep())
        x.tick();
    });
  }
  void hurry(raft::voter_id id) {
    if (std::exchange(replicas[id].needs_hurry, false))
      act(id, [](raft::node& x) {
        if (auto* leader = x.as_leader())
          leader->hurry();
      });
  }
  /// Goes through the wire format.
  void deliver(const raft::message& x) {
    std::string bytes;
    byte_writer out{bytes};
    raft::write_message(out, x);
    shared_bytes buffer{std::move(bytes)};
    byte_reader in{buffer.view()};
    auto copy = raft::read_message(in, buffer);
    require(copy && in.done(), "a message does not decode");
    act(x.to, [&](raft::node& to) {
      to.receive(std::move(*copy));
    });
  }
  /// Returns the index of the entry, or 0 if the replica does not serve.
  uint64_t write(raft::voter_id id) {
    uint64_t index = 0;
    if (auto* leader = serving(id)) {
      auto effect = [this] {
        return std::string{static_cast<char>('a' + random() % 6),
                           static_cast<char>(random())};
      };
      std::vector<raft::entry> pieces;
      // Every other piece has a fragment.
      for (auto n = writes_pieces ? random() % 4 : 0; n > 0; --n)
        raft::add_piece(pieces, effect(), 1 + n % 2);
      index = leader->propose(effect(), std::move(pieces));
      turn(id);
    }
    return index;
  }
  void start_read(raft::voter_id id) {
    deliver_read({id, {}, committed()});
  }
  sent_read send_read(raft::voter_id from, raft::voter_id to) const {
    const auto& x = replicas[from].raft;
    return {to, x ? witness_for(*x, to) : raft::witness{}, committed()};
  }
  void deliver_read(const sent_read& x) {
    if (auto* leader = serving(x.to)) {
      auto round = leader->request_round(x.witness);
      reads_without_round += round == 0 ? 1 : 0;
      // A leader reads the pieces that it has not applied from its overlay.
      replicas[x.to].reads.push_back(
        {group(x.to).term, round, group(x.to).commit, x.committed});
      turn(x.to);
    }
  }
  raft::leader* serving(raft::voter_id id) {
    auto* x = replicas[id].raft ? replicas[id].raft->as_leader() : nullptr;
    return x != nullptr && x->is_serving() ? x : nullptr;
  }
  /// The serving leader with the highest term, or 0.
  raft::voter_id leader() {
    raft::voter_id result = 0;
    for (raft::voter_id id = 1; id < replicas.size(); ++id)
      if (serving(id) != nullptr
          && (result == 0 || group(id).term > group(result).term))
        result = id;
    return result;
  }
  const raft::group_state& group(raft::voter_id id) const {
    return replicas[id].raft->group();
  }
  uint64_t committed() const {
    return history_.size() - 1;
  }
  /// Forgets the entries that an accepted data loss may have removed.
  void accept_loss() {
    may_lose_ = true;
  }

  /// Runs without faults. Messages for which `passes` is false are lost.
  template <class F>
  void run(size_t ticks, F passes) {
    for (; ticks > 0; --ticks) {
      for (raft::voter_id id = 1; id < replicas.size(); ++id)
        tick(id);
      settle(passes);
    }
  }
  void run(size_t ticks) {
    run(ticks, [](const raft::message&) {
      return true;
    });
  }
  template <class F>
  void settle(F passes) {
    for (int i = 0; i < 20; ++i) {
      for (raft::voter_id id = 1; id < replicas.size(); ++id)
        if (replicas[id].unflushed != 0)
          flush(id);
      for (raft::voter_id id = 1; network.empty() && id < replicas.size(); ++id)
        hurry(id);
      if (network.empty())
        return;
      for (const auto& x : std::exchange(network, {}))
        if (passes(x))
          deliver(x);
    }
  }
  static void require(bool holds, const char* what) {
    if (!holds)
      throw violation{what};
  }

  std::mt19937_64 random;
  std::vector<replica> replicas;
  std::vector<raft::message> network;
  size_t confirmed_reads = 0;
  size_t reads_without_round = 0;
  size_t snapshots = 0;
  /// Replicas may postpone new entries while they wait for a flush.
  bool postpones = false;
  /// Most writes have pieces.
  bool writes_pieces = false;

private:
  struct committed_entry {
    uint64_t term = 0;
    uint64_t epoch = 0;
    rows after;
    bool is_piece = false;
    bool has_effects = false;
  };

  static void apply(const raft::entry& x, rows& to, std::string_view below) {
    auto effects = x.effects.view();
    if (!effects.empty() && effects.substr(0, 1) < below)
      to[effects[0]] = effects[1];
  }

  void store_copy(const raft::copy_changes& changes, disk& to) {
    if (changes.discard) {
      to.data.clear();
      to.entries.clear();
    }
    for (const auto& step : changes.steps) {
      for (const auto& x : step.entries)
        apply(x, to.data, step.cursor);
      if (auto page = step.page.view(); !page.empty())
        to.data[page[0]] = page[1];
      snapshots += step.has_page && step.next_cursor.empty() ? 1 : 0;
    }
  }

  static void fill_page(raft::snapshot_step& step, const rows& data) {
    auto i = data.lower_bound(step.cursor.empty() ? 'a' : step.cursor[0]);
    if (i == data.end())
      return;
    step.page = std::string{i->first, i->second};
    step.next_cursor = std::string(1, static_cast<char>(i->first + 1));
  }

  void check_committed(const raft::entry& x) {
    if (may_lose_ && x.index < history_.size()
        && history_[x.index].term != x.term)
      history_.resize(x.index);
    if (x.index == history_.size()) {
      auto added = history_.back();
      require(may_lose_ || x.is_piece || !added.is_piece
                || added.has_effects == (added.term == x.term),
              "an operation in pieces is not atomic");
      added.is_piece = x.is_piece;
      added.has_effects = !x.effects.empty();
      added.term = x.term;
      apply(x, added.after, "z");
      if (x.config) {
        require(may_lose_ || x.config->epoch >= added.epoch,
                "the configuration went back to an older epoch");
        added.epoch = x.config->epoch;
      }
      history_.push_back(std::move(added));
    }
    require(history_.at(x.index).term == x.term, "a committed entry was lost");
  }

  void check_leader(raft::voter_id id) {
    auto& x = replicas[id];
    const auto* leader = x.raft->as_leader();
    if (leader == nullptr) {
      x.reads.clear();
      return;
    }
    auto term = group(id).term;
    require(leaders_.try_emplace({group(id).era(), term}, id).first->second
              == id,
            "two leaders in one term");
    auto is_over = [&](const read& r) {
      auto confirmed = r.term == term && leader->confirmed_round() >= r.round;
      require(!confirmed || may_lose_ || r.applied >= r.committed,
              "a read missed a committed write");
      confirmed_reads += confirmed ? 1 : 0;
      return confirmed || r.term != term;
    };
    x.reads.erase(std::remove_if(x.reads.begin(), x.reads.end(), is_over),
                  x.reads.end());
  }

  void turn(raft::voter_id id) {
    auto& x = replicas[id];
    auto out = x.raft->take_output(true, postpones && x.unflushed != 0);
    x.needs_hurry = x.needs_hurry || out.needs_hurry;
    auto& to = x.cached;
    store_copy(out.copy, to);
    for (auto [first, last] : out.erased)
      to.entries.erase(to.entries.lower_bound(first),
                       to.entries.upper_bound(last));
    for (const auto& item : out.appended)
      to.entries[item.index] = item;
    for (const auto& item : out.committed) {
      require(to.entries.count(item.index) != 0,
              "an entry is applied before it is stored");
      check_committed(item);
      apply(item, to.data, "z");
    }
    if (out.state)
      to.state = *out.state;
    if (out.state || !out.committed.empty())
      require(to.state.missing || to.data == history_.at(to.state.applied).after
                || may_lose_,
              "the rows differ from the log");
    x.unflushed = std::max(x.unflushed, out.write);
    for (auto& item : out.messages) {
      auto* step = std::get_if<raft::snapshot_step>(&item.body);
      if (step != nullptr && step->has_page)
        fill_page(*step, to.data);
      network.push_back(std::move(item));
    }
    check_leader(id);
  }

  raft::options settings_;
  std::vector<committed_entry> history_{1};
  std::map<std::pair<uint64_t, uint64_t>, raft::voter_id> leaders_;
  bool may_lose_ = false;
};

} // namespace covey::core::test
