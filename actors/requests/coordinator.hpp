// The coordinator: requests in flight on behalf of clients.

#pragma once

#include "covey/actors/node/grouped.hpp"
#include "covey/actors/node/node_context.hpp"
#include "covey/actors/requests/coordinator_config.hpp"
#include "covey/actors/requests/pending_request.hpp"
#include "covey/actors/requests/repairs_in_flight.hpp"
#include "covey/actors/requests/unsent_gets.hpp"
#include "covey/actors/requests/update_runner.hpp"
#include "covey/actors/requests/waiting_room.hpp"
#include "covey/core/changes/slowdown.hpp"
#include "covey/core/flow/share_limit.hpp"
#include "covey/core/flow/token_bucket.hpp"
#include "covey/core/flow/usual_latency.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/loop_actor.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <array>
#include <functional>
#include <map>
#include <optional>
#include <queue>
#include <string>
#include <unordered_map>
#include <vector>

namespace covey {

struct coordinator_state {
  explicit coordinator_state(coordinator_actor::pointer ptr) : self(ptr) {}

  // coordinator.cpp
  void start(client_ops& ops);
  void on_answers(replica_answers& answers);
  void tick();
  void reach(core::member_index m, const replica_actor& link);

  // coordinator_hand_on.cpp
  /// Another node's writes, for homes near this one.
  void hand_on(replica_ops& ops);

  // coordinator.cpp
  /// A member can no longer be reached: what it was asked fails. The link says
  /// so too, unless it has crashed.
  void lose(core::member_index m);
  /// Sends all that was gathered.
  void flush();

  // coordinator_epoch.cpp
  void adopt(view_ptr next);

  // coordinator_scan.cpp
  /// Of its own gets.
  void on_own_answers(client_answers& answers);

  // coordinator_latency.cpp
  /// Reads from one more home where those asked take longer than usual.
  void hurry();

  coordinator_actor::pointer self;
  coordinator_config config;
  node_context_ptr node;
  /// Of the newest epoch that has come.
  view_ptr view;
  /// Replicas of this node by shard, links by member; null while down.
  std::vector<replica_actor> replicas;
  std::vector<replica_actor> links;
  /// What the gossiper believes; never null.
  liveness_ptr liveness = std::make_shared<core::liveness_view>();
  bool armed = false;

  static inline constexpr const char* name = "coordinator";

private:
  using request = pending_request;
  /// Level, count, homes, and which of them are those of before and after.
  using requirement_key = std::array<uint32_t, 6>;
  enum purpose : uint8_t {
    asking = 0,
    repairing = 1,
    /// A fallback keeps a hint; the place is the fallback's.
    hinting = 2,
    /// The shard here keeps one; the place is that of the home.
    keeping = 3,
    forwarding = 4,
    /// As `asking`, but a neighbour of the home hands it on.
    handing_on = 5,
  };

  // Functions that take a `live_request` may end the request; those that take a
  // `request&` leave it alive.

  // coordinator.cpp
  void start_one(const client_asker_actor& from, client_op& op);
  /// Plans `op` under the newest view, or refuses it.
  void begin(live_request r, client_op& op);
  /// Ends the request: late answers find nothing.
  void forget(live_request r);
  template <class F>
  void for_each(F f) {
    table_.each([&](const ticket&, request& r) {
      f(live_request{&r});
    });
  }
  /// One more, since those asked are silent.
  void ask_another(live_request r);

  // coordinator_homes.cpp
  /// Makes room for the members of the view.
  void grow();
  /// Keyspace and homes of `r` in the newest view; false if it has none.
  bool find_homes(request& r, uint32_t keyspace);
  const core::requirement* requirement_for(const request& r);
  /// The data centre that LOCAL levels mean.
  const std::string& local_to(const request& r) const;
  bool reachable(core::member_index m) const;
  /// To be called when members or what is known of them have changed.
  void look_at_formats();
  /// Reachable, and neither suspected nor behind with its disk.
  bool takes_writes(core::member_index m) const;
  core::home_set unreachable_homes(const request& r) const;
  /// Whether a home that was never reached may come any moment: then `r` has no
  /// reason to fail yet.
  bool homes_may_come(const request& r) const;
  /// `r` has asked nobody, and is planned anew once one has come, or none will.
  void await_homes(live_request r);
  void look_at_arrivals(std::optional<core::member_index> come);
  std::optional<uint8_t> own_place(const request& r) const;
  /// This node's place among the fallbacks.
  std::optional<uint8_t> own_fallback(const request& r) const;
  replica_op op_for(const request& r, uint8_t place,
                    decltype(replica_op::body) body, purpose why) const;
  void ask(const request& r, uint8_t place, replica_op op);
  void ask_here(const request& r, replica_op op);

  // coordinator_answers.cpp
  void answer(const request& r, client_answer a);
  /// Of `requests`, newest first, those that a context tells of: `seen` covers
  /// them, and copies may still arrive somewhere.
  std::vector<core::executed_request>
  recent(const request& r, std::vector<core::executed_request> requests,
         const core::context& seen) const;
  /// What is no request yet: nothing was done for it here.
  void refuse(const client_asker_actor& from, const client_op& op, errc code);
  /// Before `r` has asked anybody, under its newest plan.
  void refuse(const request& r, const client_op& op, errc code,
              std::string text = {});
  void send(const client_asker_actor& to, uint64_t id, client_verb verb,
            client_answer a);
  /// `verb`: what the homes in `homes` did, or are.
  std::string describe(const request& r, const core::requirement& need,
                       core::home_set homes,
                       const char* verb = "answered") const;
  /// The deadline is over.
  void expire(live_request r);

  // coordinator_epoch.cpp (docs/internals/design/epochs.md)
  void forget_views();
  /// The homes of a slot that it reads or writes have changed since its plan.
  bool is_outdated(const request& r) const;
  /// Under the newest view; answers to the plan before are not waited for.
  void plan_anew(live_request r);
  void read_anew(live_request r);
  void replicate_anew(live_request r);
  /// A put that nobody has executed, as if it came now.
  void put_anew(live_request r);
  /// `a`, to `asked`, says that a home knows a later epoch, and `r` has to wait
  /// for that.
  static bool has_to_wait(const request& r, const ticket& asked,
                          const replica_answer& a);
  void await_epoch(live_request r);
  /// An answer to an earlier plan of `r`, by member `from`.
  void earlier_answer(live_request r, const ticket& asked,
                      core::member_index from, const replica_answer& a);

  // coordinator_put.cpp
  /// Executes it here; `parked`: as a fallback.
  void start_put(live_request r, client_op& op, const core::requirement& need,
                 bool parked);
  void put_answer(live_request r, const ticket& asked, replica_answer& a);
  /// The shard here has given it a version. False if the homes have changed
  /// since its plan: it has to be planned anew.
  bool commit(request& r, replica_answer& a);
  void refused_here(live_request r, replica_answer& a);
  void replicate(request& r, const std::string& bytes);

  // coordinator_hand_on.cpp
  /// Sends these homes the record of a put: one copy to each other data centre.
  void write_to(request& r, core::home_set homes, const std::string& bytes);
  void write_to_one(const request& r, uint8_t home, const std::string& bytes);
  /// The home in `near` that hands on to the others, if one does.
  std::optional<uint8_t> carrier_to(const request& r,
                                    core::home_set near) const;
  /// Sends the record itself where the neighbours take too long.
  void go_around(request& r);

  // coordinator_put.cpp
  /// Sees to the homes that need a stand-in, and concludes.
  void go_on(live_request r);
  /// Answers the client once there is something to say, and ends the request
  /// once nothing is left to do.
  void conclude(live_request r);

  // coordinator_update.cpp
  void start_update(const request& r, client_op& op);
  /// Queues a command whose result answers the client of `r`.
  void submit_update(const request& r, core::update_command command);
  /// Whether a contested get or put at this level is settled by a round.
  bool orders_with_updates(const request& r,
                           const core::requirement& need) const;
  /// True if the put is contested, and a round will answer its client.
  bool reorder_put(request& r);
  update_route route_update(uint32_t keyspace, const std::string& key,
                            const core::update_command& command);
  /// Collects the runner's output. True if the runner has more to do.
  bool advance_updates();

  // coordinator_forward.cpp
  void start_forward(live_request r, client_op& op);
  /// Where it is to go next, if anywhere; counts as sent there.
  std::optional<uint8_t> next_coordinator(request& r) const;
  std::optional<uint8_t> next_fallback(request& r) const;
  /// Until when `place` may begin the put that it is sent: then another one is
  /// asked.
  uint64_t begins_by(request& r) const;
  void hand_to(live_request r, uint8_t place);
  void forward_answer(live_request r, const ticket& asked, replica_answer& a);

  // coordinator_hints.cpp
  /// Gives stand-ins to the homes that cannot take the put now. False if the
  /// level is out of reach.
  bool plan_stand_ins(request& r) const;
  bool stand_in_for(request& r, core::home_set avoided) const;
  /// `put_core::here` if there is none left.
  uint8_t pick_fallback(const request& r, uint8_t home) const;
  bool counts(const request& r, uint8_t home, core::member_index by) const;
  /// Sees to the homes that need a stand-in.
  void attend(request& r);
  /// Deadline of a hint: what its client has given up is owed to the home all
  /// the same.
  uint64_t owed_until() const;
  void send_hint(const request& r, uint8_t home, uint8_t place);
  void lose_patience(live_request r);
  /// Its client is answered: it lives on for the homes that lack it.
  void linger(request& r) const;
  void expire_put(live_request r);

  // coordinator_get.cpp
  void start_get(live_request r, const core::requirement& need);
  /// `joined`: gets that wait for its reads already.
  void start_reading(live_request r, const core::requirement& need,
                     std::vector<ticket> joined = {});
  void get_answer(live_request r, const ticket& asked, replica_answer& a);
  void get_action(live_request r, const core::get_core::action& what);
  void answer_get(request& r);
  void expire_get(live_request r);
  /// Answers a read, and the gets that joined it.
  void answer_readers(request& r, client_answer a);
  /// `a` failed because this node has no memory for more answers: another
  /// home's would not fit either.
  bool out_of_room(const replica_answer& a) const;
  void refuse_answer(live_request r, const replica_answer& a);
  /// What a read whose level cannot be met is answered.
  static errc code_of_failed_read(const request& r, errc otherwise);
  /// `expires_at_ms` as in client_answer.
  void visible_values(const request& r, const core::record& rec,
                      std::vector<std::string>& out,
                      std::vector<uint64_t>& expires_at_ms) const;
  void fill_get_answer(const request& r, const core::record& rec,
                       client_answer& a) const;
  std::string context_of(const request& r, const core::record& rec) const;

  // coordinator_join.cpp
  static uint64_t hash_of(const request& r);
  /// True if `r` waits for the reads of another get from now on.
  bool join(request& r);
  /// Those that wait for the reads of `r`, which will bring nothing: they read
  /// for themselves.
  void read_apart(request& r);

  // coordinator_repair.cpp
  void repair(request& r, uint8_t place, bool awaited);
  void repair_answer(live_request r, const ticket& asked,
                     const replica_answer& a);
  /// Others that wait for repairs of `r`, which is forgotten, repair
  /// themselves.
  void leave_repairs(request& r);
  /// A home that has lost its disk answers no reads, but takes what they found.
  void refill(const request& r);

  // coordinator_scan.cpp
  void start_scan(live_request r, const client_op& op, core::requirement need);
  void scan_answer(live_request r, const ticket& asked, replica_answer& a);
  void scan_action(live_request r, const core::scan_core::action& what);
  /// Gets those rows that the pages cannot tell; false if there are none.
  bool read_again(const request& r, pending_scan& scan);
  void got_again(const ticket& scanned, size_t row, client_answer& a);
  scan_entry entry_of(const request& r, const core::record& rec) const;
  void answer_scan(request& r);

  // coordinator_latency.cpp
  /// How long a member takes, in microseconds; 0 if nothing is known.
  uint64_t latency_of(core::member_index m) const;
  core::home_order order_of(const request& r) const;
  void note_latency(core::member_index m, uint64_t since_us);
  /// The same of writes, until they are on its disk.
  void note_durable(core::member_index m, uint64_t since_us);
  /// Homes that a get that is over does not wait for any more.
  void note_unanswered(const request& r);
  void expect_answers(const request& r);
  void update_usual();
  /// Tells those that copy slots when requests become slower.
  void watch_slowdown();

  std::optional<update_runner> updates_;
  /// Its gets for scans: whose, and which row.
  std::unordered_map<uint64_t, std::pair<ticket, size_t>> scan_gets_;
  uint64_t last_own_request_ = 0;

  request_table<request> table_;
  /// Those that requests in flight were planned under.
  std::vector<view_ptr> earlier_;
  /// Of epochs that are not known here yet.
  waiting_room<client_asker_actor, client_op> early_;
  /// Requests that wait for homes that were never reached.
  std::vector<ticket> await_homes_;
  /// Hints for members that are up, but slow.
  std::vector<core::token_bucket> spare_;
  unsent_gets unsent_;
  repairs_in_flight repairs_{0};
  // By member.
  /// Until when its first session is waited for.
  std::vector<uint64_t> arrives_by_us_;
  std::vector<core::usual_latency> latencies_;
  /// Smoothed as latencies are; 0 if nothing is known.
  std::vector<uint64_t> durable_after_us_;
  /// What nearly all answers take at most; the maximum if nothing is known.
  std::vector<uint64_t> usual_us_;
  core::slowdown slowdown_;
  /// Of 10 gets one may read more than the level needs.
  core::share_limit extra_reads_{10, 100};
  /// Gets by when they will have taken longer than usual.
  std::priority_queue<std::pair<uint64_t, uint64_t>,
                      std::vector<std::pair<uint64_t, uint64_t>>,
                      std::greater<>>
    unusual_;
  bool hurrying_ = false;
  /// Of the message that is handled.
  uint64_t now_us_ = 0;
  uint64_t aged_us_ = 0;
  /// Requirements of clusters with one data centre.
  std::map<requirement_key, std::optional<core::requirement>> known_;
  std::optional<core::requirement> computed_;
  bool one_data_centre_ = false;
  std::vector<std::vector<replica_op>> to_replicas_;
  std::vector<std::vector<replica_op>> to_links_;
  grouped<client_asker_actor, client_answer> to_clients_;

  friend coordinator_actor::behavior_type
  coordinator(loop_pointer<coordinator_actor, coordinator_state>,
              const coordinator_config&, const node_context_ptr&,
              const std::vector<replica_actor>&);
};

/// Spawn with `sys.spawn(coordinator, config, node, replicas)`; links announce
/// themselves with `peer_up`.
coordinator_actor::behavior_type
coordinator(loop_pointer<coordinator_actor, coordinator_state> self,
            const coordinator_config& config, const node_context_ptr& node,
            const std::vector<replica_actor>& replicas);

} // namespace covey
