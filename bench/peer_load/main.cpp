// Loads another store, or covey through its Redis or DynamoDB ports, as
// covey-bench loads covey, in a closed loop, and prints a JSON object. The
// scripts in bench/ run it with pairs of NAME=VALUE.

#include "covey/bench/cpu.hpp"
#include "covey/bench/histogram.hpp"
#include "covey/bench/peer_load/channel.hpp"
#include "covey/bench/peer_load/protocol.hpp"
#include "covey/core/dynamodb/values/json_writer.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <exception>
#include <map>
#include <memory>
#include <random>
#include <sstream>
#include <stdexcept>
#include <string>
#include <sys/epoll.h>
#include <system_error>
#include <vector>

namespace covey::bench {

namespace {

using load_clock = std::chrono::steady_clock;

/// How long requests that are under way at the end may take.
constexpr auto patience = std::chrono::seconds{10};

struct load_options {
  std::string protocol;
  /// Ports on 127.0.0.1.
  std::vector<uint16_t> ports;
  std::vector<pid_t> pids;
  size_t keys = 0;
  size_t value_size = 0;
  size_t clients = 0;
  size_t connections = 0;
  /// That must have a put before it counts; Redis only.
  int replicas = 0;
  /// Percentage of gets. Less than 0: put each key once.
  int reads = 0;
  /// Every request increments the same key.
  bool counter = false;
  double warm_up_s = 0;
  double seconds = 0;
  /// A user and a password for Redis, or an access key for DynamoDB. Optional.
  std::string user;
  std::string secret;
  /// As in `dynamodb_workload`. Optional.
  size_t query_items = 0;
  /// The Redis database. Optional.
  std::string database;
  /// For TLS: a folder of `covey certs`, and a client in it. Optional.
  std::string certs;
  std::string certificate;
};

template <class T>
std::vector<T> numbers(const std::string& text) {
  std::istringstream in{text};
  std::vector<T> result;
  for (std::string word; std::getline(in, word, ',');)
    result.push_back(static_cast<T>(std::stol(word)));
  return result;
}

load_options parse(int argc, char** argv) {
  std::map<std::string, std::string> given;
  for (int i = 1; i < argc; ++i) {
    std::string word{argv[i]};
    auto at = std::min(word.find('='), word.size() - 1);
    given[word.substr(0, at)] = word.substr(at + 1);
  }
  load_options result;
  result.protocol = given.at("protocol");
  result.ports = numbers<uint16_t>(given.at("ports"));
  result.pids = numbers<pid_t>(given.at("pids"));
  result.keys = std::stoul(given.at("keys"));
  result.value_size = std::stoul(given.at("value-size"));
  result.clients = std::stoul(given.at("clients"));
  result.connections = std::stoul(given.at("connections"));
  result.replicas = std::stoi(given.at("replicas"));
  result.reads = std::stoi(given.at("reads"));
  result.counter = given.at("counter") == "1";
  result.warm_up_s = std::stod(given.at("warm-up-s"));
  result.seconds = std::stod(given.at("seconds"));
  result.user = given["user"];
  result.secret = given["secret"];
  result.query_items = std::stoul("0" + given["query-items"]);
  result.database = given["database"];
  result.certs = given["certs"];
  result.certificate = given["certificate"];
  return result;
}

[[noreturn]] void fail(const char* what) {
  throw std::system_error{errno, std::generic_category(), what};
}

struct connection {
  std::unique_ptr<channel> link;
  std::unique_ptr<peer_protocol> protocol;
  std::string in;
  std::string out;
};

class peer_load {
public:
  explicit peer_load(load_options options)
    : options_(std::move(options)), events_(::epoll_create1(0)),
      started_(options_.clients), is_put_(options_.clients),
      values_(options_.value_size + (1U << 20), ' ') {
    // Cannot be compressed, as those of covey-bench.
    for (auto& x : values_)
      x = static_cast<char>(random_());
    if (!options_.certs.empty())
      tls_ = make_tls_context(options_.certs, options_.certificate);
    connections_.resize(std::min(options_.connections, options_.clients));
    for (size_t i = 0; i < connections_.size(); ++i)
      connect(i);
  }

  void run() {
    begin_ = load_clock::now() + to_duration(options_.warm_up_s);
    end_ = begin_ + to_duration(options_.seconds);
    for (size_t i = 0; i < options_.clients; ++i)
      start(i);
    flush();
    while (under_way_ > 0 && now_ < end_ + patience) {
      wait();
      flush();
    }
    if (!filling() && now_ < end_)
      throw std::runtime_error{"the workload stopped early"};
    errors_ += under_way_;
  }

  void print() const {
    auto per_operation_us = [this](double seconds) {
      return operations_ ? seconds * 1e6 / static_cast<double>(operations_) : 0;
    };
    std::printf(
      "{\"operations\": %zu, \"errors\": %zu, \"first_error\": %s, "
      "\"per_s\": %.1f, \"p50_ms\": %.4f, \"p99_ms\": %.4f, "
      "\"puts\": %zu, \"put_p50_ms\": %.4f, \"put_p99_ms\": %.4f, "
      "\"get_p50_ms\": %.4f, \"get_p99_ms\": %.4f, "
      "\"servers_us\": %.3f, \"client_us\": %.3f}\n",
      operations_, errors_,
      core::dynamodb::json_writer{}.string(first_error_).take().c_str(),
      static_cast<double>(operations_) / options_.seconds,
      ms(latency_.quantile(0.5)), ms(latency_.quantile(0.99)), puts_,
      ms(put_latency_.quantile(0.5)), ms(put_latency_.quantile(0.99)),
      ms(get_latency_.quantile(0.5)), ms(get_latency_.quantile(0.99)),
      per_operation_us(used_.server_seconds()),
      per_operation_us(used_.own.seconds));
  }

private:
  static load_clock::duration to_duration(double seconds) {
    return std::chrono::duration_cast<load_clock::duration>(
      std::chrono::duration<double>{seconds});
  }

  bool filling() const {
    return options_.reads < 0;
  }

  void connect(size_t i) {
    auto& x = connections_[i];
    auto port = options_.ports[i % options_.ports.size()];
    x.link = std::make_unique<channel>(port, tls_.get());
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.u64 = i;
    if (::epoll_ctl(events_, EPOLL_CTL_ADD, x.link->descriptor(), &event) != 0)
      fail("epoll_ctl");
    auto authority = "127.0.0.1:" + std::to_string(port);
    if (options_.protocol == "etcd") {
      x.protocol = make_etcd_protocol(authority, options_.value_size);
    } else if (options_.protocol == "dynamodb") {
      x.protocol = make_dynamodb_protocol(
        authority, {options_.user, options_.secret, options_.value_size,
                    options_.query_items});
    } else {
      x.protocol = make_redis_protocol(options_.replicas);
      if (!options_.user.empty())
        prepare(x, "AUTH " + options_.user + ' ' + options_.secret);
      if (!options_.database.empty())
        prepare(x, "SELECT " + options_.database);
    }
  }

  /// Runs a Redis command that must reply with OK.
  static void prepare(connection& x, const std::string& command) {
    x.link->send(command + "\r\n");
    std::string reply;
    while (reply.find('\n') == std::string::npos && x.link->receive(reply))
      continue;
    if (reply != "+OK\r\n")
      throw std::runtime_error{command.substr(0, command.find(' '))
                               + " has failed: " + reply};
  }

  /// The next request of a client, if there is one.
  void start(size_t client) {
    now_ = load_clock::now();
    if (filling() ? filled_ == options_.keys : now_ >= end_)
      return;
    auto number = filling() ? filled_++ : random_() % options_.keys;
    char key[32];
    auto size = std::snprintf(key, sizeof(key), "user%012zu", number);
    peer_request what;
    what.client = client;
    what.key = {key, static_cast<size_t>(size)};
    what.put = static_cast<int>(random_() % 100) >= options_.reads;
    if (what.put)
      what.value = std::string_view{values_}.substr(random_() >> 44,
                                                    options_.value_size);
    what.increment = options_.counter;
    if (what.increment)
      what.key = "counter";
    auto& x = connections_[client % connections_.size()];
    x.protocol->write(what, x.out);
    started_[client] = now_;
    is_put_[client] = what.put;
    ++under_way_;
  }

  void answered(size_t client, std::string_view error) {
    now_ = load_clock::now();
    --under_way_;
    if (!error.empty()) {
      ++errors_;
      if (first_error_.empty())
        first_error_ = error;
    } else if (filling() || now_ >= begin_) {
      if (started_[client] >= begin_) {
        auto ns = static_cast<uint64_t>((now_ - started_[client]).count());
        latency_.record(ns);
        (is_put_[client] ? put_latency_ : get_latency_).record(ns);
      }
      if (filling() || now_ < end_) {
        ++operations_;
        puts_ += is_put_[client] ? 1 : 0;
      }
    }
    start(client);
  }

  void wait() {
    epoll_event events[64];
    auto count = ::epoll_wait(events_, events, 64, 100);
    now_ = load_clock::now();
    measure_cpu();
    for (int i = 0; i < count; ++i)
      receive(connections_[events[i].data.u64]);
  }

  /// From the first moment of the measured time to its last.
  void measure_cpu() {
    if (filling())
      return;
    if (!measuring_ && !measured_ && now_ >= begin_) {
      before_ = read_cpu_usage(options_.pids);
      measuring_ = true;
    } else if (measuring_ && now_ >= end_) {
      used_ = read_cpu_usage(options_.pids) - before_;
      measuring_ = false;
      measured_ = true;
    }
  }

  void receive(connection& x) {
    if (!x.link->receive(x.in))
      throw std::runtime_error{"the server closed the connection; first error: "
                               + first_error_};
    auto taken = x.protocol->read(
      x.in, x.out, [this](size_t client, std::string_view error) {
        answered(client, error);
      });
    x.in.erase(0, taken);
  }

  /// What the answers of one round have caused leaves together. It is little,
  /// so that a blocking socket takes it.
  void flush() {
    for (auto& x : connections_) {
      if (x.out.empty())
        continue;
      x.link->send(x.out);
      x.out.clear();
    }
  }

  load_options options_;
  int events_;
  tls_context tls_{nullptr, &SSL_CTX_free};
  std::vector<connection> connections_;
  std::vector<load_clock::time_point> started_;
  /// Whether the request in flight is a put, by client.
  std::vector<bool> is_put_;
  std::mt19937_64 random_{std::random_device{}()};
  std::string values_;
  load_clock::time_point begin_;
  load_clock::time_point end_;
  load_clock::time_point now_;
  size_t filled_ = 0;
  size_t under_way_ = 0;
  size_t operations_ = 0;
  size_t puts_ = 0;
  size_t errors_ = 0;
  std::string first_error_;
  histogram latency_;
  histogram put_latency_;
  histogram get_latency_;
  bool measuring_ = false;
  bool measured_ = false;
  cpu_usage before_;
  cpu_usage used_;
};

} // namespace

} // namespace covey::bench

int main(int argc, char** argv) {
  try {
    covey::bench::peer_load load{covey::bench::parse(argc, argv)};
    load.run();
    load.print();
  } catch (const std::exception& failure) {
    std::fprintf(stderr, "peer_load: %s\n", failure.what());
    return 1;
  }
}
