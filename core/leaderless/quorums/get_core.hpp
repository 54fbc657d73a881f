// What a get waits for: a value that is told events and says what to do.

#pragma once

#include "covey/core/base/shared_bytes.hpp"
#include "covey/core/leaderless/quorums/consistency.hpp"
#include "covey/core/leaderless/records/record.hpp"

#include <array>
#include <cstdint>
#include <forward_list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace covey::core {

/// One get over the homes of a slot. One home is read in full, the others that
/// the level needs are asked for digests (`version_hash`); a home whose digest
/// differs from all records collected is read in full as well. The caller's
/// part:
/// 1. do what each call returns: read the record of some homes, the digest (or
///    the record: small ones are not worth a digest) of others, write the
///    merged record to some, answer the client (at most one of answer and fail,
///    once);
/// 2. report each home asked to read once, as record, digest or failed; each
///    home asked to repair once, as repaired or repair_failed; when a read
///    takes longer than usual, report that too;
/// 3. forget the request when `settled`, or at its deadline.
///
/// At levels that overlap themselves the answer waits until the merged record
/// is durable on enough homes to meet the level, so that reads never go
/// backwards: a write that failed stays on the homes that took it, and the next
/// read may ask others. A merge that changes nothing writes nothing.
class get_core {
  struct collected {
    shared_bytes bytes;
    record parsed;
    std::optional<uint64_t> hash;
  };
  /// What a get needs only if it decodes records.
  struct comparison {
    /// An empty element of `records`.
    collected& add_record();
    std::optional<size_t> record_of_hash(uint64_t hash);
    const record& result() const {
      return is_only_record ? records.front().parsed : merged;
    }
    void merge_record(const record& x, conflict_policy policy);

    /// Different records. Room for all is taken at once: views into it must
    /// stay. Only the first `record_count` are in use.
    std::vector<collected> records;
    size_t record_count = 0;
    /// By resolved home, its position in `records`.
    std::array<uint8_t, home_order::capacity> index_of{};
    /// The first record is the merged one, and `merged` is unused.
    bool is_only_record = false;
    record merged;
    std::string merged_bytes;
    /// What homes have made of the merged record; views point into these, too.
    std::forward_list<std::string> corrections;
    std::array<uint64_t, home_order::capacity> digests{};
  };

public:
  /// The memory of a finished get, which another can reuse.
  using memory = std::unique_ptr<comparison>;

  struct action {
    home_set read = 0;
    home_set digest = 0;
    home_set repair = 0;
    bool answer = false;
    bool fail = false;
  };

  /// `order`: the homes that may be asked, best first; the others count as
  /// failed.
  get_core(const requirement& need, const home_order& order,
           conflict_policy policy, memory reused = {})
    : need_(need), order_(order), policy_(policy),
      comparison_(std::move(reused)) {}
  /// Null if there is none. Only the destructor may be called afterwards.
  memory release();

  /// `value_suffices`: the caller accepts `agreed_value` instead of `merged`.
  /// Equal records with one sibling are then not decoded.
  action start(bool value_suffices = false);
  /// `bytes`: the record of `home`, empty if it has none.
  action record_from(uint8_t home, shared_bytes bytes);
  /// `hash`: the `version_hash` of the record of `home`, which was asked for
  /// its digest.
  action digest_from(uint8_t home, uint64_t hash);
  action failed(uint8_t home);
  /// `instead`: the home remembers that some of the record has been replaced,
  /// and this is what it has made of it; empty: it has taken all.
  action repaired(uint8_t home, const std::string& instead = {});
  action repair_failed(uint8_t home);
  /// The repair failed because the disk of `home` is full. It is repeated with
  /// the disk's reserve only if no other replica can take its place.
  action repair_refused(uint8_t home);
  /// The homes asked take longer than usual: reads from one more, or repairs
  /// one more.
  action slow();

  /// After `answer`, if a value suffices: the only sibling of a record that all
  /// homes read have. Null otherwise.
  const sibling* agreed_value() const {
    return agreed_value_ ? &*agreed_value_ : nullptr;
  }
  /// The bytes that `agreed_value` points into. Without one, they are empty, or
  /// those of a large `merged` record that all homes read have.
  const shared_bytes& agreed_record() const {
    return agreed_record_;
  }
  /// The merged record; views point into the records collected here. Only once
  /// an action said `repair` or `answer`, and without an `agreed_value`.
  const record& merged() const;
  /// Its bytes, for repairs.
  const std::string& merged_bytes() const {
    return comparison_->merged_bytes;
  }

  bool answered() const {
    return closed_;
  }
  /// True while records or digests are waited for.
  bool reading() const {
    return !merged_done_ && !closed_;
  }
  /// Marks the client as answered for a reason from outside (deadline).
  void close() {
    closed_ = true;
  }
  bool settled() const {
    return closed_ && repairing_ == 0;
  }
  home_set answers() const {
    return answered_;
  }
  /// Homes asked to read that have not answered.
  home_set awaited() const {
    return full_awaited_ | digest_awaited_;
  }
  /// Homes that are being given the merged record.
  home_set repairing() const {
    return repairing_;
  }
  /// Replicas whose repair may use the reserve of a full disk.
  home_set uses_reserve() const {
    return uses_reserve_;
  }
  const requirement& need() const {
    return need_;
  }

private:
  /// Before decoding: whether `bytes` equals the records so far, or is the
  /// first record and need not be decoded. It is then kept.
  bool agrees(shared_bytes& bytes);
  /// Decodes the agreed record, if not done yet.
  void start_decoding();
  action ask_more();
  /// After an answer: what is known now, and what follows.
  action progress();
  /// Finds the records that digests stand for.
  void match_digests();
  /// Reads in full those whose digests match nothing.
  void fetch_differing(action& what);
  void ask_in_full(home_set homes, action& what);
  void ask_for_digests(home_set homes, action& what);
  void resolve(uint8_t home);
  action conclude();
  action judge_repair(action so_far);
  void repair_full_replicas(action& what);
  /// The first by preference among `homes`; none if it is empty.
  home_set first_of(home_set homes) const;

  requirement need_;
  home_order order_;
  conflict_policy policy_;
  home_set asked_ = 0;
  home_set full_awaited_ = 0;
  home_set digest_awaited_ = 0;
  home_set answered_ = 0;
  home_set failed_ = 0;
  /// Homes whose record is known.
  home_set resolved_ = 0;
  /// Homes that hold the merged record on disk, and those being given it.
  home_set current_ = 0;
  home_set repairing_ = 0;
  /// The part of `failed_` that has refused a repair without its reserve.
  home_set full_ = 0;
  home_set uses_reserve_ = 0;
  bool got_record_ = false;
  bool merged_done_ = false;
  bool closed_ = false;
  bool value_suffices_ = false;
  /// Until then, `comparison_` is unused and all resolved homes have returned
  /// `agreed_record_`.
  bool is_decoding_ = false;
  memory comparison_;
  shared_bytes agreed_record_;
  std::optional<sibling> agreed_value_;
};

} // namespace covey::core
