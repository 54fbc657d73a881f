// covey put, get and delete.

#include "covey/client/command/commands.hpp"
#include "covey/client/command/value_output.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/keyspace_status.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/error_text.hpp"
#include "covey/core/base/base64.hpp"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <unistd.h>

namespace covey::client {

namespace {

// More than any node takes: stops a runaway pipe before memory ends.
constexpr size_t max_stdin_bytes = 256 << 20;

bool read_stdin(std::string& out) {
  char buffer[1 << 16];
  while (auto n = std::fread(buffer, 1, sizeof(buffer), stdin)) {
    out.append(buffer, n);
    if (out.size() > max_stdin_bytes) {
      errno = EFBIG;
      return false;
    }
  }
  return std::ferror(stdin) == 0;
}

/// False if the node does not respond.
bool has_mergeable_policy(const options& opts, client& kv) {
  auto status = kv.describe(opts.request);
  const auto* keyspace = find_keyspace(status, opts.request.keyspace);
  return keyspace != nullptr && is_mergeable(*keyspace);
}

/// Scripts written for the other policies may copy the stored bytes.
void print_value(const options& opts, client& kv, const result& r) {
  typed_value value{r.values};
  auto has_elements = !value.members.empty() || !value.fields.empty();
  if (has_elements
      && (::isatty(STDOUT_FILENO) == 1 || has_mergeable_policy(opts, kv)))
    print(element_lines(value));
  else
    print_bytes(r.values.front());
}

int finish_write(const options& opts, const std::string& key, const result& r) {
  if (auto refusal = parse_value_refusal(r.code, r.text))
    return report_not_written(opts.command, refusal->reason, exits::rejected);
  if (!r.ok())
    return report(opts.command, {r.code, r.text, true, r.maybe_written});
  if (!opts.json)
    return exits::done;
  nlohmann::ordered_json object;
  set_bytes(object, "key", key);
  set_version_or_context(object, r);
  object["acked"] = r.acked;
  object["needed"] = r.needed;
  object["homes"] = r.homes;
  object["data_centre"] = r.data_centre;
  print(json_text(object) + '\n');
  return exits::done;
}

int finish_compare_and_set(const options& opts, result r) {
  if (r.code == errc::bad_message)
    return report_not_written(opts.command, r.text, exits::rejected);
  if (r.ok() && !r.applied)
    return report_not_written(opts.command,
                              *opts.if_version
                                ? "the key has a different version or no value"
                                : "the key has a value",
                              exits::not_found);
  r.linearizable = true;
  return finish_write(opts, opts.key, r);
}

/// What went wrong with one of several keys; `before` it so many were deleted.
int delete_failed(const options& opts, const std::string& key, size_t before,
                  const result& r) {
  constexpr size_t shown = 60;
  auto text = "key '" + for_terminal(key.substr(0, shown))
              + (key.size() > shown ? "...'" : "'");
  if (before > 0)
    text += ", after deleting " + std::to_string(before) + " of the keys";
  if (!r.text.empty())
    text += ": " + r.text;
  return report(opts.command, {r.code, text, true, r.maybe_written});
}

bool read_value(const options& opts, std::string& out) {
  out = opts.value_from_stdin ? std::string{} : opts.value;
  if (!opts.value_from_stdin || read_stdin(out))
    return true;
  std::fprintf(
    stderr, "covey: %s: cannot read stdin: %s. Check the input file or pipe.\n",
    opts.command.c_str(), std::strerror(errno));
  return false;
}

/// Reads the key, so that a write with `how` replaces what it has.
result look(client& kv, const std::string& key, request_options& how) {
  auto start = std::chrono::steady_clock::now();
  auto seen = kv.get(key, how);
  how.context = seen.linearizable ? "" : seen.context;
  how.timeout -= std::chrono::duration_cast<std::chrono::milliseconds>(
    std::chrono::steady_clock::now() - start);
  return seen;
}

} // namespace

int run_put(const options& opts, client& kv) {
  std::string value;
  if (!read_value(opts, value))
    return exits::usage;
  if (opts.if_version)
    return finish_compare_and_set(
      opts, kv.put_if_version(opts.key, *opts.if_version, std::move(value),
                              opts.request));
  if (!opts.if_absent && !opts.if_equal)
    return finish_write(opts, opts.key,
                        kv.put(opts.key, std::move(value), opts.request));
  auto r = opts.if_absent
             ? kv.put_if_absent(opts.key, std::move(value), opts.request)
             : kv.put_if_equal(opts.key, *opts.if_equal, std::move(value),
                               opts.request);
  if (!r.ok() || r.applied)
    return finish_write(opts, opts.key, r);
  return report_not_written(opts.command,
                            opts.if_absent
                              ? "the key has a value"
                              : "the key has a different value or no value",
                            exits::not_found);
}

int run_increment(const options& opts, client& kv) {
  auto r = kv.increment(opts.key, opts.by, opts.request);
  if (!r.ok())
    return finish_write(opts, opts.key, r);
  nlohmann::ordered_json object{{"value", r.number}};
  if (r.version)
    object["version"] = to_string(r.version);
  print((opts.json ? json_text(object) : std::to_string(r.number)) + '\n');
  return exits::done;
}

int run_set(const options& opts, client& kv) {
  std::string value;
  if (!read_value(opts, value))
    return exits::usage;
  auto how = opts.request;
  if (auto seen = look(kv, opts.key, how); !seen.ok())
    return report(opts.command, {seen.code, seen.text, true, false});
  return finish_write(opts, opts.key, kv.put(opts.key, std::move(value), how));
}

int run_delete(const options& opts, client& kv) {
  if (opts.if_version)
    return finish_compare_and_set(
      opts, kv.remove_if_version(opts.key, *opts.if_version, opts.request));
  auto keys = opts.more_keys;
  keys.insert(keys.begin(), opts.key);
  // A delete replaces only what its context has seen: without one it would
  // leave every value where it is, and still succeed. All are read first, so
  // that one which nodes refuse is found before another is gone.
  std::vector<request_options> how(keys.size(), opts.request);
  auto linearizable = false;
  for (size_t i = 0; opts.request.context.empty() && i < keys.size(); ++i) {
    auto seen = look(kv, keys[i], how[i]);
    if (!seen.ok())
      return delete_failed(opts, keys[i], 0, seen);
    linearizable = seen.linearizable;
  }
  // In a mergeable keyspace, the context would spare the whole total of a
  // counter that is incremented after the read.
  auto ignores_reads = opts.request.context.empty() && !linearizable
                       && has_mergeable_policy(opts, kv);
  for (size_t i = 0; i < keys.size(); ++i) {
    if (ignores_reads)
      how[i].context.clear();
    auto r = kv.remove(keys[i], how[i]);
    if (!r.ok())
      return delete_failed(opts, keys[i], i, r);
    r.linearizable = linearizable;
    finish_write(opts, keys[i], r);
  }
  return exits::done;
}

int run_get(const options& opts, client& kv) {
  auto r = kv.get(opts.key, opts.request);
  if (!r.ok())
    return report(opts.command, {r.code, r.text, false, false});
  if (r.values.empty()) {
    // What has expired or was deleted can be followed, too.
    if (opts.json && !r.context.empty() && !r.linearizable) {
      nlohmann::ordered_json object;
      set_bytes(object, "key", opts.key);
      object["context"] = core::base64_encode(r.context);
      print(json_text(object) + '\n');
    }
    return report_no_value(opts.command, opts.request.keyspace);
  }
  auto code = r.values.size() == 1 ? exits::done : exits::siblings;
  if (opts.json) {
    for (auto& value : r.values) {
      nlohmann::ordered_json object;
      set_bytes(object, "key", opts.key);
      set_bytes(object, "value", value);
      set_elements(object, typed_value{std::vector{value}});
      set_version_or_context(object, r);
      object["data_centre"] = r.data_centre;
      print(json_text(object) + '\n');
    }
  } else if (code == exits::done) {
    print_value(opts, kv, r);
  }
  if (code == exits::siblings)
    std::fprintf(stderr,
                 "covey: get: %zu siblings: %s, then put with --context.\n",
                 r.values.size(), opts.json ? "merge them" : "use --json");
  return code;
}

} // namespace covey::client
