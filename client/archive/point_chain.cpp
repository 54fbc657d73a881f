#include "covey/client/archive/point_chain.hpp"

#include "covey/client/common/in_parallel.hpp"

#include <variant>

namespace covey::client {

namespace {

/// Follows the bases of a point. The manifests that it will probably need are
/// read in parallel.
class chain_walk {
public:
  struct options {
    uint64_t after = 0;
    /// The chain must use only the original form of its last point.
    bool ends_with_original = false;
    bool has_substitutes = false;
    std::string* damage = nullptr;
  };

  chain_walk(const point_series& series, options how)
    : series_(series), how_(how) {}

  backup_chain from(uint64_t number);

private:
  using name = std::pair<uint64_t, point_form>;

  void read_ahead(uint64_t number, uint64_t origin);
  backup_manifest read(const name& x);
  /// Nothing if that form is missing or damaged.
  std::optional<backup_manifest> read_derived(const name& x);
  backup_manifest step(uint64_t number, bool is_original);

  const point_series& series_;
  options how_;
  /// The chain ends at the full form of this point.
  uint64_t full_ = 0;
  /// Each has a manifest, or why it could not be read.
  std::map<name, std::variant<backup_manifest, tool_error>> known_;
};

void chain_walk::read_ahead(uint64_t number, uint64_t origin) {
  constexpr size_t max_names = 128;
  constexpr size_t threads = 32;
  constexpr auto wide = points_per_merge * points_per_merge;
  auto lowest = std::max({how_.after, full_, origin - 1});
  std::vector<name> names;
  while (number > lowest && names.size() < max_names) {
    auto is_merged = number % points_per_merge == 0;
    names.emplace_back(number,
                       is_merged ? point_form::merged : point_form::original);
    number -= number % wide == 0 ? wide : is_merged ? points_per_merge : 1;
  }
  std::vector<decltype(known_)::mapped_type> found(names.size());
  in_parallel(names.size(), threads, [&](size_t i) {
    try {
      found[i] = series_.read(names[i].first, names[i].second);
    } catch (const tool_error& error) {
      if (!error.is_data_loss())
        throw;
      found[i] = error;
    }
  });
  for (size_t i = 0; i < names.size(); ++i)
    known_.emplace(names[i], std::move(found[i]));
}

backup_manifest chain_walk::read(const name& x) {
  auto found = known_.extract(x);
  if (!found)
    return series_.read(x.first, x.second);
  if (const auto* error = std::get_if<tool_error>(&found.mapped()))
    throw tool_error{error->what(), error->cause};
  return std::get<backup_manifest>(std::move(found.mapped()));
}

std::optional<backup_manifest> chain_walk::read_derived(const name& x) {
  try {
    auto result = read(x);
    if (how_.has_substitutes)
      result.substitute
        = [series = series_, number = x.first, base = result.point.base] {
            return chain_walk{series, {base, true, true}}.from(number);
          };
    return result;
  } catch (const tool_error& error) {
    if (!error.is_data_loss())
      throw;
    return std::nullopt;
  }
}

backup_manifest chain_walk::step(uint64_t number, bool is_original) {
  if (number == full_) {
    if (auto result = read_derived({number, point_form::full}))
      return *result;
    full_ = series_.full_up_to(number - 1);
  }
  // The patch of a list fits only on its own base.
  if (number % points_per_merge == 0 && !is_original)
    if (auto result = read_derived({number, point_form::merged});
        result && result->point.base >= std::max(how_.after, full_))
      return *result;
  return read({number, point_form::original});
}

backup_chain chain_walk::from(uint64_t number) {
  if (how_.after == 0 && number != 0)
    full_ = series_.full_up_to(number - (how_.ends_with_original ? 1 : 0));
  backup_chain result;
  // 0 after a lost manifest.
  uint64_t wanted_ms = 0;
  while (number > how_.after) {
    try {
      auto next = step(number, how_.ends_with_original && result.empty());
      if (wanted_ms != 0 && next.time_ms != wanted_ms)
        throw tool_error{"'" + series_.store().path_of(next.id)
                           + ".json' has been replaced, and is not the "
                             "base of the next point",
                         tool_error::kind::damaged};
      number = next.point.base;
      wanted_ms = next.point.base_ms;
      result.push_back(std::move(next));
    } catch (const tool_error& error) {
      if (!error.is_data_loss() || how_.damage == nullptr)
        throw;
      *how_.damage = error.what();
      wanted_ms = 0;
      auto first = std::max(series_.oldest(),
                            result.empty() ? 0 : result.back().point.origin);
      number = number > first ? number - 1 : 0;
      continue;
    }
    if (known_.count({number, point_form::original}) == 0
        && known_.count({number, point_form::merged}) == 0)
      read_ahead(number, std::max<uint64_t>(result.back().point.origin, 1));
  }
  std::reverse(result.begin(), result.end());
  return result;
}

} // namespace

backup_chain chain_of(const point_series& series, uint64_t number,
                      uint64_t after) {
  return chain_walk{series, {after}}.from(number);
}

backup_chain restorable_chain(const point_series& series, uint64_t number,
                              uint64_t after, std::string* damage) {
  return chain_walk{series, {after, false, true, damage}}.from(number);
}

} // namespace covey::client
