#include "covey/client/common/report.hpp"

#include "covey/client/error_text.hpp"

#include <cerrno>
#include <cstdio>
#include <cstring>

namespace covey::client {

namespace {

/// The error of the first write to stdout that failed: later calls set errno,
/// too.
int first_error = 0;

std::function<std::string()> more_login_advice;

bool note(bool written) {
  if (!written && first_error == 0)
    first_error = errno;
  return written;
}

} // namespace

int exit_code(errc code) {
  switch (code) {
    case errc::none:
      return exits::done;
    case errc::empty_key:
    case errc::key_too_large:
    case errc::value_too_large:
    case errc::unknown_keyspace:
    case errc::unknown_level:
    case errc::outdated:
    case errc::changed:
    case errc::leased:
    case errc::ballot_too_low:
    case errc::read_only:
    case errc::permission_denied:
    case errc::cursor_lost:
    case errc::over_quota:
    case errc::bad_context:
    case errc::too_many_siblings:
    case errc::bad_message:
    case errc::wrong_cluster:
    case errc::change_refused:
      return exits::rejected;
    default:
      return exits::unavailable;
  }
}

void extend_login_advice(std::function<std::string()> more) {
  more_login_advice = std::move(more);
}

std::string advice(errc code) {
  switch (code) {
    case errc::none:
      return "";
    case errc::overloaded:
      return "Try again later, or send fewer requests at once";
    case errc::unavailable:
      return "Check that the nodes are running and that --node or COVEY_NODES "
             "lists them, or lower --consistency";
    case errc::timed_out:
      return "Check 'covey status' for slow or dead members, or increase "
             "--timeout-ms";
    case errc::quorum_not_met:
      return "Check 'covey status' for members that are down, or lower "
             "--consistency";
    case errc::connection_lost:
      return "Try again; list several nodes in --node to allow failover";
    case errc::shutting_down:
      return "Use --node to retry on another node";
    case errc::empty_key:
      return "Use a key of at least one byte";
    case errc::key_too_large:
      return "Shorten the key";
    case errc::value_too_large:
      return "Split the value, or raise limits.value-bytes on the nodes";
    case errc::unknown_keyspace:
      return "Set --keyspace to a keyspace listed by 'covey status'";
    case errc::unknown_level:
      return "Use a consistency level listed by 'covey --help'";
    case errc::deadline_expired:
      return "Increase --timeout-ms";
    case errc::cursor_lost:
      return "Start again without the cursor and with '--from scan'";
    case errc::read_only:
      return "Allow writes with 'covey keyspace alter NAME --read-only off'";
    case errc::over_quota:
    case errc::throttled:
      return "'covey keyspace list' shows the usage and the quota";
    case errc::permission_denied:
      return "Check your credentials and rights with 'covey user whoami'"
             + (more_login_advice ? more_login_advice() : "");
    case errc::outdated:
    case errc::changed:
    case errc::leased:
    case errc::ballot_too_low:
    case errc::locked:
    case errc::procedure_refused:
      return "This internal error should not reach clients: please report it "
             "as a bug";
    case errc::bad_context:
      return "Read the key again and use the returned context";
    case errc::too_many_siblings:
      return "Read the siblings with 'covey get KEY --json', merge them, and "
             "put the result with --context";
    case errc::clock_skew:
      return "Synchronise the nodes' clocks, then try again";
    case errc::bad_message:
      return "If the request should be supported, use a covey command of the "
             "same version as the nodes";
    case errc::disk_full:
      return "Free disk space on the nodes, or add nodes; reads still work";
    case errc::storage_failed:
      return "Check the node's log and disk";
    case errc::disk_lost:
      return "Check the node's log: data is missing from its data directory";
    case errc::stale_epoch:
    case errc::behind:
    case errc::not_owner:
      return "Try again: a membership change is in progress";
    case errc::change_refused:
      return "Nothing was changed; 'covey status' shows the current state";
    case errc::wrong_cluster:
      return "Check the addresses given with --node";
  }
  return "Use a covey command of the same version as the nodes";
}

std::string error_line(const std::string& command, const failure& f) {
  auto line = "covey: " + command + ": " + to_string(f.code);
  if (!f.text.empty())
    line += ": " + f.text;
  if (f.is_write)
    line += f.maybe_written
              ? "; the write may have been applied: read the key to check"
              : "; nothing was written";
  if (line.back() != '?')
    line += '.';
  if (!lacks_majority(f.code, f.text) && !has_own_advice(f.code, f.text))
    line += ' ' + advice(f.code) + '.';
  for (auto& c : line)
    if (c == '\n' || c == '\r')
      c = ' ';
  return line;
}

std::string for_terminal(std::string text) {
  for (auto& c : text)
    if (static_cast<unsigned char>(c) < ' ' || c == '\x7f')
      c = '?';
  return text;
}

bool print(const std::string& text) {
  return note(std::fwrite(text.data(), 1, text.size(), stdout) == text.size()
              && std::fflush(stdout) == 0);
}

int output_error() {
  note(std::fflush(stdout) == 0);
  return first_error == 0 && std::ferror(stdout) != 0 ? EIO : first_error;
}

int end_output(const std::string& command, int code) {
  auto error = output_error();
  // Who could not do all has said why.
  if (error == 0 || code == exits::unavailable)
    return code;
  std::fprintf(
    stderr,
    "covey: %s: cannot write to stdout: %s. Check the output file or pipe.\n",
    command.c_str(), std::strerror(error));
  return exits::unavailable;
}

int report(const std::string& command, const failure& f) {
  std::fprintf(stderr, "%s\n", error_line(command, f).c_str());
  return exit_code(f.code);
}

int report_not_written(const std::string& command, const std::string& why,
                       int code) {
  std::fprintf(stderr, "covey: %s: nothing was written: %s.\n", command.c_str(),
               for_terminal(why).c_str());
  return code;
}

} // namespace covey::client
