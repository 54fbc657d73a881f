#include "covey/client/migration/redis_connection.hpp"

#include "covey/client/common/url.hpp"
#include "covey/core/base/text.hpp"

namespace covey::client {

namespace {

constexpr size_t max_reply_line = 64 << 10;
constexpr int64_t max_reply_string = 128 << 20;
constexpr int64_t max_reply_items = 4 << 20;
constexpr int max_reply_depth = 16;

} // namespace

std::optional<redis_endpoint> parse_redis_url(std::string_view url,
                                              const network::tls_files& files,
                                              std::string& error) {
  auto scheme = core::lower(url.substr(0, url.find("://")));
  auto uses_tls = scheme == "rediss" || scheme == "valkeys";
  if (!uses_tls && (files.any() || (scheme != "redis" && scheme != "valkey"))) {
    error = files.any()
              ? "the --source-tls options need a rediss:// URL"
              : "the URL must begin with redis://, or rediss:// for TLS";
    return std::nullopt;
  }
  url.remove_prefix(std::min(url.size(), scheme.size() + 3));
  redis_endpoint result;
  if (auto at = url.rfind('@'); at != std::string_view::npos) {
    auto login = url.substr(0, at);
    if (auto colon = login.find(':'); colon != std::string_view::npos) {
      result.login.user = url_unescaped(login.substr(0, colon));
      login.remove_prefix(colon + 1);
    }
    result.login.password = url_unescaped(login);
    url.remove_prefix(at + 1);
  }
  std::string host{url.substr(0, url.find_first_of("/?"))};
  if (auto rest = url.substr(host.size()); !rest.empty() && rest != "/") {
    error = "the URL must end after the port, because all databases are "
            "copied; choose them with --database and --skip-database";
    return std::nullopt;
  }
  auto has_port = host.find(':') != std::string::npos && host.back() != ']';
  auto address = parse_node_address(has_port ? host : host + ":6379");
  if (!address) {
    error = "expected redis://[USER:PASSWORD@]HOST[:PORT]";
    return std::nullopt;
  }
  result.address = std::move(*address);
  if (uses_tls) {
    result.foreign_tls
      = std::make_shared<source_tls>(files, result.address.host);
    error = result.foreign_tls->error();
    if (!error.empty())
      return std::nullopt;
  }
  return result;
}

bool redis_connection::open(const redis_endpoint& to) {
  if (!connect(to.address, to.tls))
    return false;
  if (to.foreign_tls)
    start_tls(to.foreign_tls->connect(descriptor(), to.address.host),
              "OpenSSL cannot start a session");
  if (const auto& [user, password] = to.login; !password.empty()) {
    auto answer = call(user.empty() ? redis_command{"AUTH", password}
                                    : redis_command{"AUTH", user, password});
    if (answer.is_error())
      close(answer.text);
  }
  return is_open();
}

void redis_connection::send(const std::vector<redis_command>& commands) {
  std::string bytes;
  for (const auto& x : commands) {
    bytes += '*' + std::to_string(x.size()) + "\r\n";
    for (const auto& word : x)
      bytes.append('$' + std::to_string(word.size()) + "\r\n")
        .append(word)
        .append("\r\n");
  }
  send_bytes(bytes);
}

std::string redis_connection::read_line() {
  while (is_open()) {
    auto end = buffer_.find('\n', used_);
    if (end == std::string::npos) {
      if (buffer_.size() - used_ > max_reply_line)
        close("the server does not speak the Redis protocol");
      fill(wait_slice);
      continue;
    }
    auto line = buffer_.substr(used_, end - used_);
    used_ = end + 1;
    if (line.size() > 1)
      return line.substr(0, line.size() - 1);
  }
  return {};
}

core::reply redis_connection::read_reply(int depth) {
  using core::reply;
  auto line = read_line();
  if (line.empty())
    return reply::error(error());
  auto sign = line.front();
  line.erase(0, 1);
  if (sign == '+' || sign == '-')
    return sign == '+' ? reply::status(line) : reply::error(line);
  auto parsed = core::to_integer(line);
  auto number = parsed.value_or(-2);
  if (parsed && sign == ':')
    return reply::integer(number);
  if (number == -1 && (sign == '$' || sign == '*'))
    return {};
  auto size = static_cast<size_t>(number);
  reply result;
  if (sign == '$' && number >= 0 && number <= max_reply_string) {
    while (is_open() && buffer_.size() - used_ < size + 2)
      fill(wait_slice);
    if (is_open())
      result = reply::bulk(
        buffer_.substr(std::exchange(used_, used_ + size + 2), size));
  } else if (sign == '*' && number >= 0 && number <= max_reply_items
             && depth < max_reply_depth) {
    result = reply::array();
    while (is_open() && result.items.size() < size)
      result.items.push_back(read_reply(depth + 1));
  } else {
    close("a reply is too large, or not in the Redis protocol");
  }
  if (!is_open())
    return reply::error(error());
  return result;
}

std::vector<core::reply>
redis_connection::pipeline(const std::vector<redis_command>& commands) {
  send(commands);
  std::vector<core::reply> result;
  while (result.size() < commands.size())
    result.push_back(read_reply(0));
  return result;
}

std::optional<core::reply>
redis_connection::next_reply(std::chrono::milliseconds wait) {
  if (used_ == buffer_.size())
    fill(wait);
  if (used_ == buffer_.size() || !is_open())
    return std::nullopt;
  return read_reply(0);
}

core::reply redis_connection::call(redis_command x) {
  send({std::move(x)});
  return read_reply(0);
}

} // namespace covey::client
