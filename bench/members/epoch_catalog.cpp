#include "covey/bench/members/epoch_catalog.hpp"

#include "covey/core/cluster/ring/epoch_codec.hpp"

#include <stdexcept>
#include <utility>

namespace covey::bench {

epoch_catalog::epoch_catalog(const core::epoch& first) {
  if (auto errors = core::validate(first); !errors.empty())
    throw std::runtime_error{errors.front()};
  core::cluster_view view{std::make_shared<const core::epoch>(first)};
  epochs_.push_back({core::encode(first), std::move(view), {}});
}

const decided_epoch& epoch_catalog::record(const std::string& bytes) {
  auto next = core::decode_epoch(bytes);
  if (!next)
    throw std::runtime_error{"a malformed epoch was decided"};
  for (const auto& known : epochs_) {
    if (known.view.id() != next->id)
      continue;
    if (known.bytes != bytes)
      throw std::runtime_error{"two epochs were decided with number "
                               + std::to_string(next->id.number)};
    return known;
  }
  if (auto why = core::why_not_follows(newest().view.epoch(), *next);
      !why.empty())
    throw std::runtime_error{why};
  core::cluster_view view{
    newest().view, std::make_shared<const core::epoch>(std::move(*next))};
  auto moves = core::moves_of(view);
  epochs_.push_back({bytes, std::move(view), std::move(moves)});
  return newest();
}

} // namespace covey::bench
