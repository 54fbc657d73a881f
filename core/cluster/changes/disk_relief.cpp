#include "covey/core/cluster/changes/disk_relief.hpp"

#include <algorithm>
#include <cmath>
#include <tuple>

namespace covey::core {

namespace {

/// Receivers stay below this part of the source's fill, so that a copy is worth
/// its cost, and noise in the sizes moves nothing back.
constexpr double relief_gain = 0.88;
/// A change is planned only once, and should leave the balancer nothing to do.
constexpr double placing_gain = 0.97;
/// The limits of the search for several moves.
constexpr int max_relief_depth = 2;
constexpr size_t max_relief_moves = 10;
constexpr size_t tried_rows = 6;
constexpr size_t tried_receivers = 6;
constexpr size_t max_tried_receivers = 200'000;

class relief_search {
public:
  relief_search(disk_model& model, const move_permit& permit, member_index from)
    : model_(model), permit_(permit), source_(from),
      may_change_data_centre_(model.fill(from) > critical_fill
                              || !model.has_room(from)) {
    auto gain = model.view().change() != nullptr ? placing_gain : relief_gain;
    // A member that cannot take its part gives it to any member that can.
    goal_ = model.has_room(from)
              ? std::min(gain * model.fill(from), max_passing_fill)
              : max_passing_fill;
  }

  std::vector<replica_move> run() {
    if (auto single = best_single(source_))
      return {*single};
    // Within a change, several moves only choose where a new replica goes.
    auto is_worthwhile = model_.view().change() != nullptr
                         || model_.fill(source_) > crowded_fill;
    if (!is_worthwhile || !stands_out()
        || !make_way_for_one(source_, max_relief_depth))
      return {};
    auto result = moves_in_order();
    undo_to(0);
    return result;
  }

private:
  bool is_full(member_index m) const {
    return model_.disks()[m].room == 0;
  }

  /// Whether the source is clearly fuller than a perfect balance would be.
  bool stands_out() const {
    double planned = 0;
    double capacity = 0;
    for (member_index m = 0; m < model_.disks().size(); ++m)
      if (const auto& x = model_.disks()[m];
          is_receiver(source_, m) || m == source_) {
        planned += x.planned;
        capacity += x.capacity;
      }
    return planned < goal_ * capacity;
  }

  bool is_receiver(member_index from, member_index to) const {
    const auto& view = model_.view();
    return model_.disks()[to].may_receive && !is_full(to)
           && (may_change_data_centre_
               || view.at(to).data_centre == view.at(from).data_centre);
  }

  /// The largest first, without those that are too small to matter.
  std::vector<size_t> movable_rows(member_index from) const {
    const auto& all = model_.partitions();
    std::vector<size_t> result;
    size_t held = 0;
    for (size_t row = 0; row < all.size(); ++row) {
      if (!all[row].is_planned_on(from))
        continue;
      ++held;
      auto is_this_row = [row](const replica_move& x) {
        return x.row == row;
      };
      if (all[row].may_move && permit_(row, from)
          && std::none_of(moves_.begin(), moves_.end(), is_this_row))
        result.push_back(row);
    }
    std::stable_sort(result.begin(), result.end(), [&all](auto x, auto y) {
      return all[x].bytes > all[y].bytes;
    });
    auto min_bytes = std::max(1.0, model_.disks()[from].planned
                                     / static_cast<double>(16 * held + 1));
    while (!result.empty() && all[result.back()].bytes < min_bytes
           && model_.has_room(from))
      result.pop_back();
    return result;
  }

  /// The move that leaves the fuller of its two members least full. It prefers
  /// a move that can start at once.
  std::optional<replica_move> best_single(member_index from) {
    std::optional<replica_move> result;
    std::tuple<bool, double, double> best;
    for (auto row : movable_rows(from)) {
      const auto& x = model_.partitions()[row];
      for (member_index to = 0; to < model_.disks().size(); ++to) {
        ++tried_;
        const auto& disk = model_.disks()[to];
        auto fill = model_.fill(to, x.bytes);
        auto copied = x.is_present_on(to) ? 0 : x.bytes;
        if (fill > goal_ || !is_receiver(from, to)
            || room_for_copy(copied) > disk.eventual_room + freed_by_moves(to))
          continue;
        std::tuple rank{!model_.has_room(to, copied),
                        std::max(fill, model_.fill(from, -x.bytes)), fill};
        if (result && best <= rank)
          continue;
        if (auto move = move_of_replica(model_, row, from, to)) {
          result = move;
          best = rank;
        }
      }
    }
    return result;
  }

  double freed_by_moves(member_index m) const {
    double result = 0;
    for (const auto& x : moves_)
      result += x.from == m ? model_.partitions()[x.row].bytes : 0;
    return result;
  }

  /// Moves one partition away from `from`, and then lowers its receiver.
  // NOLINTNEXTLINE(misc-no-recursion): `depth` limits it
  bool make_way_for_one(member_index from, int depth) {
    auto rows = movable_rows(from);
    rows.resize(std::min(rows.size(), tried_rows));
    // Smaller partitions are cheaper to move, and easier to make room for.
    for (auto row = rows.rbegin(); row != rows.rend(); ++row)
      for (const auto& move : emptiest_receivers(*row, from)) {
        auto before = moves_.size();
        apply(move);
        if (lower(move.to, depth - 1) && lower(from, depth - 1)
            && (before != 0 || !moves_in_order().empty()))
          return true;
        undo_to(before);
      }
    return false;
  }

  std::vector<replica_move> emptiest_receivers(size_t row, member_index from) {
    auto bytes = model_.partitions()[row].bytes;
    std::vector<replica_move> result;
    for (member_index to = 0; to < model_.disks().size(); ++to)
      if (is_receiver(from, to)
          && bytes + model_.disks()[to].in_slots
               <= goal_ * model_.disks()[to].capacity)
        if (auto move = move_of_replica(model_, row, from, to))
          result.push_back(*move);
    std::stable_sort(result.begin(), result.end(), [&](auto x, auto y) {
      return model_.fill(x.to, bytes) < model_.fill(y.to, bytes);
    });
    result.resize(std::min(result.size(), tried_receivers));
    return result;
  }

  /// Adds moves until the member is at the goal. The caller undoes a failure.
  // NOLINTNEXTLINE(misc-no-recursion): `depth` limits it
  bool lower(member_index m, int depth) {
    while (model_.fill(m) > goal_) {
      if (moves_.size() >= max_relief_moves || tried_ > max_tried_receivers)
        return false;
      if (auto single = best_single(m))
        apply(*single);
      else if (depth == 0 || !make_way_for_one(m, depth))
        return false;
    }
    return true;
  }

  /// The applied moves in an order in which each has room, and raises its
  /// receiver least. Empty if there is none. A change makes them all at once.
  std::vector<replica_move> moves_in_order() const {
    if (model_.view().change() != nullptr)
      return moves_;
    auto bytes_of = [this](const replica_move& x) {
      return model_.partitions()[x.row].bytes;
    };
    // By member: what it has gained so far, and what it gains in the end.
    std::map<member_index, double> gained;
    std::map<member_index, double> in_all;
    for (const auto& x : moves_) {
      in_all[x.to] += bytes_of(x);
      in_all[x.from] -= bytes_of(x);
    }
    auto fill_after = [&](const replica_move& x) {
      auto room = model_.disks()[x.to].eventual_room - gained[x.to];
      return room_for_copy(bytes_of(x)) > room
               ? HUGE_VAL
               : model_.fill(x.to, gained[x.to] + bytes_of(x) - in_all[x.to]);
    };
    auto result = moves_;
    for (auto next = result.begin(); next != result.end(); ++next) {
      std::iter_swap(
        next, std::min_element(next, result.end(), [&](auto& x, auto& y) {
          return fill_after(x) < fill_after(y);
        }));
      if (fill_after(*next) > max_passing_fill)
        return {};
      gained[next->to] += bytes_of(*next);
      gained[next->from] -= bytes_of(*next);
    }
    return result;
  }

  void apply(const replica_move& x) {
    model_.move(x.row, x.slot);
    moves_.push_back(x);
  }

  void undo_to(size_t count) {
    for (; moves_.size() > count; moves_.pop_back())
      model_.move(moves_.back().row, moves_.back().old_slot);
  }

  disk_model& model_;
  const move_permit& permit_;
  member_index source_;
  bool may_change_data_centre_;
  double goal_ = 0;
  /// They are applied to the model during the search.
  std::vector<replica_move> moves_;
  size_t tried_ = 0;
};

bool apply_if_possible(disk_model& model,
                       const std::vector<replica_move>& moves, bool in_turn) {
  for (const auto& x : moves)
    model.move(x.row, x.slot);
  auto fits = [&model](const replica_move& x) {
    return model.has_room(x.to)
           || model.partitions()[x.row].is_present_on(x.to);
  };
  if (in_turn || std::all_of(moves.begin(), moves.end(), fits))
    return !moves.empty();
  for (const auto& x : moves)
    model.move(x.row, x.old_slot);
  return false;
}

} // namespace

std::optional<replica_move> move_of_replica(disk_model& model, size_t row,
                                            member_index from,
                                            member_index to) {
  const auto& x = model.partitions()[row];
  if (x.is_planned_on(to) || !x.is_planned_on(from))
    return std::nullopt;
  auto slot
    = model.slot_for(row, member_set_key{x.holders}.replacing(from, to));
  if (!slot)
    return std::nullopt;
  return replica_move{row, from, to, x.slot, *slot};
}

std::vector<replica_move> find_relief(disk_model& model, member_index from,
                                      const move_permit& permit) {
  return relief_search{model, permit, from}.run();
}

void relieve_disks(disk_model& model, double floor, const move_permit& permit,
                   bool in_turn) {
  // A member that has found no relief is not asked again before a move that
  // involves it, or the next pass.
  constexpr int passes = 3;
  auto moves_left = 4 * model.partitions().size() * max_replicas;
  for (int pass = 0; pass < passes; ++pass) {
    std::vector<bool> is_settled(model.disks().size());
    auto needs_relief = [&](member_index m) {
      return !is_settled[m]
             && (model.fill(m) > floor || (!in_turn && !model.has_room(m)));
    };
    auto moves_before = moves_left;
    while (moves_left > 0) {
      auto members = model.fullest_first();
      auto from = std::find_if(members.begin(), members.end(), needs_relief);
      if (from == members.end())
        break;
      auto moves = find_relief(model, *from, permit);
      is_settled[*from] = !apply_if_possible(model, moves, in_turn);
      moves_left -= is_settled[*from] ? 0 : 1;
    }
    if (moves_left == moves_before)
      return;
  }
}

} // namespace covey::core
