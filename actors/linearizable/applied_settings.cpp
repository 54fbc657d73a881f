#include "covey/actors/linearizable/applied_settings.hpp"

#include "covey/actors/linearizable/replica_rows.hpp"
#include "covey/core/linearizable/rows/row_format.hpp"

namespace covey {

void applied_settings::reading::run(storage::session& table) {
  for (auto space : spaces) {
    replica_rows stored{space};
    stored.open(table, view);
    auto settings = core::read_settings(stored);
    if (!stored.failed())
      found[space] = std::move(settings);
    else if (!storage::is_damage(stored.failure()))
      failure = stored.failure();
  }
  view = {};
}

void applied_settings::add(uint32_t space, bool is_new) {
  settings_[space] = {};
  if (!is_new)
    unread_.insert(space);
}

void applied_settings::remove(uint32_t space) {
  settings_.erase(space);
  unread_.erase(space);
}

void applied_settings::note(uint32_t space, std::string_view effects) {
  core::for_each_effect(effects, [&](std::string_view key, auto value) {
    if (key == core::row_key::settings)
      settings_.at(space) = core::decode_settings(value.value_or(""));
  });
}

void applied_settings::adopt(const reading& x) {
  for (const auto& [space, stored] : x.found) {
    // Newer settings may have been applied meanwhile.
    if (auto known = settings_.find(space);
        known != settings_.end() && known->second.epoch < stored.epoch)
      known->second = stored;
    unread_.erase(space);
  }
}

} // namespace covey
