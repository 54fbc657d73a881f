// The HTTP server between slow answers and slow readers.

#define CAF_SUITE runtime.http_server

#include "covey/messages/network/socket.hpp"
#include "covey/runtime/http/http_server.hpp"

#include <caf/test/unit_test.hpp>

#include <condition_variable>
#include <fcntl.h>
#include <mutex>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>
#include <vector>

namespace http_server_test {

using namespace covey;
using namespace covey::runtime;

namespace {

constexpr auto patience = std::chrono::seconds{10};

/// A server that hands requests to the test.
struct fixture {
  fixture() {
    std::string error;
    server = http_server::start(
      {},
      [this](const http_request&, http_server::reply reply) {
        std::lock_guard<std::mutex> guard{mutex};
        replies.push_back(std::move(reply));
        arrived.notify_all();
      },
      error);
    CAF_REQUIRE(server != nullptr);
  }

  /// A connection that has asked for something.
  int ask() const {
    std::string error;
    auto fd
      = network::connect_tcp("127.0.0.1", server->port(), patience, error);
    CAF_REQUIRE(fd >= 0);
    ::fcntl(fd, F_SETFL, 0); // it comes without blocking
    const std::string request = "GET / HTTP/1.1\r\n\r\n";
    CAF_REQUIRE(::send(fd, request.data(), request.size(), 0) > 0);
    return fd;
  }
  /// What comes until the server ends the connection, which is closed then.
  static std::string read(int fd) {
    std::string result;
    char bytes[4096];
    for (ssize_t n = 0; (n = ::recv(fd, bytes, sizeof(bytes), 0)) > 0;)
      result.append(bytes, static_cast<size_t>(n));
    ::close(fd);
    return result;
  }
  /// How the next `n` requests are answered; waits for them.
  std::vector<http_server::reply> take(size_t n) {
    std::unique_lock<std::mutex> guard{mutex};
    CAF_REQUIRE(arrived.wait_for(guard, patience, [&] {
      return replies.size() >= n;
    }));
    return std::exchange(replies, {});
  }
  static http_answer answer() {
    return {200, "text/plain", std::string(100'000, 'x')};
  }

  std::mutex mutex;
  std::condition_variable arrived;
  std::vector<http_server::reply> replies;
  /// Ends before what it uses.
  std::unique_ptr<http_server> server;
};

bool is_whole(const std::string& answer) {
  return answer.find("HTTP/1.1 200 OK\r\n") == 0
         && answer.substr(answer.find("\r\n\r\n") + 4)
              == std::string(100'000, 'x');
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(http_server_tests, fixture)

CAF_TEST(an answer may come late and from another thread) {
  auto first = ask();
  auto taken = take(1);
  auto second = ask();
  for (auto& reply : take(1))
    taken.push_back(std::move(reply));
  std::thread{[&] {
    taken[1](answer);
    taken[0](answer);
  }}.join();
  CAF_CHECK(is_whole(read(first)));
  CAF_CHECK(is_whole(read(second)));
}

CAF_TEST(who does not wait for the answer does no harm) {
  ::close(ask());
  for (auto& reply : take(1))
    reply(answer);
  auto next = ask();
  for (auto& reply : take(1))
    reply(answer);
  CAF_CHECK(is_whole(read(next)));
}

CAF_TEST(an answer may come when the server is gone) {
  auto fd = ask();
  auto taken = take(1);
  server.reset();
  for (auto& reply : taken)
    reply(answer);
  taken.clear();
  CAF_CHECK_EQUAL(read(fd), "");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace http_server_test
