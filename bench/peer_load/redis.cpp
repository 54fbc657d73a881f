#include "covey/bench/peer_load/protocol.hpp"

#include <cstdlib>
#include <deque>
#include <stdexcept>

namespace covey::bench {

namespace {

void write_part(std::string_view text, std::string& out) {
  out += "$" + std::to_string(text.size()) + "\r\n";
  out += text;
  out += "\r\n";
}

class redis_protocol : public peer_protocol {
public:
  explicit redis_protocol(int replicas) : replicas_(replicas) {}

  void write(const peer_request& what, std::string& out) override {
    auto waits = what.put && replicas_ > 0;
    waiting_.push_back({what.client, waits, {}});
    if (what.increment)
      out += "*2\r\n$4\r\nINCR\r\n";
    else
      out += what.put ? "*3\r\n$3\r\nSET\r\n" : "*2\r\n$3\r\nGET\r\n";
    write_part(what.key, out);
    if (what.put && !what.increment)
      write_part(what.value, out);
    if (waits) {
      out += "*3\r\n$4\r\nWAIT\r\n";
      write_part(std::to_string(replicas_), out);
      write_part("5000", out);
    }
  }

  size_t read(std::string_view in, std::string&,
              const answered& done) override {
    size_t taken = 0;
    while (auto size = size_of_reply(in.substr(taken))) {
      take(in.substr(taken, size), done);
      taken += size;
    }
    return taken;
  }

private:
  struct request {
    size_t client;
    /// Two replies answer it: the second is that of WAIT.
    bool waits;
    std::string error;
  };

  /// 0 if the reply is not whole. Neither SET, GET nor WAIT is answered by a
  /// list.
  static size_t size_of_reply(std::string_view in) {
    auto end = in.find("\r\n");
    if (end == std::string_view::npos)
      return 0;
    auto size = end + 2;
    if (in[0] == '$' && in[1] != '-')
      size += std::strtoul(in.data() + 1, nullptr, 10) + 2;
    return size <= in.size() ? size : 0;
  }

  void take(std::string_view reply, const answered& done) {
    if (waiting_.empty())
      throw std::runtime_error{"received an unexpected reply"};
    auto& first = waiting_.front();
    if (reply[0] == '-')
      first.error = reply.substr(1, reply.size() - 3);
    else if (reply.substr(0, 2) == "$-")
      first.error = "not found";
    else if (reply[0] == ':' && std::atoi(reply.data() + 1) < replicas_)
      first.error = "too few replicas acknowledged the write";
    if (first.waits) {
      first.waits = false;
      return;
    }
    auto ended = std::move(first);
    waiting_.pop_front();
    done(ended.client, ended.error);
  }

  int replicas_;
  std::deque<request> waiting_;
};

} // namespace

std::unique_ptr<peer_protocol> make_redis_protocol(int replicas) {
  return std::make_unique<redis_protocol>(replicas);
}

} // namespace covey::bench
