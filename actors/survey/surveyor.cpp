#include "covey/actors/survey/surveyor.hpp"

#include "covey/actors/node/clock_ms.hpp"
#include "covey/actors/survey/member_report.hpp"
#include "covey/messages/burst.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <utility>

namespace covey {

namespace {

/// The admin actor itself waits 2 s for the engine's figures.
constexpr uint64_t survey_timeout_ms = 3'000;
constexpr auto own_status_timeout = std::chrono::seconds{3};
constexpr auto slow_log_timeout = std::chrono::milliseconds{500};
/// So many readers of one node cost no more than one.
constexpr uint64_t survey_lifetime_ms = 2'000;
/// Likewise for the surveys of many nodes.
constexpr uint64_t report_lifetime_ms = 1'000;
constexpr size_t max_survey_readers = 256;
/// Far above what `member_report` makes.
constexpr size_t max_report_bytes = 8 << 20;

} // namespace

uint64_t surveyor_state::now_ms() const {
  return clock_ms(self_->clock());
}

std::string surveyor_state::id_of(core::member_index m) const {
  return core::to_string(node_->newest_view()->at(m).id);
}

caf::result<survey_ptr> surveyor_state::survey() {
  if (now_ms() < last_survey_expiry_ms_)
    return last_survey_;
  if (round_ && round_->readers.size() >= max_survey_readers)
    return survey_ptr{};
  auto reader = self_->make_response_promise<survey_ptr>();
  if (!round_)
    begin_round();
  round_->readers.push_back(reader);
  finish_if_due();
  return reader;
}

void surveyor_state::begin_round() {
  round_ = round{};
  // No earlier round, even of an earlier process, had this ID.
  round_->id = node_->wall_us();
  round_->deadline_ms = now_ms() + survey_timeout_ms;
  round_->awaited.insert(node_->self);
  for (const auto& [member, link] : peers_.links)
    round_->awaited.insert(member);
  wire::SurveyRequest request;
  request.set_id(round_->id);
  peers_.broadcast(frame_kind::survey_request, request.SerializeAsString());
  report_to(node_->self, round_->id);
}

void surveyor_state::finish_if_due() {
  if (!round_ || (!round_->awaited.empty() && now_ms() < round_->deadline_ms))
    return;
  auto& found = round_->found;
  found.last_backup = backups_->last();
  last_survey_ = found.status.members().empty()
                   ? nullptr
                   : std::make_shared<const cluster_survey>(std::move(found));
  last_survey_expiry_ms_ = now_ms() + survey_lifetime_ms;
  for (auto& reader : round_->readers)
    reader.deliver(last_survey_);
  round_.reset();
}

void surveyor_state::take(const gossip_frame& in) {
  if (in.kind == frame_kind::survey_request) {
    if (wire::SurveyRequest request; parse(in.message, request))
      report_to(in.peer, request.id());
  } else if (in.kind == frame_kind::last_backup) {
    if (wire::BackupRecord record; parse(in.message, record))
      backups_->merge(record);
  } else if (wire::MemberReport report;
             round_ && parse(in.message, report, max_report_bytes)
             && report.id() == round_->id
             && round_->awaited.erase(in.peer) > 0) {
    round_->found.reports[id_of(in.peer)] = std::move(report);
    finish_if_due();
  }
}

void surveyor_state::report_to(core::member_index m, uint64_t id) {
  auto is_reading = !requests_.empty();
  requests_[m] = id;
  if (is_reading)
    return;
  if (now_ms() < own_report_expiry_ms_)
    return send_reports();
  self_->request(with_.gateway, own_status_timeout, wire::StatusRequest{})
    .then(
      [this](wire::StatusReply& status) {
        if (status.code() == 0)
          read_slow_log(std::move(status));
        else
          requests_.clear();
      },
      [this](const caf::error&) {
        requests_.clear();
      });
}

void surveyor_state::read_slow_log(wire::StatusReply status) {
  own_status_ = std::move(status);
  auto finish = [this](slow_command_list slow) {
    own_report_ = member_report(*node_, own_status_, std::move(slow));
    load_.report(*node_, now_ms(), own_report_);
    own_report_expiry_ms_ = now_ms() + report_lifetime_ms;
    send_reports();
    finish_if_due();
  };
  if (!with_.slow_log)
    return finish({});
  self_
    ->request(with_.slow_log, slow_log_timeout, slow_log_atom::value,
              max_reported_slow_commands)
    .then(finish, [finish](const caf::error&) {
      finish({});
    });
}

void surveyor_state::send_reports() {
  for (auto [member, id] : std::exchange(requests_, {})) {
    own_report_.set_id(id);
    if (member != node_->self) {
      peers_.send(member, frame_kind::member_report,
                  own_report_.SerializeAsString());
    } else if (round_) {
      round_->awaited.erase(member);
      round_->found.status = own_status_;
      round_->found.reports[id_of(member)] = own_report_;
    }
  }
}

surveyor_actor::behavior_type
surveyor_state::start(const node_context_ptr& node,
                      const surveyor_collaborators& with) {
  node_ = node;
  with_ = with;
  backups_.emplace(peers_, node, with.rows);
  backups_->tick(now_ms());
  return {
    [this](survey_atom) {
      return survey();
    },
    [this](const backup_update& in) {
      auto stored = self_->make_response_promise<bool>();
      backups_->record(in, [stored](bool written) mutable {
        stored.deliver(written);
      });
      return stored;
    },
    [this](const gossip_frame& in) {
      take(in);
    },
    [this](peer_up_atom, uint16_t peer, gossip_link_actor& link) {
      peers_.links[peer] = std::move(link);
      backups_->send_to(peer);
    },
    [this](peer_down_atom, uint16_t peer) {
      peers_.links.erase(peer);
      if (round_)
        round_->awaited.erase(peer);
    },
    [this](tick_atom) {
      finish_if_due();
      backups_->tick(now_ms());
      load_.tick(*node_, now_ms());
      if (now_ms() >= last_survey_expiry_ms_)
        last_survey_ = nullptr;
    },
  };
}

surveyor_actor::behavior_type
surveyor(surveyor_actor::stateful_pointer<surveyor_state> self,
         const node_context_ptr& node, const surveyor_collaborators& with) {
  return self->state.start(node, with);
}

} // namespace covey
