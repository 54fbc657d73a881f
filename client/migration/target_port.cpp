#include "covey/client/migration/target_port.hpp"

#include "covey/client/common/retries.hpp"
#include "covey/core/redis/migration/marker.hpp"

#include <algorithm>

namespace covey::client {

namespace {

using core::migration::probe_key;

constexpr uint64_t max_probed_databases = 4096;
constexpr std::chrono::seconds port_timeout{15};

bool has_code(const std::string& error,
              std::initializer_list<std::string_view> codes) {
  auto code = std::string_view{error}.substr(0, error.find(' '));
  return std::find(codes.begin(), codes.end(), code) != codes.end();
}

} // namespace

std::vector<std::string> keys_of_page(core::reply page, std::string& cursor) {
  page.items.resize(2);
  cursor = page.items[0].text.empty() ? "0" : page.items[0].text;
  std::vector<std::string> result;
  for (auto& key : page.items[1].items)
    result.push_back(std::move(key.text));
  return result;
}

target_port::target_port(const import_arguments& opts, client& kv,
                         import_report& report)
  : opts_(opts), kv_(kv), report_(report), connection_(port_timeout) {
  const auto& ports = opts.migration.redis_ports;
  auto tls = network::make_tls_context(opts.tls, network::tls_role::client);
  for (size_t i = 0; !ports.empty() && i < opts.nodes.size(); ++i)
    nodes_.push_back(
      {{opts.nodes[i].host, ports[std::min(i, ports.size() - 1)]},
       opts.login,
       tls});
}

bool target_port::connect() {
  if (nodes_.empty())
    report_.stop("writes are replayed through covey's Redis port; give the "
                 "node's redis.port with --redis-port",
                 exits::usage);
  for (size_t i = 0; i < nodes_.size() && !connection_.is_open(); ++i) {
    const auto& node = nodes_[next_node_++ % nodes_.size()];
    selected_.reset();
    if (!connection_.open(node))
      failure_ = to_string(node.address) + ": " + connection_.error();
  }
  return connection_.is_open();
}

bool target_port::is_settled(const core::reply& x) {
  if (!x.is_error())
    return true;
  if (has_code(x.text, {"NOAUTH", "NOPERM", "READONLY"}))
    report_.stop("covey's Redis port replies " + x.text, exits::rejected);
  if (!report_.ok()
      || has_code(x.text, {"TRYAGAIN", "CLUSTERDOWN", "MISCONF", "NOREPLICAS",
                           "UNKNOWN", "OOM", "LOADING", "BUSY"}))
    connection_.close(x.text);
  if (!connection_.is_open())
    failure_ = x.text;
  return connection_.is_open();
}

std::optional<target_port::replies>
target_port::attempt(uint64_t database,
                     const std::vector<redis_command>& commands) {
  if (!connect())
    return std::nullopt;
  if (selected_ != database) {
    auto answer = connection_.call({"SELECT", std::to_string(database)});
    if (!is_settled(answer))
      return std::nullopt;
    if (answer.is_error())
      return replies(commands.size(), answer);
    selected_ = database;
  }
  auto result = connection_.pipeline(commands);
  for (const auto& x : result)
    if (!is_settled(x))
      return std::nullopt;
  return result;
}

bool target_port::retry(const std::function<bool()>& step) {
  auto has_reported = false;
  for (retry_schedule retries; report_.ok() && !step();) {
    if (!report_.ok() || !retries.pause())
      report_.stop("covey's Redis port has failed for a minute (" + failure_
                   + "); check the cluster, then repeat the command");
    else if (report_.progress.is_due()) {
      report_.progress.show("waiting for covey: " + for_terminal(failure_));
      has_reported = true;
    }
  }
  if (has_reported && report_.ok())
    report_.say("covey: import: covey answers again; continuing.");
  return report_.ok();
}

target_port::replies
target_port::run(uint64_t database,
                 const std::vector<redis_command>& commands) {
  std::optional<replies> result;
  if (!retry([&] {
        result = attempt(database, commands);
        return result.has_value();
      }))
    return {};
  return std::move(result).value_or(replies{});
}

target_port::replies
target_port::require(uint64_t database,
                     const std::vector<redis_command>& commands) {
  auto result = run(database, commands);
  for (const auto& x : result)
    if (x.is_error()) {
      report_.stop("covey's Redis port replies " + x.text);
      return {};
    }
  return result;
}

void target_port::scan(
  uint64_t database,
  const std::function<void(std::vector<std::string>)>& consume) {
  std::string cursor = "0";
  do {
    auto page = require(database, {{"SCAN", cursor, "COUNT", "1000"}});
    if (page.empty())
      return;
    consume(keys_of_page(std::move(page.front()), cursor));
  } while (cursor != "0");
}

std::optional<uint64_t> target_port::find_probe(const std::string& token) {
  std::optional<uint64_t> result;
  for (uint64_t i = 0; i < max_probed_databases && !result; ++i) {
    std::optional<core::reply> found;
    // The user may lack the right to read other databases.
    retry([&] {
      if (!connect())
        return false;
      selected_.reset();
      auto answer = connection_.call({"SELECT", std::to_string(i)});
      if (answer.is_error())
        return is_settled(answer);
      found = connection_.call({"GET", probe_key});
      return has_code(found->text, {"NOPERM"}) || is_settled(*found);
    });
    if (!found)
      break;
    if (found->text == token)
      result = i;
  }
  return result;
}

std::optional<uint64_t>
target_port::find_database(const std::string& keyspace) {
  if (!connect()) {
    report_.stop("cannot use covey's Redis port at " + failure_
                 + "; check --redis-port");
    return std::nullopt;
  }
  auto how = with_long_timeout(opts_.request);
  how.keyspace = keyspace;
  auto is_settled_natively = [&](auto request) {
    auto outcome = with_retries(request);
    if (!outcome.ok())
      report_.stop("cannot write to keyspace " + keyspace + ": " + outcome.text,
                   exit_code(outcome.code));
    return outcome.ok();
  };
  std::optional<uint64_t> result;
  // The process that this one takes over can overwrite or delete the probe.
  if (!retry([&] {
        auto token = std::to_string(kv_.new_request_id().high);
        if (!is_settled_natively([&] {
              return kv_.put(probe_key, token, how);
            }))
          return true;
        result = find_probe(token);
        if (result || !report_.ok())
          return true;
        failure_ = "another process changes the key " + std::string{probe_key};
        auto stored = with_retries([&] {
          return kv_.get(probe_key, how);
        });
        return !stored.ok() || stored.values == std::vector{token};
      }))
    return std::nullopt;
  is_settled_natively([&] {
    return kv_.remove(probe_key, how);
  });
  if (!result)
    report_.stop(
      "--redis-port does not lead to keyspace " + keyspace
        + "; it must be the redis.port of the node, and the keyspace must "
          "serve a database (covey keyspace alter NAME --serves redis:N)",
      exits::usage);
  return report_.ok() ? result : std::nullopt;
}

} // namespace covey::client
