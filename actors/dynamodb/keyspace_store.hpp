// The DynamoDB service's access to its keyspace.

#pragma once

#include "covey/actors/ports/keyspace_client.hpp"
#include "covey/actors/ports/port_host.hpp"
#include "covey/core/dynamodb/gateway/store.hpp"

#include <array>
#include <atomic>

namespace covey::dynamodb {

/// The `store::local_changes` of a node, by the table's ID modulo their number.
using change_counters = std::array<std::atomic<uint32_t>, 256>;

class keyspace_store final : public core::dynamodb::store {
public:
  /// `now_us` is monotonic. Unlike the host's time, it is never stale.
  keyspace_store(port_host& host, std::string keyspace,
                 std::function<uint64_t()> now_us,
                 std::shared_ptr<change_counters> changes);

  void run(const std::vector<core::dynamodb::store_call>& calls, bool writes,
           core::request_id request,
           std::function<void(core::dynamodb::store_result)> done) override;
  std::vector<std::string> partition_starts() const override;
  memory_charge charge_memory() override {
    return [&memory = host_.memory(),
            charge = host_.memory().charge()](size_t bytes) mutable {
      charge.resize(bytes);
      return memory.admits_transaction(bytes);
    };
  }

  void note_access(std::string_view table, std::string_view key) override {
    if (auto* trace = host_.traces().current())
      trace->keys.add(key, table);
  }

  void after(uint64_t delay_ms, std::function<void()> f) override {
    auto& traces = host_.traces();
    host_.after(delay_ms,
                [&traces, id = traces.current_id(), f = std::move(f)] {
                  request_traces::scope traced{traces, id};
                  f();
                });
  }
  uint64_t date_ms() const override {
    return host_.date_ms();
  }
  uint64_t monotonic_ms() const override {
    return now_us_() / 1000;
  }
  uint64_t request_ms() const override {
    return host_.now_us() / 1000;
  }
  uint64_t random() override {
    return host_.random();
  }
  bool allows_stale_reads() const override;
  uint32_t local_changes(uint32_t table) const override {
    return (*changes_)[table % changes_->size()];
  }
  void count_local_change(uint32_t table) override {
    ++(*changes_)[table % changes_->size()];
  }
  bool may_use(core::feature wanted) const override {
    return features_.has(wanted);
  }
  uint64_t recovery_era() const override;
  uint64_t quota_bytes() const override;
  core::dynamodb::keyspace_regions regions() const override {
    return {host_.view().epoch(), name_};
  }
  bool has_encrypted_disks() const override {
    return has_encrypted_disks_;
  }
  core::dynamodb::archive_state archive() const override {
    return archive_ ? archive_() : core::dynamodb::archive_state{};
  }
  void set_archive(std::function<core::dynamodb::archive_state()> x) {
    archive_ = std::move(x);
  }
  bool report_trigger(const core::dynamodb::trigger_report& x) override {
    return trigger_inbox_ && trigger_inbox_(x);
  }
  void set_trigger_inbox(
    std::function<bool(const core::dynamodb::trigger_report&)> x) {
    trigger_inbox_ = std::move(x);
  }
  void set_encrypted_disks(bool x) {
    has_encrypted_disks_ = x;
  }
  void set_features(core::feature_set x) {
    features_ = x;
  }

private:
  /// Null if the keyspace is missing or unsuitable.
  const core::keyspace* usable_keyspace() const;
  std::string why_unusable() const;

  port_host& host_;
  std::string name_;
  keyspace_client client_;
  std::function<uint64_t()> now_us_;
  std::shared_ptr<change_counters> changes_;
  std::function<core::dynamodb::archive_state()> archive_;
  std::function<bool(const core::dynamodb::trigger_report&)> trigger_inbox_;
  core::feature_set features_;
  bool has_encrypted_disks_ = false;
};

} // namespace covey::dynamodb
