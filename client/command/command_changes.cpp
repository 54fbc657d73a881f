// covey changes: the change feed of a keyspace, as lines of JSON.

#include "covey/client/command/commands.hpp"
#include "covey/client/command/cursor_file.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/report.hpp"
#include "covey/core/base/text.hpp"
#include "covey/feed.hpp"

#include <unistd.h>

namespace covey::client {

namespace {

constexpr auto cursor_save_period = std::chrono::seconds{1};

std::string change_line(const wire::FeedRecord& x, const feed_batch& batch) {
  auto text_of = [](const wire::Version& v) {
    return to_string(key_version{v.era(), v.counter()});
  };
  nlohmann::ordered_json line{
    {"change", core::lower(wire::FeedRecord::Kind_Name(x.kind()))}};
  auto is_flush = x.kind() == wire::FeedRecord::FLUSH;
  if (is_flush && x.has_value()) {
    set_bytes(line, "start_key", x.key());
    if (!x.value().empty())
      set_bytes(line, "end_key", x.value());
  } else if (is_flush) {
    line["first_slot"] = batch.first_slot;
    line["last_slot"] = batch.end_slot - 1;
  } else {
    set_bytes(line, "key", x.key());
    line["type"] = x.type();
  }
  if (x.kind() == wire::FeedRecord::WRITE)
    line["created"] = x.created();
  if (x.has_value() && !is_flush)
    set_bytes(line, "value", x.value());
  if (x.has_old_value())
    set_bytes(line, "old_value", x.old_value());
  if (x.omits_values())
    line["omits_values"] = true;
  if (!x.command().empty())
    line["command"] = x.command();
  if (x.expires_at_ms() != 0)
    line["expires_at_ms"] = x.expires_at_ms();
  if (x.kind() != wire::FeedRecord::EXISTING) {
    line["version"] = text_of(x.version());
    line["position"] = text_of(x.position());
    line["time_ms"] = x.time_ms();
  }
  return json_text(line) + '\n';
}

/// Saves a cursor only after its records were written, so that a crash repeats
/// records instead of skipping them.
class cursor_saver {
public:
  cursor_saver(std::string path, std::string saved)
    : path_(std::move(path)), saved_(std::move(saved)) {}

  /// Returns the error, or nothing.
  std::string save(const feed_reader& reader, bool is_last) {
    auto now = std::chrono::steady_clock::now();
    if (path_.empty() || (!is_last && now < next_))
      return {};
    auto cursor = reader.cursor();
    if (cursor.empty() || cursor == saved_)
      return {};
    next_ = now + cursor_save_period;
    saved_ = std::move(cursor);
    // It fails for a pipe or terminal, which has nothing to sync.
    ::fsync(STDOUT_FILENO);
    return write_cursor_file(path_, saved_);
  }

private:
  std::string path_;
  std::string saved_;
  std::chrono::steady_clock::time_point next_;
};

int report_changes_error(const std::string& text, int code) {
  std::fprintf(stderr, "covey: changes: %s.\n", for_terminal(text).c_str());
  return code;
}

/// Returns the exit code, or nothing if reading continues.
std::optional<int> report_batch_error(const feed_batch& x, bool follows) {
  if (follows && is_retryable(x.code)) {
    report_changes_error(to_string(x.code) + ": " + x.text + "; retrying", 0);
    return std::nullopt;
  }
  // These texts say what to do.
  return x.code == errc::bad_message
           ? report_changes_error(x.text, exits::rejected)
           : report("changes", {x.code, x.text});
}

} // namespace

int run_changes(const options& opts, client& kv) {
  const auto& asked = opts.changes;
  feed_options how{opts.request,
                   opts.key,
                   opts.prefix,
                   asked.from == "now"    ? feed_start::now
                   : asked.from == "scan" ? feed_start::scan
                                          : feed_start::oldest,
                   {},
                   asked.follows};
  if (!asked.cursor_file.empty())
    if (auto error = read_cursor_file(asked.cursor_file, how.cursor);
        !error.empty())
      return report_changes_error(error, exits::usage);
  catch_interrupt();
  cursor_saver saver{asked.cursor_file, how.cursor};
  feed_reader reader{kv, std::move(how)};
  std::optional<int> code;
  std::string error;
  for (feed_batch batch; !code && error.empty() && reader.next(batch);) {
    std::string lines;
    for (const auto& record : batch.records)
      lines += change_line(record, batch);
    // The caller reports the failed output.
    if (!print(lines))
      return exits::done;
    error = saver.save(reader, false);
    if (!batch.ok())
      code = report_batch_error(batch, asked.follows);
    if (!code && was_interrupted())
      code = asked.follows ? exits::done
                           : report_changes_error("interrupted before the end",
                                                  exits::unavailable);
  }
  if (error.empty())
    error = saver.save(reader, true);
  return error.empty() ? code.value_or(exits::done)
                       : report_changes_error(error, exits::unavailable);
}

} // namespace covey::client
