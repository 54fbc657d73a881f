#include "covey/actors/survey/backup_register.hpp"

#include "covey/messages/burst.hpp"

#include <algorithm>
#include <chrono>
#include <random>
#include <utility>

namespace covey {

namespace {

constexpr const char* backup_row = "last-backup";
constexpr auto backup_row_timeout = std::chrono::seconds{3};
constexpr uint64_t backup_row_retry_ms = 10'000;
constexpr size_t max_backup_id_bytes = 64;
constexpr size_t max_backup_problem_bytes = 1000;
constexpr size_t max_standby_mark_bytes = 256;
constexpr int max_reported_gaps = 100;

void limit_points(const core::epoch& now, wire::BackupRecord::Points& x) {
  x.set_problem(x.problem().substr(0, max_backup_problem_bytes));
  auto given = std::move(*x.mutable_keyspaces());
  x.clear_keyspaces();
  for (auto& ks : given)
    if (now.find_keyspace(ks.name()) != nullptr
        && static_cast<size_t>(x.keyspaces_size()) < now.keyspaces.size()) {
      while (ks.gaps_size() > max_reported_gaps)
        ks.mutable_gaps()->RemoveLast();
      *x.add_keyspaces() = std::move(ks);
    }
}

} // namespace

backup_register::backup_register(const peer_surveyors& peers,
                                 node_context_ptr node, row_keeper_actor rows)
  : peers_(peers), node_(std::move(node)), rows_(std::move(rows)) {}

void backup_register::choose_cluster_id() {
  // The time comes first, so that the ID of an established cluster prevails.
  constexpr unsigned random_bits = 20;
  auto next = last_;
  next.set_cluster_id(node_->date_us() / 1000 << random_bits
                      | std::random_device{}() % (1U << random_bits));
  adopt(next);
}

bool backup_register::owes_cluster_id() const {
  if (!is_loaded_ || last_.cluster_id() != 0)
    return false;
  auto view = node_->newest_view();
  const auto& members = view->epoch().members;
  auto first = std::find_if(members.begin(), members.end(), core::votes);
  return first - members.begin() == node_->self;
}

wire::BackupRecord backup_register::changed_by(const backup_update& x) const {
  auto view = node_->newest_view();
  auto result = last_;
  if (const auto* update = std::get_if<mark_update>(&x.body)) {
    auto& marks = *result.mutable_standby_marks();
    for (const auto& mark : update->marks)
      if (mark.second.empty()
          || view->epoch().find_keyspace(mark.first) == nullptr)
        marks.erase(mark.first);
      else
        marks[mark.first] = mark.second.substr(0, max_standby_mark_bytes);
  } else if (const auto* report = std::get_if<points_report>(&x.body)) {
    limit_points(view->epoch(), *result.mutable_points() = report->points);
  } else {
    const auto& backup = std::get<completed_backup>(x.body);
    result.set_id(backup.id.substr(0, max_backup_id_bytes));
    result.set_keys(backup.keys);
    result.set_bytes(backup.bytes);
    result.set_incremental(backup.is_incremental);
    result.set_began_ms(backup.began_ms);
    result.set_completed_us(node_->date_us());
  }
  result.set_version(std::max(node_->date_us(), last_.version() + 1));
  return result;
}

void backup_register::record(const backup_update& x,
                             const std::function<void(bool)>& done) {
  if (!std::holds_alternative<cluster_id_request>(x.body))
    adopt(changed_by(x));
  else if (last_.cluster_id() == 0)
    choose_cluster_id();
  save(done);
}

void backup_register::merge(const wire::BackupRecord& x) {
  adopt_triggers(x.triggers());
  auto has_older_id
    = x.cluster_id() != 0
      && (last_.cluster_id() == 0 || x.cluster_id() < last_.cluster_id());
  if (x.version() <= last_.version() && !has_older_id)
    return;
  auto next = x.version() > last_.version() ? x : last_;
  next.set_cluster_id((has_older_id ? x : last_).cluster_id());
  *next.mutable_triggers() = last_.triggers();
  adopt(next);
  save([](bool) {});
}

void backup_register::send_to(core::member_index peer) const {
  if (last_.version() != 0 || last_.cluster_id() != 0
      || !last_.triggers().empty())
    peers_.send(peer, frame_kind::last_backup, last_.SerializeAsString());
}

void backup_register::tick(uint64_t now_ms) {
  trigger_reports reported;
  node_->cluster.new_triggers.lock()->Swap(&reported);
  adopt_triggers(reported);
  if (owes_cluster_id()) {
    choose_cluster_id();
    save([](bool) {});
  }
  if ((is_loaded_ && is_saved_) || now_ms < next_attempt_ms_)
    return;
  next_attempt_ms_ = now_ms + backup_row_retry_ms;
  if (is_loaded_)
    save([](bool) {});
  else
    load();
}

void backup_register::adopt(const wire::BackupRecord& x) {
  last_ = x;
  *node_->cluster.backup.lock() = x;
  auto& out = node_->worker.counters;
  const auto& points = x.points();
  out.last_backup_s
    = std::max(x.completed_us() / 1'000'000, points.newest_ms() / 1000);
  out.archiver_failing = points.problem().empty() ? 0 : 1;
  out.oldest_point_s = (points.oldest_ms() + 999) / 1000;
  out.newest_point_s = points.newest_ms() / 1000;
  out.point_deadline_s = points.deadline_ms() / 1000;
  peers_.broadcast(frame_kind::last_backup, x.SerializeAsString());
}

void backup_register::adopt_triggers(const trigger_reports& news) {
  wire::BackupRecord changes;
  *changes.mutable_triggers() = merge_triggers(news, *last_.mutable_triggers());
  if (changes.triggers().empty())
    return;
  merge_triggers(changes.triggers(),
                 *node_->cluster.backup.lock()->mutable_triggers());
  is_saved_ = false;
  peers_.broadcast(frame_kind::last_backup, changes.SerializeAsString());
}

void backup_register::load() {
  peers_.self->request(rows_, backup_row_timeout, kept_rows_query{{backup_row}})
    .then(
      [this](const kept_rows& found) {
        is_loaded_ = true;
        wire::BackupRecord stored;
        if (!found.rows.empty() && parse(found.rows.front().second, stored))
          merge(stored);
      },
      [](const caf::error&) {
        // A later tick tries again.
      });
}

void backup_register::save(const std::function<void(bool)>& done) {
  // A report that arrives during the write needs another one.
  is_saved_ = true;
  auto finish = [this, done](bool written) {
    is_saved_ = is_saved_ && written;
    done(written);
  };
  peers_.self
    ->request(rows_, backup_row_timeout,
              kept_rows{{{backup_row, last_.SerializeAsString()}}})
    .then(finish, [finish](const caf::error&) {
      finish(false);
    });
}

} // namespace covey
