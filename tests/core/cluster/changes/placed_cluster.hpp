// The epochs of a cluster with linearizable keyspaces.

#pragma once

#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

namespace covey::core::test {

inline keyspace make_linearizable(const std::string& name, uint32_t partitions,
                                  const std::string& replication = "3") {
  keyspace result;
  result.name = name;
  result.replication = parse_replication(replication).value();
  result.policy = conflict_policy::linearizable;
  result.partitions = partitions;
  result.hash_tags = result.layout.may_split = true;
  return result;
}

class placed_cluster {
public:
  /// It has a member in each of `data_centres`, and founds the keyspace.
  placed_cluster(const std::vector<std::string>& data_centres,
                 const keyspace& first, bool has_places = true) {
    epoch x;
    x.id = {1, 1};
    x.cluster = "test";
    for (const auto& name : data_centres)
      x.members.push_back(next_member(x, name));
    x.keyspaces = {first};
    view_ = std::make_shared<cluster_view>(std::make_shared<const epoch>(x));
    decide(found_keyspace{});
    if (has_places)
      return;
    // As in the last epoch of a release before 0.5.0.
    x = now();
    x.keyspaces.front().places = {};
    x.keyspaces.front().stale_reads_ms = 0;
    view_ = std::make_shared<cluster_view>(std::make_shared<const epoch>(x));
  }

  const cluster_view& view() const {
    return *view_;
  }
  const epoch& now() const {
    return view_->epoch();
  }
  const placed_keyspace& ks(const std::string& name = "default") const {
    return *view_->find_keyspace(name);
  }
  partition_members members(uint32_t id,
                            const std::string& name = "default") const {
    return partition_placement{view()}.members(ks(name), id);
  }
  /// By member: how many partitions it should lead.
  std::vector<uint32_t> leaders() const {
    std::vector<uint32_t> result(view_->members());
    for (const auto& k : view_->keyspaces())
      for (const auto& x : partition_ranges(k))
        ++result[members(x.id, k.name).voters.front()];
    return result;
  }

  /// Returns why the change is refused, or an empty string.
  std::string try_to_decide(const epoch_change& change) {
    auto made = make_next(now(), change);
    if (made.next)
      view_ = std::make_shared<cluster_view>(
        *view_, std::make_shared<const epoch>(std::move(*made.next)));
    return made.error;
  }
  void decide(const epoch_change& change) {
    CAF_REQUIRE_EQUAL(try_to_decide(change), "");
  }
  void begin_join(const std::string& data_centre) {
    decide(add_member{next_member(now(), data_centre)});
  }
  void finish_join() {
    decide(finish_change{view_->change()->member, view_->change()->since});
  }
  void end_pending_split(end_split::outcome what) {
    const auto& x = ks().layout;
    decide(end_split{
      "default", x.merge ? x.merge->era : x.pending.value().target.era, what});
  }
  void split() {
    decide(begin_split{"default"});
    end_pending_split(end_split::outcome::publish);
  }

private:
  static member next_member(const epoch& x, const std::string& data_centre) {
    return make_member("n" + std::to_string(100 + x.members.size()),
                       data_centre);
  }

  std::shared_ptr<const cluster_view> view_;
};

} // namespace covey::core::test
