#define CAF_SUITE runtime.supervision

#include "covey/tests/runtime/cluster_fixture.hpp"

#include <caf/all.hpp>
#include <caf/test/unit_test.hpp>

#include <arpa/inet.h>
#include <string>
#include <sys/socket.h>
#include <unistd.h>

namespace supervision_test {

using namespace covey;

namespace {

void crash(runtime::node& node, const std::string& child) {
  auto handle = node.child(child);
  CAF_REQUIRE(handle != nullptr);
  caf::anon_send_exit(caf::actor_cast<caf::actor>(handle),
                      caf::exit_reason::kill);
}

class redis_connection {
public:
  explicit redis_connection(uint16_t port) {
    timeval timeout{20, 0};
    ::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
    sockaddr_in to{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
    CAF_CHECK_EQUAL(
      ::connect(fd_, reinterpret_cast<sockaddr*>(&to), sizeof(to)), 0);
  }
  ~redis_connection() {
    ::close(fd_);
  }

  /// Returns a one-line reply, or an empty string if the connection is closed.
  std::string run(std::string line) const {
    line += "\r\n";
    ::send(fd_, line.data(), line.size(), MSG_NOSIGNAL);
    std::string reply;
    for (char c = 0; ::recv(fd_, &c, 1, 0) == 1 && c != '\n';)
      reply += c;
    return reply.substr(0, reply.find('\r'));
  }

private:
  int fd_ = ::socket(AF_INET, SOCK_STREAM, 0);
};

} // namespace

CAF_TEST(the Redis port serves new connections after a crash) {
  test::cluster cluster{true};
  auto serves = [&](const char* command, const char* reply) {
    return test::eventually([&] {
      return redis_connection{cluster.redis_port()}.run(command) == reply;
    });
  };
  CAF_REQUIRE(serves("SET k abc", "+OK"));
  for (std::string child : {"redis-gateway", "gateway", "peer-link/n2"}) {
    redis_connection old{cluster.redis_port()};
    CAF_REQUIRE_EQUAL(old.run("PING"), "+PONG");
    crash(cluster.at(0), child);
    CAF_REQUIRE(test::eventually([&] {
      return cluster.restarts(0, child) == 1;
    }));
    CAF_CHECK(serves("STRLEN k", ":3"));
    CAF_CHECK_EQUAL(old.run("PING"), child == "peer-link/n2" ? "+PONG" : "");
  }
  CAF_CHECK_EQUAL(cluster.gave_up(0), "");
  // Stopping the node releases the port.
  cluster.stop(0);
  cluster.start(0);
  CAF_CHECK(serves("STRLEN k", ":3"));
}

CAF_TEST(
  a crash of any child that can be restarted loses no acknowledged write) {
  test::cluster cluster;
  auto client = cluster.make_client();
  test::load load{*client};
  CAF_REQUIRE(load.progress(200));
  for (const auto* child :
       {"ticker", "peer-link/n2", "gateway", "coordinator/0"}) {
    CAF_MESSAGE("crash of " << child);
    auto before = cluster.restarts(0, child);
    crash(cluster.at(0), child);
    CAF_CHECK(test::eventually([&] {
      return cluster.restarts(0, child) > before;
    }));
    CAF_CHECK(load.progress(200));
  }
  load.stop();
  CAF_CHECK(load.lost().empty());
  CAF_CHECK_EQUAL(cluster.gave_up(0), "");
}

CAF_TEST(a crash of a shard or of the flusher ends the node and loses nothing) {
  test::cluster cluster;
  auto client = cluster.make_client();
  test::load load{*client};
  for (const auto* child : {"storage-shard/0", "flusher"}) {
    CAF_REQUIRE(load.progress(200));
    CAF_MESSAGE("crash of " << child);
    crash(cluster.at(0), child);
    CAF_REQUIRE(test::eventually([&] {
      return !cluster.gave_up(0).empty();
    }));
    CAF_CHECK_EQUAL(cluster.gave_up(0).find(child), 0u);
    cluster.stop(0);
    cluster.start(0);
    CAF_CHECK(load.progress(200));
  }
  load.stop();
  CAF_CHECK(load.lost().empty());
}

CAF_TEST(too many crashes within the window end the node) {
  test::cluster cluster;
  for (int i = 0; i < 200 && cluster.gave_up(0).empty(); ++i) {
    auto before = cluster.restarts(0, "ticker");
    crash(cluster.at(0), "ticker");
    CAF_REQUIRE(test::eventually([&] {
      return !cluster.gave_up(0).empty()
             || cluster.restarts(0, "ticker") > before;
    }));
  }
  CAF_CHECK(cluster.gave_up(0).find("too often") != std::string::npos);
}

} // namespace supervision_test
