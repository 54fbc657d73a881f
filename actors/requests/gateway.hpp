// The gateway: what clients talk to. Admission, deadline, validation.

#pragma once

#include "covey/actors/node/grouped.hpp"
#include "covey/actors/node/node_context.hpp"
#include "covey/actors/node/planted_bug.hpp"
#include "covey/actors/requests/request_latencies.hpp"
#include "covey/actors/requests/request_table.hpp"
#include "covey/core/changes/move_plan.hpp"
#include "covey/core/changes/replacement_pace.hpp"
#include "covey/core/changes/vacancies.hpp"
#include "covey/core/flow/answer_forecast.hpp"
#include "covey/core/flow/answer_window.hpp"
#include "covey/core/flow/hot_keys.hpp"
#include "covey/core/flow/load_limit.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/loop_actor.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace covey {

/// Knows from where another process is connected. CAF's middleman does.
using connection_guide = caf::typed_actor<caf::replies_to<
  caf::get_atom, caf::node_id>::with<caf::node_id, std::string, uint16_t>>;

struct gateway_config {
  uint32_t max_requests = 20'000;
  uint64_t max_bytes = 256ull << 20;
  uint32_t client_credit = 4'096;
  /// Answers sent to one client and not taken.
  uint64_t client_answer_bytes = 16ull << 20;
  /// A session whose answers are not taken for this long ends.
  uint64_t client_patience_us = 30'000'000;
  uint32_t max_clients = 10'000;
  /// Requests for the node's status under way.
  uint32_t max_statuses = 256;
  size_t max_key_bytes = 1'024;
  size_t max_value_bytes = 1 << 20;
  /// Of a key with several values, all of them together.
  size_t max_record_bytes = 4 << 20;
  uint32_t max_page_bytes = 1 << 20;
  uint64_t default_timeout_us = 5'000'000;
  uint64_t max_timeout_us = 600'000'000;
  /// A burst of bytes to one client at most.
  size_t burst_bytes = 256 << 10;
  /// Source of request ids for clients that give none.
  uint64_t seed = 0;
  /// For the status: "fsync" or "periodic", and the version of the program.
  std::string durability = "fsync";
  std::string version;
  core::replacement_pace_config replacements;
  /// Where it counts how long requests took. Of one gateway at a time.
  std::shared_ptr<request_latencies> latencies
    = std::make_shared<request_latencies>();
  /// Null: addresses of clients are not told.
  connection_guide connections;
  planted_bug planted = planted_bug::none;
};

struct gateway_state {
  using put_promise = caf::typed_response_promise<wire::PutReply>;
  using get_promise = caf::typed_response_promise<wire::GetReply>;
  using scan_promise = caf::typed_response_promise<wire::ScanReply>;
  using member_promise = caf::typed_response_promise<wire::MemberReply>;

  explicit gateway_state(local_gateway_actor::pointer ptr) : self(ptr) {}

  /// Where the answer to a request goes.
  struct in_flight {
    /// Key of `sessions`, zero for a single request with a promise.
    uint64_t session = 0;
    uint64_t client_id = 0;
    size_t bytes = 0;
    client_verb verb = client_verb::put;
    /// What a scan asks for; zero for a get.
    uint64_t page_bytes = 0;
    uint64_t taken_us = 0;
    uint64_t deadline_us = 0;
    /// Of its keyspace.
    keyspace_latencies* latencies = nullptr;
    /// Or an actor of this node.
    std::variant<std::monostate, put_promise, get_promise, scan_promise,
                 client_asker_actor>
      promise;
  };

  struct session {
    client_session_actor handle;
    uint32_t in_flight = 0;
    std::string out;
    core::reads_under_way reads;
    core::answer_window window;
    /// Counts `out` and what the window has under way.
    core::answer_charge charge;
    /// What the client says of itself, since when, and how often it has asked
    /// for each client_verb.
    std::string agent;
    uint64_t since_us = 0;
    std::array<uint64_t, 4> asked{};
    uint64_t failed = 0;
    uint64_t bytes_in = 0;
    uint64_t bytes_out = 0;
  };

  // gateway.cpp
  void burst(const std::string& bytes);
  /// One request of a session's burst, or of a promise.
  template <class Request>
  void take(Request& in, in_flight x);
  void admit(client_op op, const std::string& keyspace, in_flight x);
  void submit(client_op op, in_flight x);
  /// Requests of an actor of this node, which names keyspaces by their ids.
  void take(client_ops& ops);
  void answers(client_answers& batch);
  void note_load(const in_flight& x, errc code, uint64_t now_us);
  void deliver(in_flight& x, client_answer& a);
  void flush();

  // gateway_admission.cpp
  void fill(wire::PutRequest& in, client_op& out);
  void fill(wire::GetRequest& in, client_op& out);
  void fill(wire::ScanRequest& in, client_op& out);
  /// Validates and admits; errc::none if `op` may go to a coordinator.
  errc check(client_op& op, const std::string& keyspace, std::string& text);
  /// A deadline of the sender on our clock of deadlines. Who has greeted knows
  /// that one; others go by the date.
  uint64_t own_deadline(uint64_t deadline_us) const;
  /// What `named` says LOCAL levels mean, if that is not what they mean here. A
  /// client may name one where nobody is: then it is ours.
  std::string other_data_centre(std::string& named) const;
  /// Which limit has no room for `op`; empty if all have.
  std::string crowded(const client_op& op, const session* from) const;
  std::string crowded_reads(const client_op& op, const session* from) const;

  // gateway_session.cpp
  void hello(const wire::ClientHello& hello);
  void forget(const caf::actor_addr& client);
  /// `total`: bytes of our bursts that the client has taken since its welcome.
  void taken(session& s, uint64_t total);
  void append(uint64_t id, session& s, client_answer& a);
  void send(session& s);
  /// Ends the sessions that are in `overrun`.
  void drop_overrun();
  void drop(uint64_t id);
  void tick();

  // gateway_status.cpp
  /// Answers once the engine's figures are here. Those who ask meanwhile share
  /// them; more than `max_statuses` are refused.
  caf::typed_response_promise<wire::StatusReply>
  ask_status(const wire::StatusRequest& in);
  wire::StatusReply status(const statistic_list& engine) const;

  // gateway_clients.cpp
  /// Delivers `out` once it tells of each client.
  void tell_clients(wire::StatusReply out,
                    caf::typed_response_promise<wire::StatusReply> promise);

  // gateway_ring.cpp
  wire::RingReply ring(const wire::RingRequest& in) const;

  // gateway_status.cpp
  caf::typed_response_promise<wire::RepairReply>
  ask_repair(const wire::RepairRequest& in);

  // gateway_epochs.cpp
  /// The member that could not read epochs of `format`; null if all can.
  const core::member* too_old_for(uint32_t format) const;
  /// The most that the dates of two members may differ by now.
  uint64_t dates_differ_us() const;
  /// Whether all members that are up go by this epoch, or a later one.
  bool all_go_by(uint64_t epoch) const;
  /// What was written before the answer is gone then, and what is written after
  /// it counts, wherever.
  void answer_delayed();
  /// Has the keeper decide on `change`, or only look at it; without one `error`
  /// is the outcome. Zero: the default deadline.
  void propose(std::optional<core::epoch_change> change,
               const std::string& error, bool dry_run, uint64_t deadline_us,
               const std::function<void(const epoch_outcome&)>& done);
  caf::typed_response_promise<wire::KeyspaceReply>
  change_keyspace(const wire::KeyspaceRequest& in);
  /// `format`: what the epoch needs that was asked for.
  void answer_keyspace(const std::string& keyspace,
                       const epoch_outcome& outcome, uint32_t format,
                       wire::KeyspaceReply out,
                       caf::typed_response_promise<wire::KeyspaceReply> to);

  // gateway_members.cpp
  uint64_t now_ms() const;
  void adopt(view_ptr next);
  /// Places for new members that are left.
  size_t places_left() const;
  /// The member that has to forget removed ones before more can come.
  const std::string& awaited() const;
  /// Where the next one may stand; none: after all others.
  std::optional<core::vacancy> vacancy() const;
  member_promise change_members(const wire::MemberRequest& in);
  void answer_members(const wire::MemberRequest& in,
                      const epoch_outcome& outcome, member_promise promise);
  /// Gives `done` what moves, with estimates of bytes.
  using move_rows = google::protobuf::RepeatedPtrField<wire::MemberReply::Move>;
  void estimate(const core::move_counts& moves,
                const std::shared_ptr<const core::epoch>& epoch,
                std::function<void(const move_rows&)> done);
  wire::MoveRateReply set_move_rate(const wire::MoveRateRequest& in) const;

  local_gateway_actor::pointer self;
  gateway_config config;
  node_context_ptr node;
  view_ptr view;
  std::vector<coordinator_actor> coordinators;
  flusher_actor flusher;
  epoch_keeper_actor keeper;
  /// Null until it has started.
  anti_entropy_actor repairs;
  /// What the gossiper believes; never null.
  liveness_ptr liveness = std::make_shared<core::liveness_view>();
  core::vacancies vacancies;
  core::replacement_pace replacements;
  /// By a number of our own: actor ids of different processes may collide.
  std::map<uint64_t, session> sessions;
  std::map<caf::actor_addr, uint64_t> session_numbers;
  uint64_t last_session = 0;
  request_table<in_flight> table;
  uint64_t bytes_in_flight = 0;
  core::load_limit load;
  core::answer_average average;
  core::reads_under_way reads;
  core::hot_keys hot;
  std::vector<std::vector<client_op>> to_coordinators;
  grouped<client_asker_actor, client_answer> to_local;
  std::vector<uint64_t> dirty;
  /// Sessions that do not even take their refusals.
  std::vector<uint64_t> overrun;
  std::mt19937_64 random;
  struct waiting_status {
    uint64_t id = 0;
    bool clients = false;
    caf::typed_response_promise<wire::StatusReply> promise;
  };
  std::vector<waiting_status> statuses;
  /// Given once all go by this epoch, or then.
  struct delayed_answer {
    uint64_t epoch = 0;
    uint64_t latest_us = 0;
    std::function<void()> give;
  };
  std::vector<delayed_answer> delayed;
  /// Answers that wait for the addresses of clients.
  std::shared_ptr<uint32_t> lookups = std::make_shared<uint32_t>(0);
  /// Answers about members that wait for the engine's figures.
  uint32_t estimates = 0;
  bool armed = false;
  bool draining = false;
  uint64_t started_us = 0;
  caf::typed_response_promise<bool> drained;
  // Reused, so that their memory is.
  wire::PutRequest put_in;
  wire::GetRequest get_in;
  wire::ScanRequest scan_in;
  wire::PutReply put_out;
  wire::GetReply get_out;
  wire::ScanReply scan_out;
  wire::Taken taken_in;

  static inline constexpr const char* name = "gateway";
};

/// Spawn with `sys.spawn(gateway, config, node, coordinators, flusher,
/// keeper)`.
local_gateway_actor::behavior_type
gateway(loop_pointer<local_gateway_actor, gateway_state> self,
        const gateway_config& config, const node_context_ptr& node,
        const std::vector<coordinator_actor>& coordinators,
        const flusher_actor& flusher, const epoch_keeper_actor& keeper);

} // namespace covey
