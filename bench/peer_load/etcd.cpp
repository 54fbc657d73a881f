#include "covey/bench/peer_load/protocol.hpp"

#include <algorithm>
#include <cstdint>
#include <stdexcept>
#include <unordered_map>
#include <vector>

namespace covey::bench {

namespace {

// RFC 9113, section 6.
enum frame : uint8_t {
  data = 0,
  headers = 1,
  reset = 3,
  settings = 4,
  ping = 6,
  go_away = 7,
  window_update = 8
};
constexpr uint8_t end_stream = 1;
constexpr uint8_t end_headers = 4;
constexpr uint8_t acknowledgement = 1;
constexpr size_t frame_header = 9;
constexpr size_t grpc_header = 5;
constexpr size_t first_window = 65535;

uint32_t number(std::string_view bytes) {
  uint32_t result = 0;
  for (auto x : bytes)
    result = result << 8 | static_cast<uint8_t>(x);
  return result;
}

std::string big_endian(size_t value, size_t bytes) {
  std::string result(bytes, '\0');
  for (; bytes > 0; value >>= 8)
    result[--bytes] = static_cast<char>(value);
  return result;
}

void write_frame(frame type, uint8_t flags, uint32_t stream,
                 std::string_view content, std::string& out) {
  out += big_endian(content.size(), 3);
  out += static_cast<char>(type);
  out += static_cast<char>(flags);
  out += big_endian(stream, 4);
  out += content;
}

/// A field of a protobuf message that is bytes.
void write_field(int id, std::string_view value, std::string& out) {
  out += static_cast<char>(id << 3 | 2);
  auto size = value.size();
  for (; size > 127; size >>= 7)
    out += static_cast<char>(size | 128);
  out += static_cast<char>(size);
  out += value;
}

/// Headers that the server remembers from the first request on, as those of
/// real clients (RFC 7541).
class header_writer {
public:
  /// `name`: its index in the static table. `value`: of at most 126 bytes.
  void write(char name, const std::string& value, std::string& out) {
    auto known = std::find(written_.rbegin(), written_.rend(), value);
    if (known != written_.rend()) {
      out += static_cast<char>(0x80 | (62 + (known - written_.rbegin())));
      return;
    }
    out += static_cast<char>(0x40 | name);
    out += static_cast<char>(value.size());
    out += value;
    written_.push_back(value);
  }

private:
  std::vector<std::string> written_;
};

class etcd_protocol : public peer_protocol {
public:
  etcd_protocol(std::string authority, size_t value_size)
    : authority_(std::move(authority)), value_size_(value_size) {}

  void write(const peer_request& what, std::string& out) override {
    if (next_ == 1) {
      out += "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
      write_frame(settings, 0, 0, {}, out);
    }
    // ":method: POST" and ":scheme: http".
    std::string fields = "\x83\x86";
    auto path = what.put ? "/etcdserverpb.KV/Put" : "/etcdserverpb.KV/Range";
    fields_.write(4, path, fields);
    fields_.write(1, authority_, fields);
    fields_.write(31, "application/grpc", fields);
    write_frame(headers, end_headers, next_, fields, out);
    std::string message;
    write_field(1, what.key, message);
    if (what.put)
      write_field(2, what.value, message);
    message.insert(0, '\0' + big_endian(message.size(), 4));
    if (message.size() > window_)
      throw std::runtime_error{
        "requests in flight exceed etcd's flow-control window: use smaller "
        "values or more connections"};
    window_ -= message.size();
    write_frame(data, end_stream, next_, message, out);
    waiting_[next_] = {what.client, what.put, 0};
    next_ += 2;
  }

  size_t read(std::string_view in, std::string& out,
              const answered& done) override {
    size_t taken = 0;
    for (;;) {
      auto rest = in.substr(taken);
      if (rest.size() < frame_header)
        return taken;
      auto size = frame_header + number(rest.substr(0, 3));
      if (rest.size() < size)
        return taken;
      take(rest.substr(0, size), out, done);
      taken += size;
    }
  }

private:
  struct request {
    size_t client;
    bool put;
    size_t received;
  };

  void take(std::string_view whole, std::string& out, const answered& done) {
    auto type = static_cast<uint8_t>(whole[3]);
    auto flags = static_cast<uint8_t>(whole[4]);
    auto stream = number(whole.substr(5, 4));
    auto content = whole.substr(frame_header);
    auto own = type == settings || type == ping;
    if (own && !(flags & acknowledgement))
      write_frame(static_cast<frame>(type), acknowledgement, 0,
                  type == ping ? content : std::string_view{}, out);
    if (type == go_away)
      throw std::runtime_error{"etcd closed the connection"};
    if (type == window_update && stream == 0)
      window_ += number(content);
    if (type == data) {
      waiting_[stream].received += content.size();
      unacknowledged_ += content.size();
      if (unacknowledged_ > first_window / 4) {
        write_frame(window_update, 0, 0, big_endian(unacknowledged_, 4), out);
        unacknowledged_ = 0;
      }
    }
    auto ends = (type == headers || type == data) && (flags & end_stream);
    if (type == reset || ends)
      end(stream, done);
  }

  /// An error has headers only, what was not found is a short message.
  void end(uint32_t stream, const answered& done) {
    auto found = waiting_.find(stream);
    if (found == waiting_.end())
      return;
    auto ended = found->second;
    waiting_.erase(found);
    if (ended.received < grpc_header)
      done(ended.client, "refused");
    else
      done(ended.client, !ended.put && ended.received < value_size_
                           ? "not found"
                           : std::string_view{});
  }

  std::string authority_;
  size_t value_size_;
  header_writer fields_;
  uint32_t next_ = 1;
  /// Bytes that the server takes before it says more.
  size_t window_ = first_window;
  size_t unacknowledged_ = 0;
  std::unordered_map<uint32_t, request> waiting_;
};

} // namespace

std::unique_ptr<peer_protocol> make_etcd_protocol(std::string authority,
                                                  size_t value_size) {
  return std::make_unique<etcd_protocol>(std::move(authority), value_size);
}

} // namespace covey::bench
