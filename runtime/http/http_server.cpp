#include "covey/runtime/http/http_server.hpp"

#include "covey/messages/network/socket.hpp"
#include "covey/runtime/http/http_stream.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/core/detail/base64.hpp>
#include <boost/beast/http.hpp>
#include <deque>
#include <optional>
#include <pthread.h>
#include <thread>
#include <utility>

namespace covey::runtime {

namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = boost::beast::http;
using tcp = asio::ip::tcp;
using error_code = boost::system::error_code;

/// After a failure to accept: the process may have no descriptors left.
constexpr auto accept_pause = std::chrono::milliseconds{200};

/// A page may load only this server's files, and cannot turn a string into
/// HTML.
constexpr const char* content_security_policy
  = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

http_answer plain(http::status status, std::string text) {
  return {static_cast<unsigned>(status), "text/plain; charset=utf-8",
          std::move(text) + "\n"};
}

bool is_malformed(error_code e) {
  return e.category()
           == http::make_error_code(http::error::bad_method).category()
         && e != http::error::end_of_stream
         && e != http::error::partial_message;
}

std::string path_of(beast::string_view target) {
  return {target.data(), std::min(target.find('?'), target.size())};
}

std::optional<http_request::basic_login>
basic_login_of(beast::string_view header) {
  namespace base64 = beast::detail::base64;
  constexpr beast::string_view scheme = "Basic ";
  auto start = header.find_first_not_of(' ', scheme.size());
  if (!beast::iequals(header.substr(0, scheme.size()), scheme)
      || start == beast::string_view::npos)
    return std::nullopt;
  header.remove_prefix(start);
  std::string text(header.size(), '\0');
  text.resize(base64::decode(text.data(), header.data(), header.size()).first);
  auto colon = text.find(':');
  if (colon == std::string::npos)
    return std::nullopt;
  return {{text.substr(0, colon), text.substr(colon + 1)}};
}

/// One connection, and its one request. Lives as long as something of it is
/// under way.
class connection : public std::enable_shared_from_this<connection> {
public:
  using asker = std::function<void(const http_request&)>;

  connection(http_stream stream, const http_server_config& config)
    : stream_(std::move(stream)),
      deadline_(stream_.get_executor(), config.patience),
      buffer_(config.max_request_bytes) {
    parser_.header_limit(static_cast<uint32_t>(config.max_request_bytes));
  }

  /// Calls `ask` if the request is valid.
  void begin(asker ask) {
    deadline_.async_wait([weak = weak_from_this()](error_code) {
      if (auto self = weak.lock())
        self->close();
    });
    http::async_read_header(
      stream_, buffer_, parser_,
      [self = shared_from_this(), ask = std::move(ask)](error_code e, size_t) {
        self->take(e, ask);
      });
  }

  void close() {
    error_code ignored;
    stream_.socket().close(ignored);
  }

  /// On the server's thread.
  void send(http_answer answer) {
    answer_.result(answer.status);
    answer_.version(11);
    answer_.set(http::field::server, "covey");
    answer_.set(http::field::content_type, answer.type);
    answer_.set(http::field::cache_control, "no-store");
    answer_.set("X-Content-Type-Options", "nosniff");
    answer_.set("Content-Security-Policy", content_security_policy);
    if (answer.status == 401)
      answer_.set(http::field::www_authenticate,
                  R"(Basic realm="covey", charset="UTF-8")");
    if (answer.status == 405)
      answer_.set(http::field::allow, "GET, HEAD");
    answer_.keep_alive(false);
    answer_.content_length(answer.body.size());
    answer_.body() = std::move(answer.body);
    serializer_.emplace(answer_);
    auto sent = [self = shared_from_this()](error_code e, size_t) {
      self->finish(e);
    };
    if (parser_.get().method() == http::verb::head)
      http::async_write_header(stream_, *serializer_, std::move(sent));
    else
      http::async_write(stream_, *serializer_, std::move(sent));
  }

private:
  void take(error_code e, const asker& ask) {
    const auto& request = parser_.get();
    if (e == http::error::header_limit || e == http::error::buffer_overflow)
      send(plain(http::status::request_header_fields_too_large,
                 "the request headers are too large"));
    else if (is_malformed(e))
      send(plain(http::status::bad_request, "malformed HTTP request"));
    else if (e)
      return;
    else if (request.method() != http::verb::get
             && request.method() != http::verb::head)
      send(plain(http::status::method_not_allowed, "use GET or HEAD"));
    else if (request.target().empty() || request.target().front() != '/')
      send(plain(http::status::bad_request, "the path must start with /"));
    else
      ask({path_of(request.target()), std::string{request[http::field::host]},
           stream_.socket().remote_endpoint(e).address().to_string(),
           stream_.peer(),
           basic_login_of(request[http::field::authorization])});
  }

  /// What the client has sent beyond its request is read before the socket is
  /// closed: else the answer would be lost on its way.
  void finish(error_code e) {
    if (e)
      return;
    stream_.end_output();
    drain();
  }

  void drain() {
    stream_.socket().async_read_some(
      asio::buffer(rest_), [self = shared_from_this()](error_code e, size_t) {
        if (!e)
          self->drain();
      });
  }

  http_stream stream_;
  asio::steady_timer deadline_;
  beast::flat_buffer buffer_;
  http::request_parser<http::empty_body> parser_;
  http::response<http::string_body> answer_;
  std::optional<http::response_serializer<http::string_body>> serializer_;
  std::array<char, 1024> rest_{};
};

} // namespace

struct http_server::impl {
  impl(const http_server_config& c, handler h)
    : config(c), handle(std::move(h)),
      loop(std::make_shared<asio::io_context>(1)), acceptor(*loop),
      pause(*loop), next_tick(*loop) {}

  error_code listen();
  void accept();
  void admit(tcp::socket socket);
  void tick();

  http_server_config config;
  handler handle;
  /// Who answers late may be the last to hold it.
  std::shared_ptr<asio::io_context> loop;
  tcp::acceptor acceptor;
  asio::steady_timer pause;
  asio::steady_timer next_tick;
  /// The oldest first.
  std::deque<std::weak_ptr<connection>> connections;
  std::thread thread;
};

error_code http_server::impl::listen() {
  error_code e;
  auto host = config.address == "localhost" ? "127.0.0.1" : config.address;
  tcp::endpoint at{asio::ip::make_address(host, e), config.port};
  if (!e)
    acceptor.open(at.protocol(), e);
  if (!e)
    acceptor.set_option(asio::socket_base::reuse_address(true), e);
  if (!e)
    acceptor.bind(at, e);
  if (!e)
    acceptor.listen(asio::socket_base::max_listen_connections, e);
  if (!e)
    config.port = acceptor.local_endpoint(e).port();
  return e;
}

void http_server::impl::accept() {
  acceptor.async_accept([this](error_code e, tcp::socket socket) {
    if (!e) {
      admit(std::move(socket));
      accept();
      return;
    }
    pause.expires_after(accept_pause);
    pause.async_wait([this](error_code) {
      accept();
    });
  });
}

void http_server::impl::admit(tcp::socket socket) {
  if (!network::leaves_descriptors(socket.native_handle()))
    return;
  connections.erase(std::remove_if(connections.begin(), connections.end(),
                                   [](const auto& x) {
                                     return x.expired();
                                   }),
                    connections.end());
  if (connections.size() >= config.max_connections) {
    if (auto oldest = connections.front().lock())
      oldest->close();
    connections.pop_front();
  }
  std::unique_ptr<network::tls_session> session;
  if (config.tls) {
    error_code e;
    socket.non_blocking(true, e);
    std::string problem;
    session = config.tls->accept(socket.native_handle(), problem);
    if (e || !session)
      return;
  }
  auto x = std::make_shared<connection>(
    http_stream{std::move(socket), std::move(session)}, config);
  connections.push_back(x);
  x->begin(
    [this, weak = std::weak_ptr<connection>{x}](const http_request& request) {
      handle(request, [loop = loop, x = weak.lock()](auto write) {
        asio::post(*loop, [x, write = std::move(write)] {
          x->send(write());
        });
      });
    });
}

void http_server::impl::tick() {
  config.tick();
  next_tick.expires_after(config.tick_period);
  next_tick.async_wait([this](error_code) {
    tick();
  });
}

http_server::http_server(std::unique_ptr<impl> x) : impl_(std::move(x)) {}

http_server::~http_server() {
  impl_->loop->stop();
  impl_->thread.join();
}

uint16_t http_server::port() const {
  return impl_->config.port;
}

void http_server::post(std::function<void()> f) {
  asio::post(*impl_->loop, std::move(f));
}

std::unique_ptr<http_server>
http_server::start(const http_server_config& config, handler handle,
                   std::string& error) {
  auto x = std::make_unique<impl>(config, std::move(handle));
  if (auto e = x->listen()) {
    error = e.message();
    return nullptr;
  }
  x->accept();
  if (x->config.tick)
    asio::post(*x->loop, [x = x.get()] {
      x->tick();
    });
  x->thread = std::thread{[loop = x->loop] {
    ::pthread_setname_np(::pthread_self(), "http");
    loop->run();
  }};
  return std::unique_ptr<http_server>{new http_server{std::move(x)}};
}

} // namespace covey::runtime
