// The DynamoDB service's access to its keyspace.

#pragma once

#include "covey/actors/node/guarded.hpp"
#include "covey/actors/ports/keyspace_client.hpp"
#include "covey/actors/ports/port_host.hpp"
#include "covey/core/dynamodb/gateway/store.hpp"

#include <atomic>

namespace covey::dynamodb {

/// What the workers of a node share about the catalog.
struct catalog_progress {
  guarded<core::dynamodb::known_revisions> revisions;
  std::atomic<uint32_t> changes{0};
};

class keyspace_store final : public core::dynamodb::store {
public:
  using usage_source
    = std::function<std::vector<core::dynamodb::part_statistics>(
      uint32_t table)>;

  /// `now_us` is monotonic. Unlike the host's time, it is never stale.
  keyspace_store(port_host& host, std::string keyspace,
                 std::function<uint64_t()> now_us,
                 std::shared_ptr<catalog_progress> progress);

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
  core::dynamodb::table_revision
  known_revision(const std::string& name) const override {
    return progress_->revisions.lock()->of(name);
  }
  void note_revision(const std::string& name,
                     core::dynamodb::table_revision found,
                     core::dynamodb::table_revision before) override {
    // The count rises under the lock, so no worker responds before it has.
    if (auto revisions = progress_->revisions.lock();
        revisions->note(name, found, before))
      ++progress_->changes;
  }
  uint32_t catalog_changes() const override {
    return progress_->changes;
  }
  uint64_t recovery_era() const override;
  core::dynamodb::keyspace_regions regions() const override {
    return {host_.view().epoch(), name_};
  }
  bool has_data_centre(const std::string& name) const override;
  std::vector<core::dynamodb::part_statistics>
  usage(uint32_t table) const override {
    return usage_ ? usage_(table)
                  : std::vector<core::dynamodb::part_statistics>{};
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
  void set_usage(usage_source x) {
    usage_ = std::move(x);
  }
  void set_encrypted_disks(bool x) {
    has_encrypted_disks_ = x;
  }

private:
  /// Null if the keyspace is missing or unsuitable.
  const core::keyspace* usable_keyspace() const;
  std::string why_unusable() const;

  port_host& host_;
  std::string name_;
  keyspace_client client_;
  std::function<uint64_t()> now_us_;
  std::shared_ptr<catalog_progress> progress_;
  usage_source usage_;
  std::function<core::dynamodb::archive_state()> archive_;
  std::function<bool(const core::dynamodb::trigger_report&)> trigger_inbox_;
  bool has_encrypted_disks_ = false;
};

} // namespace covey::dynamodb
