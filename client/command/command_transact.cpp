// covey transact.

#include "covey/client/command/commands.hpp"
#include "covey/client/command/transaction_json.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/import/line_reader.hpp"
#include "covey/client/router/call.hpp"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <unistd.h>

namespace covey::client {

namespace {

/// Twice what a node accepts, which leaves room for JSON and base64.
constexpr size_t max_transaction_text_bytes = 64 << 20;

/// Returns why it failed, or an empty string.
std::string read_all_text(int fd, std::string& out) {
  using event = line_reader::event;
  constexpr int no_timeout = -1;
  line_reader reader{fd, max_transaction_text_bytes};
  for (std::string_view line;;) {
    auto next = reader.next(line, no_timeout);
    if (next == event::end)
      return {};
    if (next == event::failed)
      return std::strerror(errno);
    if (next == event::unreadable)
      return reader.why_unreadable();
    if (next == event::line)
      out.append(line).push_back('\n');
    if (next == event::too_long || out.size() > max_transaction_text_bytes)
      return "it has more than "
             + std::to_string(max_transaction_text_bytes >> 20)
             + " MB; split the transaction";
  }
}

std::string read_transaction_text(const std::string& path, std::string& out) {
  if (path == "-")
    return read_all_text(STDIN_FILENO, out);
  auto fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0)
    return std::strerror(errno);
  auto why = read_all_text(fd, out);
  ::close(fd);
  return why;
}

} // namespace

int run_transact(const options& opts, client& kv) {
  std::string text;
  auto why = read_transaction_text(opts.file, text);
  if (!why.empty()) {
    std::fprintf(stderr, "covey: transact: cannot read %s: %s.\n",
                 opts.file == "-" ? "stdin" : for_terminal(opts.file).c_str(),
                 why.c_str());
    return exits::usage;
  }
  auto body = parse_transaction(text, why);
  if (!body)
    return report_not_written(opts.command, why, exits::rejected);
  auto r = kv.transact(*body, opts.request);
  // The node's text says how to correct the transaction.
  if (r.code == errc::bad_message || r.code == errc::value_too_large)
    return report_not_written(opts.command, r.text, exits::rejected);
  if (!r.ok())
    return report(opts.command, {r.code, r.text, has_writes(body->message()),
                                 r.maybe_written});
  print(transaction_result_line(*body, r) + '\n');
  return r.applied
           ? exits::done
           : report_not_written(opts.command, "a condition does not hold",
                                exits::not_found);
}

} // namespace covey::client
