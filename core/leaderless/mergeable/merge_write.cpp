#include "covey/core/leaderless/mergeable/merge_write.hpp"

#include "covey/core/base/bytes.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

constexpr size_t max_batch_reply_bytes = 16 << 20;

merge_result malformed(const char* what) {
  return {merge_refusal::invalid,
          std::string{"the "} + what + " in the request cannot be decoded"};
}

/// The text of an error reply without its first word.
std::string reason_of(const reply& error) {
  return error.text.substr(error.text.find(' ') + 1);
}

} // namespace

merge_result merge_write::execute(merge_form form, std::string_view payload) {
  if (is_restore(form))
    return restore(payload, form == merge_form::revive);
  // A put replaces the key, whatever its client has read.
  if (form == merge_form::put)
    author_.observed = {};
  // The entries that the client wants to remove could arrive later.
  if (!target_.seen.covers(author_.observed)
      && !is_planted(author_.defect, edit_defect::join_context))
    return {merge_refusal::context_ahead,
            "the replica does not have all writes that the context refers to; "
            "retry, or read the key again"};
  entry_writer key{editor_.emplace(target_, author_), settings_};
  merge_result result;
  reply single;
  if (form == merge_form::batch) {
    result = run_batch(payload, key);
  } else if (form == merge_form::remove) {
    editor_->remove_all();
  } else if (form == merge_form::put) {
    single = key.assign(payload, settings_.default_expiry_ms);
  } else {
    auto arguments = decode_arguments(payload);
    if (!arguments)
      return malformed("command");
    single = procedures_.call_on_entries(key, *arguments);
    result.text = encode(single);
  }
  if (single.is_error() && key.exceeded_limit())
    return {merge_refusal::over_limit, reason_of(single)};
  if (single.is_error() && form == merge_form::put)
    return {merge_refusal::invalid, reason_of(single)};
  editor_->finish();
  return result;
}

merge_result merge_write::run_batch(std::string_view payload,
                                    entry_writer& key) {
  byte_reader in{payload};
  auto count = in.varint();
  // `keyspace_client` adds one command to a transaction.
  if (!in.ok() || count > max_batch_commands + 1)
    return malformed("batch");
  std::string replies;
  size_t reply_bytes = 0;
  auto is_transaction = false;
  for (size_t i = 0; i < count; ++i) {
    auto arguments = decode_arguments(in.bytes());
    if (!arguments)
      return malformed("batch");
    // That command is EXISTS. Other batches are pipelines of separate writes.
    is_transaction
      = is_transaction || (i == 0 && arguments->front() == "exists");
    auto next = procedures_.call_on_entries(key, *arguments);
    if (is_transaction && key.exceeded_limit())
      return {merge_refusal::over_limit,
              "the transaction was not applied: " + reason_of(next)};
    reply_bytes += approximate_size(next);
    if (reply_bytes > max_batch_reply_bytes)
      return {merge_refusal::over_limit,
              "the replies would be too large, so the operation was not "
              "applied; request less data at a time"};
    replies += encode(next);
  }
  return {merge_refusal::none, encode_array(count, replies)};
}

merge_result merge_write::restore(std::string_view payload, bool revives) {
  auto saved = decode_record(payload);
  if (!saved || saved->siblings.empty())
    return malformed("record");
  auto state = visible_value(*saved, {author_.when.now_ms, 0});
  if (state.value)
    if (auto why = leaderless_refusal(*state.value); !why.empty())
      return {merge_refusal::invalid, std::move(why)};
  auto predates_emptying = [this](const sibling& s) {
    return s.stamp <= author_.when.emptied_us;
  };
  auto is_known = [this](const sibling& s) {
    return !s.tombstone && target_.seen.covers(s.id);
  };
  const auto& entries = saved->siblings;
  // Merging could bring back only some of the entries of a deleted key.
  auto was_deleted = visible_entries{target_, author_.when}.elements.empty()
                     && std::any_of(entries.begin(), entries.end(), is_known);
  // Entries keep their dots, so that no total can count twice.
  auto keeps_entries
    = has_entries(*saved)
      && std::none_of(entries.begin(), entries.end(), predates_emptying);
  auto is_unwritten = std::all_of(target_.siblings.begin(),
                                  target_.siblings.end(), predates_emptying);
  auto gains_entries = false;
  if (keeps_entries) {
    auto merged = merge(target_, *saved, conflict_policy::mergeable);
    gains_entries = !same_version(merged, target_);
    target_ = std::move(merged);
    author_.stamp = std::max(author_.stamp, target_.highest_stamp() + 1);
  }
  auto& editor = editor_.emplace(target_, author_);
  if (keeps_entries && was_deleted)
    editor.clear();
  if (state.value && !editor.exists()
      && (revives || (!keeps_entries && is_unwritten))) {
    // Counters return as registers, of which only one counts if several
    // replicas execute the restore.
    editor.assign(*state.value);
    editor.set_expiry(state.expires_at_ms);
  } else if (gains_entries) {
    // Replicas refuse hints whose timestamps are all below their watermark.
    editor.touch();
  }
  editor.finish();
  return {};
}

} // namespace covey::core
