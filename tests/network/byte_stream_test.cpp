#define CAF_SUITE network.byte_stream

#include "covey/messages/network/byte_stream.hpp"
#include "covey/messages/registration.hpp"

#include <caf/actor_system.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/make_counted.hpp>
#include <caf/test/unit_test.hpp>

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <string>
#include <sys/socket.h>
#include <unistd.h>

namespace byte_stream_test {

using namespace covey;
using namespace covey::network;

namespace {

/// Owns a stream as a broker's connection does.
class owner final : public caf::io::network::stream_manager {
public:
  owner(caf::io::network::default_multiplexer& loop, int socket,
        byte_stream::events on)
    : stream(loop, socket, nullptr, std::move(on)) {
    // nop
  }

  bool consume(caf::execution_unit*, const void*, size_t n) override {
    consumed += n;
    empty_reads += n == 0 ? 1 : 0;
    return true;
  }
  void data_transferred(caf::execution_unit*, size_t, size_t) override {
    // nop
  }
  uint16_t port() const override {
    return 0;
  }
  std::string addr() const override {
    return {};
  }
  void graceful_shutdown() override {
    stream.graceful_shutdown();
  }
  void remove_from_loop() override {
    stream.stop();
  }
  void add_to_loop() override {
    stream.start(this);
  }

  byte_stream stream;
  size_t consumed = 0;
  size_t empty_reads = 0;

protected:
  caf::message detach_message() override {
    return {};
  }
  void detach_from(caf::io::abstract_broker*) override {
    // nop
  }
};

/// A stream and the other end of its connection, which takes nothing.
struct fixture {
  fixture() : system(config), loop(&system) {
    auto listener = ::socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(at);
    auto* address = reinterpret_cast<sockaddr*>(&at);
    CAF_REQUIRE(::bind(listener, address, size) == 0);
    CAF_REQUIRE(::listen(listener, 1) == 0);
    CAF_REQUIRE(::getsockname(listener, address, &size) == 0);
    peer = ::socket(AF_INET, SOCK_STREAM, 0);
    CAF_REQUIRE(::connect(peer, address, size) == 0);
    auto fd = ::accept(listener, nullptr, nullptr);
    ::close(listener);
    ::fcntl(fd, F_SETFL, O_NONBLOCK);
    byte_stream::events on;
    on.overfull = [this] {
      ++overfull;
    };
    on.lost = [this](const std::string&) {
      lost = true;
    };
    us = caf::make_counted<owner>(loop, fd, std::move(on));
    us->stream.start(us);
    run();
  }

  ~fixture() {
    us->stream.abort();
    run();
    ::close(peer);
  }

  void run() {
    loop.handle_internal_events();
    while (loop.poll_once(false))
      loop.handle_internal_events();
  }

  void send(size_t bytes) {
    us->stream.output().resize(us->stream.output().size() + bytes, 'x');
    us->stream.flush();
    run();
  }

  system_config config;
  caf::actor_system system;
  caf::io::network::default_multiplexer loop;
  int peer = -1;
  caf::intrusive_ptr<owner> us;
  int overfull = 0;
  bool lost = false;
};

constexpr size_t step = 256 << 10;

} // namespace

CAF_TEST_FIXTURE_SCOPE(byte_stream_tests, fixture)

CAF_TEST(what the other end does not take has a limit) {
  us->stream.limit_unsent(16 * step);
  // Beyond what the system's own buffers of a connection hold.
  for (int i = 0; i < 400 && overfull == 0; ++i)
    send(step);
  CAF_CHECK_EQUAL(overfull, 1);
  CAF_CHECK(lost);
  CAF_CHECK_EQUAL(us->stream.output().capacity(), 0u);
  send(step);
  CAF_CHECK_EQUAL(us->stream.output().capacity(), 0u);
  CAF_CHECK_EQUAL(overfull, 1);
}

CAF_TEST(a stream can still write after the other end has stopped sending) {
  us->stream.allow_half_close();
  CAF_REQUIRE(::send(peer, "ask", 3, 0) == 3);
  ::shutdown(peer, SHUT_WR);
  while (us->empty_reads == 0 && !lost)
    loop.poll_once(true);
  // More than the socket takes at once.
  send(64 * step);
  std::string taken(step, ' ');
  size_t n = 0;
  for (int i = 0; i < 1'000'000 && n < 64 * step; ++i, run()) {
    auto more = ::recv(peer, taken.data(), step, MSG_DONTWAIT);
    n += more > 0 ? static_cast<size_t>(more) : 0;
  }
  CAF_CHECK_EQUAL(n, 64 * step);
  CAF_CHECK_EQUAL(us->consumed, 3u);
  CAF_CHECK_EQUAL(us->empty_reads, 1u);
  CAF_CHECK(!lost);
  us->stream.stop();
  CAF_CHECK(us->unique());
}

CAF_TEST(what the other end takes has none) {
  us->stream.limit_unsent(16 * step);
  std::string taken(step, ' ');
  for (int i = 0; i < 400; ++i) {
    send(step);
    size_t n = 0;
    for (int j = 0; j < 100'000 && n < step; ++j, run()) {
      auto more = ::recv(peer, taken.data(), step - n, MSG_DONTWAIT);
      n += more > 0 ? static_cast<size_t>(more) : 0;
    }
    CAF_REQUIRE_EQUAL(n, step);
  }
  CAF_CHECK_EQUAL(overfull, 0);
  CAF_CHECK(!lost);
}

CAF_TEST(pieces arrive in order whatever part the socket takes at once) {
  std::string expected;
  std::string received;
  std::vector<char> buffer(step);
  for (size_t size : {10, 3'000, 100'000, 9'000'000}) {
    // The later writes find the socket full.
    for (char first : {'a', 'd', 'g'}) {
      std::string head(size / 7, first);
      std::string tail(size, static_cast<char>(first + 1));
      us->stream.write({"<", head, tail});
      expected.append("<").append(head).append(tail);
      // Room in the socket must not let a write overtake buffered bytes.
      auto n = ::recv(peer, buffer.data(), buffer.size(), 0);
      CAF_REQUIRE(n > 0);
      received.append(buffer.data(), static_cast<size_t>(n));
    }
    for (int i = 0; i < 10'000'000 && received.size() < expected.size(); ++i) {
      run();
      if (auto n = ::recv(peer, buffer.data(), buffer.size(), MSG_DONTWAIT);
          n > 0)
        received.append(buffer.data(), static_cast<size_t>(n));
    }
    CAF_REQUIRE(received == expected);
  }
}

CAF_TEST(a pause that ends at once loses nothing) {
  us->stream.configure_read(caf::io::receive_policy::at_most(step));
  auto hear = [this] {
    auto before = us->consumed;
    CAF_REQUIRE_EQUAL(::send(peer, "x", 1, 0), 1);
    for (int i = 0; i < 100'000 && us->consumed == before; ++i)
      run();
    return us->consumed - before;
  };
  CAF_CHECK_EQUAL(hear(), 1u);
  us->remove_from_loop();
  us->add_to_loop();
  CAF_CHECK_EQUAL(hear(), 1u);
}

CAF_TEST(a goodbye does not wait for a frozen peer for ever) {
  auto patience = [this] {
    unsigned result = 0;
    socklen_t size = sizeof(result);
    ::getsockopt(us->stream.fd(), IPPROTO_TCP, TCP_USER_TIMEOUT, &result,
                 &size);
    return result;
  };
  send(400 * step);
  CAF_CHECK_EQUAL(patience(), 0u);
  us->graceful_shutdown();
  CAF_CHECK_EQUAL(patience(), 10'000u);
  CAF_CHECK(!lost);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace byte_stream_test
