#include "covey/core/cluster/ring/epoch_history.hpp"

#include "covey/core/base/bytes.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr uint8_t history_format = 1;

bool sorted(const std::vector<epoch_history::entry>& xs) {
  for (size_t i = 1; i < xs.size(); ++i)
    if (!(xs[i - 1].id < xs[i].id))
      return false;
  return true;
}

bool is_older(const epoch_history::entry& x, const epoch_id& id) {
  return x.id < id;
}

/// A node that still goes by its configuration has met no decision.
bool has_decided(const epoch_history& x) {
  return !is_configured(x.epochs.back().id);
}

} // namespace

void epoch_history::add(const epoch& x) {
  epochs.erase(std::lower_bound(epochs.begin(), epochs.end(), x.id, is_older),
               epochs.end());
  epochs.push_back({x.id, epoch_hash(x)});
  if (epochs.size() > max_past_epochs)
    epochs.erase(epochs.begin());
}

kinship compare(const epoch_history& x, const epoch_history& y) {
  if (x.epochs.empty() || y.epochs.empty())
    return kinship::same;
  auto differ = false;
  for (auto i = x.epochs.rbegin(); i != x.epochs.rend(); ++i) {
    auto j
      = std::lower_bound(y.epochs.begin(), y.epochs.end(), i->id, is_older);
    if (j == y.epochs.end() || j->id != i->id)
      continue;
    if (j->hash == i->hash)
      return differ ? kinship::fork : kinship::same;
    differ = differ || !is_configured(i->id);
  }
  if (x.seed == y.seed)
    return differ ? kinship::fork : kinship::same;
  // Nothing speaks for one of them, or against it, where not all was noted.
  auto unknown
    = !differ && has_decided(x) && has_decided(y) && !(x.whole && y.whole);
  return unknown ? kinship::same : kinship::stranger;
}

epoch_history follow(const epoch_history& ours, const epoch_history& theirs,
                     const epoch& next) {
  auto result
    = theirs.epochs.empty() || (ours.whole && !theirs.whole) ? ours : theirs;
  result.add(next);
  return result;
}

std::string encode(const epoch_history& x) {
  std::string result;
  byte_writer out{result};
  out.u8(history_format);
  out.u64(x.seed);
  out.u8(x.whole ? 1 : 0);
  for (const auto& e : x.epochs) {
    out.u64(e.id.generation);
    out.u64(e.id.number);
    out.u64(e.hash);
  }
  return result;
}

std::optional<epoch_history> decode_epoch_history(std::string_view bytes) {
  byte_reader in{bytes};
  epoch_history result;
  auto format = in.u8();
  result.seed = in.u64();
  auto whole = in.u8();
  result.whole = whole == 1;
  while (in.ok() && in.remaining() > 0
         && result.epochs.size() < max_past_epochs) {
    epoch_history::entry x;
    x.id.generation = in.u64();
    x.id.number = in.u64();
    x.hash = in.u64();
    result.epochs.push_back(x);
  }
  if (format != history_format || whole > 1 || !in.done()
      || !sorted(result.epochs))
    return std::nullopt;
  return result;
}

} // namespace covey::core
