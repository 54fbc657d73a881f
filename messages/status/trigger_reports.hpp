// The reports of the triggers of DynamoDB streams: how nodes merge them, and
// what they mean at a later time.

#pragma once

#include "covey/messages/client.pb.h"

#include <string>

namespace covey {

using trigger_reports = google::protobuf::RepeatedPtrField<wire::TriggerStatus>;

/// The most triggers of a cluster, and of one table.
inline constexpr int max_triggers = 256;
inline constexpr int max_table_triggers = 16;
/// A running trigger reports every 5 s, and a failover takes 15 s.
inline constexpr uint64_t max_trigger_silence_ms = 30'000;
/// The same threshold as in configs/monitoring/alerts.yml.
inline constexpr uint64_t max_trigger_lag_ms = 300'000;

/// Null if `all` has no report, or removal, of the same trigger as `x`.
const wire::TriggerStatus* find_trigger(const trigger_reports& all,
                                        const wire::TriggerStatus& x);
/// Whether the limits allow `x`, which they do if it is listed already.
bool has_room_for_trigger(const trigger_reports& all,
                          const wire::TriggerStatus& x);

/// Keeps the highest version of each trigger's report, and returns the reports
/// that were new to `all`. Beyond `max_triggers`, it forgets the oldest
/// removals first.
trigger_reports merge_triggers(const trigger_reports& news,
                               trigger_reports& all);

/// The report as of `now_ms`. The lag of a silent trigger includes its silence.
wire::TriggerStatus trigger_at(wire::TriggerStatus x, uint64_t now_ms);

/// What is wrong with the result of `trigger_at`, as a sentence without a final
/// stop, or an empty string.
std::string trigger_trouble(const wire::TriggerStatus& x);

} // namespace covey
