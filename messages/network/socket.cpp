#include "covey/messages/network/socket.hpp"

#include "covey/core/base/parsing.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <memory>
#include <netdb.h>
#include <poll.h>
#include <set>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

namespace covey::network {

namespace {

std::string lower_first(std::string text) {
  if (!text.empty())
    text[0] = static_cast<char>(std::tolower(text[0]));
  return text;
}

/// The connected socket, or -1 and errno.
int connect_one(const addrinfo& address, std::chrono::milliseconds patience) {
  auto fd = ::socket(address.ai_family,
                     SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0)
    return -1;
  auto failure = 0;
  if (::connect(fd, address.ai_addr, address.ai_addrlen) != 0)
    failure = errno;
  if (failure == EINPROGRESS) {
    pollfd waiting{fd, POLLOUT, 0};
    failure = ETIMEDOUT;
    socklen_t size = sizeof(failure);
    if (::poll(&waiting, 1, static_cast<int>(patience.count())) == 1)
      ::getsockopt(fd, SOL_SOCKET, SO_ERROR, &failure, &size);
  }
  if (failure == 0)
    return fd;
  ::close(fd);
  errno = failure;
  return -1;
}

} // namespace

address_list look_up(const std::string& host, uint16_t port, int& failure,
                     int flags) {
  addrinfo hints{};
  hints.ai_flags = flags;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  failure
    = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found);
  return {failure == 0 ? found : nullptr, ::freeaddrinfo};
}

std::string lookup_error_text(int failure) {
  return lower_first(::gai_strerror(failure));
}

std::string error_text(int code) {
  return lower_first(std::strerror(code));
}

int connect_tcp(const std::string& host, uint16_t port,
                std::chrono::milliseconds patience, std::string& error) {
  auto failure = 0;
  auto found = look_up(host, port, failure);
  if (failure != 0)
    error = lookup_error_text(failure);
  for (auto* i = found.get(); i != nullptr; i = i->ai_next) {
    auto fd = connect_one(*i, patience);
    if (fd >= 0)
      return fd;
    error = error_text(errno);
  }
  return -1;
}

std::string why_unknown(const std::string& host) {
  auto failure = 0;
  auto found = look_up(host, 0, failure);
  return failure != 0 ? lookup_error_text(failure) : std::string{};
}

std::vector<std::string> resolve(const std::string& host, std::string& error) {
  auto failure = 0;
  auto found = look_up(host, 0, failure);
  std::vector<std::string> result;
  for (auto* i = found.get(); i != nullptr && failure == 0; i = i->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    failure = ::getnameinfo(i->ai_addr, i->ai_addrlen, text.data(), text.size(),
                            nullptr, 0, NI_NUMERICHOST);
    result.emplace_back(text.data());
  }
  if (failure == 0)
    return result;
  error = lookup_error_text(failure);
  return {};
}

int listen_error(const std::string& host, uint16_t port) {
  auto failure = 0;
  auto found = look_up(host, port, failure);
  auto result = EADDRNOTAVAIL;
  for (auto* i = found.get(); i != nullptr && result != 0; i = i->ai_next) {
    auto fd = ::socket(i->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
      continue;
    // Connections that have ended are no hindrance.
    int on = 1;
    ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    if (::bind(fd, i->ai_addr, i->ai_addrlen) == 0)
      result = 0;
    else if (errno != EADDRNOTAVAIL)
      result = errno;
    ::close(fd);
  }
  return result;
}

bool can_listen(const std::string& host, uint16_t port) {
  return listen_error(host, port) == 0;
}

std::multimap<uint16_t, std::string> listening_addresses() {
  // Workers have copies of one socket.
  std::set<std::pair<uint16_t, std::string>> found;
  std::error_code code;
  for (std::filesystem::directory_iterator i{"/proc/self/fd", code}, end;
       !code && i != end; i.increment(code)) {
    auto fd = core::to_number<int>(i->path().filename().string()).value_or(-1);
    int listens = 0;
    socklen_t size = sizeof(listens);
    ::getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size);
    sockaddr_storage storage{};
    auto* address = reinterpret_cast<sockaddr*>(&storage);
    size = sizeof(storage);
    std::array<char, NI_MAXHOST> host{};
    std::array<char, NI_MAXSERV> port{};
    if (listens != 0 && ::getsockname(fd, address, &size) == 0
        && ::getnameinfo(address, size, host.data(), host.size(), port.data(),
                         port.size(), NI_NUMERICHOST | NI_NUMERICSERV)
             == 0)
      found.emplace(core::to_number<uint16_t>(port.data()).value_or(0),
                    host.data());
  }
  return {found.begin(), found.end()};
}

uint64_t raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0)
    return UINT64_MAX;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
  return limit.rlim_max;
}

bool leaves_descriptors(int socket) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0)
    return true;
  auto kept = std::min<rlim_t>(limit.rlim_cur / 4, 512);
  return static_cast<rlim_t>(socket) < limit.rlim_cur - kept;
}

} // namespace covey::network
