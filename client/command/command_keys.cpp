// covey keys and count: what is in a keyspace, without the values.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/report.hpp"
#include "covey/scanner.hpp"

#include <cstdio>
#include <unistd.h>

namespace covey::client {

namespace {

std::string key_line(const options& opts, const std::string& key) {
  if (!opts.json)
    return (::isatty(STDOUT_FILENO) == 1 ? for_terminal(key) : key) + '\n';
  nlohmann::ordered_json object;
  set_bytes(object, "key", key);
  return json_text(object) + '\n';
}

} // namespace

int run_keys(const options& opts, client& kv) {
  scan_options what;
  what.request = opts.request;
  what.prefix = opts.prefix;
  what.range = opts.range;
  if (what.range)
    what.range->limit = opts.limit.value_or(0);
  what.collections = large_collections::truncated;
  auto lists = opts.command == "keys";
  what.content = lists ? scan_content::keys : scan_content::count;
  scanner pages{kv, what};
  uint64_t count = 0;
  auto is_full = [&] {
    return lists && opts.limit && count >= *opts.limit;
  };
  for (scan_page page; !is_full() && pages.next(page);) {
    if (!page.ok())
      return report(opts.command, {page.code,
                                   page.text + " (incomplete: stopped after "
                                     + std::to_string(count) + " keys)",
                                   false, false});
    count += page.counted_keys;
    std::string lines;
    for (const auto& entry : page.entries) {
      if (is_full())
        break;
      ++count;
      if (lists)
        lines += key_line(opts, entry.key);
    }
    if (!print(lines))
      break;
  }
  if (!lists)
    print(std::to_string(count) + '\n');
  return exits::done;
}

} // namespace covey::client
