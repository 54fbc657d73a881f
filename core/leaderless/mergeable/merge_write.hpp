// One client write to a mergeable key, as its coordinating replica executes it.

#pragma once

#include "covey/core/leaderless/mergeable/entry_writer.hpp"
#include "covey/core/leaderless/mergeable/merge_form.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace covey::core {

enum class merge_refusal : uint8_t {
  none,
  /// The payload is malformed, or has a type that cannot merge.
  invalid,
  over_limit,
  /// The client's context covers writes that the record lacks.
  context_ahead,
};

struct merge_result {
  merge_refusal refusal = merge_refusal::none;
  /// The reason for a refusal; otherwise the encoded reply to a command or
  /// batch.
  std::string text;
};

/// Executes one write. The arguments must outlive this object, and afterwards
/// the record has views into it and into the payload.
class merge_write {
public:
  /// `target`: the stored record, merged with those that the coordinator read.
  merge_write(record& target, edit_author& author,
              const merge_settings& settings, const procedure_table& procedures)
    : target_(target), author_(author), settings_(settings),
      procedures_(procedures) {}

  /// Call once. After a refusal the record must be discarded. Otherwise it must
  /// be replicated even if it is unchanged, because the reply depends on it.
  merge_result execute(merge_form form, std::string_view payload);

private:
  merge_result run_batch(std::string_view payload, entry_writer& key);
  merge_result restore(std::string_view payload, bool revives);

  record& target_;
  /// A restore may raise the timestamp.
  edit_author& author_;
  const merge_settings& settings_;
  const procedure_table& procedures_;
  std::optional<record_editor> editor_;
};

} // namespace covey::core
