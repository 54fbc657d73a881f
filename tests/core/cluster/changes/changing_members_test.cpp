// Members die while others come and go: whatever the layout of racks and data
// centres, every change comes to an end, and no read misses what was written.
//
// A model of the copying goes through the changes of random clusters. It knows
// of some slots who has which write, for each quorum that can have acknowledged
// one before members died.

#define CAF_SUITE core.changing_members

#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/rebalancing/move_plan.hpp"
#include "covey/core/leaderless/quorums/consistency.hpp"
#include "covey/tests/core/cluster/ring/ring_model.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

namespace changing_members_test {

using namespace covey::core;
using namespace covey::test;

namespace {

constexpr uint64_t runs = long_cases(60);
constexpr uint32_t slot_step = 701;
/// Far more than any queue of changes needs.
constexpr int max_epochs = 100;

/// What a quorum has acknowledged, and who has it.
struct write {
  uint16_t slot;
  /// Empty: of all homes.
  std::string data_centre;
  std::set<member_index> holders;
};

class run {
public:
  /// `mixed`: every other member is of 0.1.0.
  run(uint64_t seed, bool mixed, bool batches = false)
    : random_(seed), mixed_(mixed), batches_(batches) {
    auto shape = random_cluster(random_);
    text_ = "seed " + std::to_string(seed) + ": " + describe(shape);
    now_.id = {1, 1};
    now_.cluster = "test";
    for (auto& m : shape.nodes)
      now_.members.push_back(placed(m));
    now_.keyspaces.resize(1);
    now_.keyspaces[0].name = "k";
    now_.keyspaces[0].replication = shape.spec;
    now_.keyspaces[0].default_read = now_.keyspaces[0].default_write
      = {consistency_level::one, 0};
  }

  void play() {
    choose_dead();
    write_all();
    ask_for_changes();
    view_ = std::make_shared<cluster_view>(std::make_shared<epoch>(now_));
    for (int i = 0; !now_.changes.empty(); ++i) {
      require(i < max_epochs, "the changes never end");
      look();
      copy();
      go_on();
    }
    look();
    for (auto m : dead_)
      require(now_.members[m].state == member_state::removed, "one is left");
  }

private:
  void require(bool what, const char* otherwise) const {
    if (!what)
      CAF_FAIL(text_ << ": " << otherwise);
  }

  member placed(member x) {
    x.id = {7, ++last_id_};
    x.host = "host" + std::to_string(last_id_);
    x.port = 7000;
    return x;
  }

  bool lives(member_index m) const {
    return dead_.count(m) == 0;
  }

  /// One member or a whole rack, so that each majority has one that lives.
  void choose_dead() {
    const auto& members = now_.members;
    auto first = random_() % members.size();
    auto whole_rack = random_() % 2 == 0;
    ring homes{members, now_.keyspaces[0].replication};
    for (size_t i = 0; i < members.size(); ++i) {
      auto with = (first + i) % members.size();
      if (i > 0
          && !(whole_rack && members[with].rack == members[first].rack
               && members[with].data_centre == members[first].data_centre))
        continue;
      dead_.insert(static_cast<member_index>(with));
      for (uint32_t slot = 0; slot < slot_count; ++slot) {
        auto list = homes.at(static_cast<uint16_t>(slot));
        auto gone = std::count_if(list.begin(), list.begin() + list.homes,
                                  [&](member_index m) {
                                    return !lives(m);
                                  });
        if (2 * gone > list.homes) {
          dead_.erase(static_cast<member_index>(with));
          break;
        }
      }
    }
  }

  /// Every majority of all homes, and of those in each data centre. Nodes of
  /// 0.1.0 look after the former only.
  void write_all() {
    ring homes{now_.members, now_.keyspaces[0].replication};
    for (uint32_t slot = 0; slot < slot_count; slot += slot_step) {
      auto list = homes.at(static_cast<uint16_t>(slot));
      std::map<std::string, std::vector<member_index>> groups;
      for (uint32_t i = 0; i < list.homes; ++i) {
        groups[""].push_back(list[i]);
        if (!mixed_)
          groups["in " + now_.members[list[i]].data_centre].push_back(list[i]);
      }
      for (const auto& [name, among] : groups)
        for (home_set set = 0; set < only(among.size()); ++set)
          if (count(set) == among.size() / 2 + 1)
            write_at(static_cast<uint16_t>(slot), name, among, set);
    }
  }

  void write_at(uint16_t slot, const std::string& where,
                const std::vector<member_index>& among, home_set set) {
    write x{slot, where.empty() ? where : where.substr(3), {}};
    for (size_t i = 0; i < among.size(); ++i)
      if (contains(set, i) && lives(among[i]))
        x.holders.insert(among[i]);
    if (!x.holders.empty())
      writes_.push_back(std::move(x));
  }

  bool ask(const epoch_change& change) {
    auto made = make_next(now_, change);
    if (made.next)
      now_ = *made.next;
    return made.next.has_value();
  }

  /// All dead are given up, between changes of some that live.
  void ask_for_changes() {
    std::vector<member_index> order{dead_.begin(), dead_.end()};
    std::shuffle(order.begin(), order.end(), random_);
    if (batches_)
      ask_for_batch(order);
    ask_for_another();
    for (auto m : order) {
      auto old = now_.members[m];
      auto who = placed(old);
      auto moves_on = random_() % 2 == 0;
      if (moves_on)
        who.name += "b";
      if (moves_on && random_() % 2 == 0)
        who.data_centre
          = now_.members[random_() % now_.members.size()].data_centre;
      auto done = random_() % 2 == 0 && ask(remove_member{old.id});
      done = done || ask(replace_member{old.id, who});
      // Not where its data centre needs it.
      who.data_centre = old.data_centre;
      require(done || ask(replace_member{old.id, who}), "none can be replaced");
      ask_for_another();
    }
  }

  /// Up to as many members as there are join, or about half leave, or all of
  /// `dead` are removed, which empties it.
  void ask_for_batch(std::vector<member_index>& dead) {
    using verb = change_members::verb;
    auto members = now_.members;
    std::vector<uuid> ids;
    auto dice = random_() % 5;
    if (dice == 0) {
      for (auto m : dead)
        ids.push_back(members[m].id);
      if (ask(change_members{verb::remove, ids}))
        dead.clear();
    } else if (dice < 3) {
      // Some of them may turn out to be dead.
      for (const auto& m : members)
        if (random_() % 2 == 0)
          ids.push_back(m.id);
      while (!ids.empty() && !ask(change_members{verb::leave, ids}))
        ids.pop_back();
    } else {
      for (size_t i = 0; i < members.size(); ++i) {
        auto who = placed(members[random_() % members.size()]);
        who.name = "x" + std::to_string(last_id_);
        if (ask(add_member{who, {}, newest_epoch_format, true}))
          ids.push_back(who.id);
      }
      ask(start_joins{ids});
    }
  }

  void ask_for_another() {
    auto m = static_cast<member_index>(random_() % now_.members.size());
    auto old = now_.members[m];
    auto who = placed(old);
    who.name = "x" + std::to_string(last_id_);
    switch (random_() % 6) {
      case 0:
        ask(add_member{who});
        break;
      case 1:
        if (lives(m))
          ask(leave_member{old.id});
        break;
      case 2:
        ask(set_weight{old.id, old.weight + 2});
        break;
      default:
        break;
    }
  }

  /// No read at the level of a write can miss it.
  void look() {
    const auto& ks = view_->keyspaces()[0];
    for (auto& x : writes_) {
      auto list = ks.at(x.slot);
      std::vector<std::string> data_centres;
      home_set without = 0;
      for (uint32_t i = 0; i < list.homes; ++i) {
        data_centres.push_back(now_.members[list[i]].data_centre);
        if (lives(list[i]) && x.holders.count(list[i]) == 0)
          without |= only(i);
      }
      consistency level{x.data_centre.empty() ? consistency_level::quorum
                                              : consistency_level::local_quorum,
                        0};
      auto need = list.moves()
                    ? requirement_of_move(level, data_centres, list.before,
                                          list.after, x.data_centre)
                    : requirement_of(level, data_centres, x.data_centre);
      require(!need || !need->met(without),
              x.data_centre.empty() ? "a read misses a write"
                                    : "a read in a data centre misses a write");
    }
  }

  /// The home whose place `move.to` takes. In 0.1.0 it is copied wherever it
  /// is.
  std::optional<member_index> displaced(const slot_move& move) const {
    if (!mixed_ || move.to % 2 == 0)
      return move.displaced;
    auto list = view_->keyspaces()[0].at(move.slot);
    std::vector<member_index> comes;
    std::vector<member_index> goes;
    for (uint32_t i = 0; i < list.homes; ++i)
      if (!contains(list.before, i))
        comes.push_back(list[i]);
      else if (!contains(list.after, i))
        goes.push_back(list[i]);
    auto at = std::find(comes.begin(), comes.end(), move.to) - comes.begin();
    if (count(list.before) < count(list.after)
        || at >= static_cast<ptrdiff_t>(goes.size()))
      return std::nullopt;
    return goes[static_cast<size_t>(at)];
  }

  /// All that live have what they gain.
  void copy() {
    moves_ = moves_of(*view_);
    const auto& ks = view_->keyspaces()[0];
    auto when = [&](member_index m) {
      return lives(m)                    ? answers::now
             : moves_.gone.count(m) != 0 ? answers::never
                                         : answers::later;
    };
    auto before = writes_;
    for (const auto& move : moves_.by_group[ks.group]) {
      if (!lives(move.to))
        continue;
      std::vector<member_index> from;
      if (auto old = displaced(move); old && lives(*old))
        from = {*old};
      else
        from = sources_without(ks.at(move.slot), now_.members, move.to, when);
      require(!from.empty(), "a slot has no sources");
      transfer(before, move.slot, from, move.to);
    }
    for (const auto& [to, slots] : moves_.handovers)
      for (const auto& [what, from] : slots)
        if (!mixed_ || to % 2 == 0)
          transfer(before, what.slot, from, to);
  }

  /// `to` gets the writes to `slot` that any of `from` had `before`.
  void transfer(const std::vector<write>& before, uint16_t slot,
                const std::vector<member_index>& from, member_index to) {
    for (size_t i = 0; slot % slot_step == 0 && i < before.size(); ++i)
      if (before[i].slot == slot
          && std::any_of(from.begin(), from.end(), [&](member_index m) {
               return before[i].holders.count(m) != 0;
             }))
        writes_[i].holders.insert(to);
  }

  void go_on() {
    auto told = [&](member_index m) {
      auto since = now_.changes.front().since.number;
      return lives(m) ? move_state{since, since} : move_state{};
    };
    const auto& change = now_.changes.front();
    if (may_end(*view_, moves_, told))
      require(ask(finish_change{change.member, change.since}), "no end");
    else if (has_to_make_way(*view_, moves_, told))
      require(ask(make_way{change.member, change.since}), "no way");
    else
      require(false, "a change waits for ever");
    view_
      = std::make_shared<cluster_view>(*view_, std::make_shared<epoch>(now_));
    // What is no home any more deletes what it has.
    for (auto& x : writes_)
      for (auto i = x.holders.begin(); i != x.holders.end();)
        i = view_->keyspaces()[0].at(x.slot).is_home(*i) ? std::next(i)
                                                         : x.holders.erase(i);
  }

  std::mt19937_64 random_;
  bool mixed_;
  bool batches_;
  std::string text_;
  uint64_t last_id_ = 0;
  epoch now_;
  std::shared_ptr<cluster_view> view_;
  moves_under_way moves_;
  std::set<member_index> dead_;
  std::vector<write> writes_;
};

} // namespace

CAF_TEST(changes come to an end without the dead and lose nothing) {
  for (uint64_t i = 0; i < runs; ++i)
    run{base_seed() + i, false}.play();
}

CAF_TEST(batches come to an end without the dead and lose nothing) {
  for (uint64_t i = 0; i < runs / 2; ++i)
    run{base_seed() + i, false, true}.play();
}

CAF_TEST(a batch with a dead member yields if it waits for another) {
  run{800, false, true}.play();
}

CAF_TEST(a data centre that loses a replica keeps its local writes) {
  for (uint64_t seed : {23, 1101, 4004, 5087, 5464})
    run{seed, false}.play();
}

CAF_TEST(a decommission yields to the removal of lost members) {
  for (uint64_t seed : {3701, 5878})
    run{seed, false}.play();
}

CAF_TEST(a join does not yield to a removal that needs the new member) {
  for (uint64_t seed : {205, 332, 536})
    run{seed, false}.play();
}

CAF_TEST(quorums lose nothing beside members that copy by older rules) {
  for (uint64_t i = 0; i < runs; ++i)
    run{base_seed() + i, true}.play();
}

} // namespace changing_members_test
