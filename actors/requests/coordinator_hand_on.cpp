// Puts for other data centres: one copy goes to each, and on from there.

#include "covey/actors/requests/coordinator.hpp"

namespace covey {

std::optional<uint8_t>
coordinator_state::carrier_to(const request& r, core::home_set near) const {
  if (core::count(near) < 2)
    return std::nullopt;
  for (uint8_t i = 0; i < r.home_count(); ++i)
    // Older versions would keep it to themselves.
    if (core::contains(near, i) && takes_writes(r.list[i])
        && liveness->epoch_format(r.list[i]) >= core::emptied_epoch_format)
      return i;
  return std::nullopt;
}

void coordinator_state::write_to_one(const request& r, uint8_t home,
                                     const std::string& bytes) {
  auto write = op_for(r, home, replica_write{}, asking);
  write.as<replica_write>().record = bytes;
  ask(r, home, std::move(write));
}

void coordinator_state::write_to(request& r, core::home_set homes,
                                 const std::string& bytes) {
  auto& put = r.as<pending_put>();
  for (uint8_t i = 0; i < r.home_count(); ++i) {
    if (!core::contains(homes, i))
      continue;
    if (one_data_centre_) {
      write_to_one(r, i, bytes);
      continue;
    }
    const auto& data_centre = view->at(r.list[i]).data_centre;
    core::home_set near = 0;
    for (uint8_t j = i; j < r.home_count(); ++j)
      if (core::contains(homes, j)
          && view->at(r.list[j]).data_centre == data_centre)
        near |= core::only(j);
    auto far = data_centre != node->me().data_centre
               && config.planted != planted_bug::two_copies_cross;
    auto carrier = far ? carrier_to(r, near) : std::nullopt;
    if (!carrier) {
      write_to_one(r, i, bytes);
      continue;
    }
    homes &= ~near;
    auto write = op_for(r, *carrier, replica_write{}, asking);
    write.as<replica_write>().record = bytes;
    for (uint8_t j = 0; j < r.home_count(); ++j)
      if (core::contains(near, j) && j != *carrier) {
        put.handed_on |= core::only(j);
        if (config.planted == planted_bug::trust_carrier)
          put.progress.durable(j);
        write.as<record_transfer>().hand_on.emplace_back(
          view->at(r.list[j]).id, r.ticket_for(j, handing_on).pack());
      }
    ask(r, *carrier, std::move(write));
  }
}

void coordinator_state::go_around(request& r) {
  auto& put = r.as<pending_put>();
  const auto* phase = std::get_if<pending_put::replicating>(&put.phase);
  if (phase == nullptr || phase->record.empty()
      || now_us_ < r.started_us + config.put_patience_us / 2)
    return;
  auto waits = put.handed_on & put.progress.unsettled();
  put.handed_on = 0;
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (core::contains(waits, i) && reachable(r.list[i]))
      write_to_one(r, i, phase->record);
}

void coordinator_state::hand_on(replica_ops& ops) {
  now_us_ = node->wall_us();
  std::vector<std::vector<replica_op>> to(links.size());
  replica_answers refused;
  refused.from = node->self;
  for (auto& op : ops.ops) {
    auto m = view->member_of(op.as<record_transfer>().hand_on.front().first);
    op.as<record_transfer>().hand_on.clear();
    if (m && *m != node->self && *m < links.size() && links[*m] != nullptr)
      to[*m].push_back(std::move(op));
    else
      refused.answers.push_back(refusal(op.id, errc::unavailable));
  }
  for (size_t m = 0; m < to.size(); ++m)
    if (!to[m].empty())
      self->send(links[m], replica_ops{ops.from, std::move(to[m])});
  if (!refused.answers.empty())
    self->send(ops.from, std::move(refused));
}

} // namespace covey
