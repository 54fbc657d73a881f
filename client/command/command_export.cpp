// covey export: every key of a keyspace as lines that import reads.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/keyspace_status.hpp"
#include "covey/client/common/member_wait.hpp"
#include "covey/client/common/progress_line.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/tool_error.hpp"
#include "covey/client/import/rdb_export.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/scanner.hpp"

#include <cstdio>
#include <cstring>

namespace covey::client {

namespace {

constexpr uint32_t page_bytes = 512 << 10;

class export_run {
public:
  export_run(const options& opts, client& kv)
    : pages_(kv, selected_keys(opts)), limit_(opts.limit.value_or(UINT64_MAX)) {
  }

  int run();

private:
  bool print(const scan_page& page);
  int output_failed();

  static scan_options selected_keys(const options& opts) {
    scan_options result;
    result.request = opts.request;
    result.page_bytes = page_bytes;
    result.prefix = opts.prefix;
    result.range = opts.range;
    if (result.range)
      result.range->limit = opts.limit.value_or(0);
    return result;
  }

  scanner pages_;
  uint64_t limit_;
  uint64_t keys_ = 0;
  uint64_t lines_ = 0;
  progress_line progress_;
};

bool export_run::print(const scan_page& page) {
  std::string lines;
  for (const auto& entry : page.entries) {
    if (keys_ == limit_)
      break;
    ++keys_;
    for (size_t i = 0; i < entry.values.size(); ++i) {
      ++lines_;
      auto expires
        = i < entry.expires_at_ms.size() ? entry.expires_at_ms[i] : 0;
      lines += record_line({entry.key, entry.values[i], expires, i > 0, {}});
      lines += '\n';
    }
  }
  return covey::client::print(lines);
}

int export_run::output_failed() {
  progress_.clear();
  std::fprintf(stderr,
               "covey: export: cannot write to stdout: %s. The export is "
               "incomplete: check the output file or pipe, then retry.\n",
               std::strerror(output_error()));
  return exits::unavailable;
}

int export_run::run() {
  scan_page page;
  while (keys_ < limit_ && pages_.next(page)) {
    if (!page.ok()) {
      progress_.clear();
      return report("export", {page.code,
                               page.text + " (incomplete: stopped in slot "
                                 + std::to_string(page.next.slot) + " after "
                                 + std::to_string(keys_) + " keys)",
                               false, false});
    }
    if (!print(page))
      return output_failed();
    if (progress_.is_due())
      progress_.show(
        std::to_string(keys_) + " keys, "
        + std::to_string(100 * pages_.cursor().slot / core::slot_count) + '%');
  }
  if (is_stderr_terminal())
    print_above_progress(std::to_string(keys_) + " keys, "
                         + std::to_string(lines_) + " values");
  return exits::done;
}

/// An export of a read-only keyspace at ALL is complete, so that the keyspace
/// can be removed afterwards.
void await_acknowledged_writes(const options& opts, client& kv) {
  if (opts.request.level.level != core::consistency_level::all)
    return;
  auto status = checked_reply(kv.describe(opts.request));
  const auto* ks = find_keyspace(status, opts.request.keyspace);
  if (ks != nullptr && ks->read_only() && !is_linearizable(*ks)
      && !is_cache(*ks))
    member_wait{status, opts, opts.request.timeout}.until_settled(*ks);
}

} // namespace

int run_export(const options& opts, client& kv) {
  try {
    await_acknowledged_writes(opts, kv);
  } catch (const tool_error& error) {
    return report_failure("export", error);
  }
  if (!opts.file.empty())
    return export_rdb(opts.file, opts.request, kv);
  return export_run{opts, kv}.run();
}

} // namespace covey::client
