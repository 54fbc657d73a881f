#include "covey/actors/linearizable/view_publisher.hpp"

#include "covey/actors/linearizable/partition_keys.hpp"

#include <utility>

namespace covey {

namespace {

class buffered_snapshot final : public core::row_snapshot {
public:
  buffered_snapshot(storage::row_view view, core::raft::planted_bug planted)
    : view_(std::move(view)), planted_(planted) {}

  bool find(uint32_t space, std::string_view key, buffers& memory,
            std::optional<std::string_view>& row) const override {
    auto found = view_.find_in_memory(
      storage::with_hash(partition_key::row(space, key, memory.key)),
      memory.value);
    if (found && !found->deleted)
      row = found->value;
    return found.has_value();
  }
  bool is_exact() const override {
    return view_.is_exact()
           || is_planted(planted_,
                         core::raft::planted_bug::keep_view_after_write_out);
  }

private:
  storage::row_view view_;
  core::raft::planted_bug planted_;
};

} // namespace

row_publisher::~row_publisher() {
  views_.publish_rows(nullptr);
}

void row_publisher::publish() {
  if (!views_.is_wanted())
    return;
  std::shared_ptr<const core::row_snapshot> next
    = std::make_shared<buffered_snapshot>(rows_.view(), planted_);
  if (is_planted(planted_, core::raft::planted_bug::publish_view_late))
    next.swap(withheld_);
  views_.publish_rows(std::move(next));
}

void view_publisher::publish(core::read_basis basis, bool needs_round) {
  const auto& context = basis.context;
  if (!usage_
      && (context.eviction.is_on() || context.split.limits.is_automatic))
    usage_ = std::make_shared<guarded<core::read_usage>>();
  terms_ = std::make_shared<const view_terms>(
    view_terms{std::move(basis), space_, leadership_, needs_round, usage_});
  views_.publish(id_, terms_);
}

void view_publisher::withdraw() {
  if (std::exchange(terms_, nullptr) != nullptr)
    views_.publish(id_, nullptr);
}

void view_publisher::note_keys(std::vector<uint64_t>& keys) {
  core::read_usage x{std::exchange(keys, {}), {}};
  if (usage_)
    usage_->lock()->add(x);
}

void view_publisher::report_usage(core::view_source& to) {
  if (!usage_)
    return;
  auto taken = std::exchange(*usage_->lock(), {});
  to.note_usage(taken);
}

} // namespace covey
