#include "covey/actors/dynamodb/http_reader.hpp"

#include "covey/core/base/parsing.hpp"
#include "covey/core/flow/byte_queue.hpp"

#include <boost/beast/http/basic_parser.hpp>
#include <optional>

namespace covey::dynamodb {

namespace {

namespace beast = boost::beast;
namespace http = beast::http;

/// Beast 1.74 fails an assertion if it gets less than the shortest end of a
/// chunked body, "0\r\n\r\n".
constexpr size_t min_chunk_bytes = 5;

/// The copied parts of a request. Small buffers serve the next request too.
struct request_parts {
  /// The method, the target, and the name and value of each header.
  std::string words;
  /// Where each of them ends.
  std::vector<uint32_t> ends;
  std::string chunks;

  void add(beast::string_view word) {
    words.append(word.data(), word.size());
    ends.push_back(static_cast<uint32_t>(words.size()));
  }
  std::string_view word(size_t i) const {
    auto first = i == 0 ? 0 : ends[i - 1];
    return std::string_view{words}.substr(first, ends[i] - first);
  }
};

class request_parser final : public http::basic_parser<true> {
public:
  request_parser(request_parts& out, size_t max_body_bytes) : out_(out) {
    header_limit(max_head_bytes);
    body_limit(max_body_bytes);
  }

  /// Beast counts only the bytes that it has not consumed yet.
  size_t head_bytes = 0;
  bool has_transfer_encoding = false;
  bool expects_continue = false;

private:
  void on_request_impl(http::verb, beast::string_view method,
                       beast::string_view target, int version,
                       beast::error_code&) override {
    out_.add(method);
    out_.add(target);
    version_ = version;
  }
  void on_field_impl(http::field field, beast::string_view name,
                     beast::string_view value, beast::error_code&) override {
    // Trailers are ignored.
    if (is_header_done())
      return;
    out_.add(name);
    out_.add(value);
    if (field == http::field::transfer_encoding)
      has_transfer_encoding = true;
    else if (field == http::field::expect && version_ >= 11)
      expects_continue = beast::iequals(value, "100-continue");
  }
  size_t on_chunk_body_impl(uint64_t, beast::string_view body,
                            beast::error_code&) override {
    out_.chunks.append(body.data(), body.size());
    return body.size();
  }
  size_t on_body_impl(beast::string_view body, beast::error_code&) override {
    return body.size();
  }
  void on_response_impl(int, beast::string_view, int,
                        beast::error_code&) override {}
  void on_header_impl(beast::error_code&) override {}
  void on_body_init_impl(const boost::optional<uint64_t>&,
                         beast::error_code&) override {}
  void on_chunk_header_impl(uint64_t, beast::string_view,
                            beast::error_code&) override {}
  void on_finish_impl(beast::error_code&) override {}

  request_parts& out_;
  int version_ = 0;
};

using status = http_reader::status;

/// Parses the head, or one piece of a chunked body. Returns nothing on success.
std::optional<status> advance(request_parser& parser, std::string_view& input) {
  auto is_head = !parser.is_header_done();
  auto piece
    = input.substr(0, max_head_bytes - (is_head ? parser.head_bytes : 0));
  auto is_cut = piece.size() < input.size();
  beast::error_code code;
  auto used
    = parser.put(boost::asio::const_buffer{piece.data(), piece.size()}, code);
  input.remove_prefix(used);
  parser.head_bytes += is_head ? used : 0;
  if (!code)
    return std::nullopt;
  if (code == http::error::need_more && !is_cut)
    return status::needs_input;
  if (code == http::error::need_more || code == http::error::header_limit)
    return status::head_too_large;
  return code == http::error::body_limit ? status::body_too_large
                                         : status::malformed;
}

template <class Buffer>
void clear_buffer(Buffer& x) {
  if (x.capacity() * sizeof(x[0]) > core::byte_queue::kept_bytes)
    Buffer{}.swap(x);
  x.clear();
}

} // namespace

std::string_view http_request::header(std::string_view name) const {
  for (const auto& x : headers)
    if (core::equals_lower_case(x.first, name))
      return x.second;
  return {};
}

struct http_reader::state {
  size_t max_body_bytes = 0;
  request_parts parts;
  /// Beast's parser reads only one request.
  std::optional<request_parser> parser;
  http_request request;

  status read_body(request_parser& from, std::string_view& input);
};

status http_reader::state::read_body(request_parser& from,
                                     std::string_view& input) {
  if (from.chunked()) {
    while (!from.is_done()) {
      if (input.size() < min_chunk_bytes)
        return status::needs_input;
      if (auto stop = advance(from, input))
        return *stop;
    }
    request.body = parts.chunks;
    return status::complete;
  }
  // Beast would take the body of another encoding for the next request.
  if (from.has_transfer_encoding)
    return status::malformed;
  auto length = from.content_length().value_or(0);
  if (input.size() < length)
    return status::needs_input;
  request.body = input.substr(0, length);
  input.remove_prefix(length);
  return status::complete;
}

http_reader::http_reader(size_t max_body_bytes)
  : state_(std::make_unique<state>()) {
  state_->max_body_bytes = max_body_bytes;
}

http_reader::~http_reader() = default;

status http_reader::read(std::string_view& input) {
  auto& x = *state_;
  auto& parser
    = x.parser ? *x.parser : x.parser.emplace(x.parts, x.max_body_bytes);
  // Some clients send an empty line after a body.
  while (!parser.got_some() && !input.empty()
         && (input.front() == '\r' || input.front() == '\n'))
    input.remove_prefix(1);
  auto stop = parser.is_header_done() ? std::nullopt : advance(parser, input);
  auto result = stop ? *stop : x.read_body(parser, input);
  if (result == status::needs_input)
    return !stop && std::exchange(parser.expects_continue, false)
             ? status::expects_continue
             : result;
  for (size_t i = 2; i < x.parts.ends.size(); i += 2)
    x.request.headers.emplace_back(x.parts.word(i), x.parts.word(i + 1));
  if (result != status::complete)
    return result;
  x.request.method = x.parts.word(0);
  x.request.target = x.parts.word(1);
  x.request.keeps_alive = parser.keep_alive();
  return result;
}

const http_request& http_reader::request() const {
  return state_->request;
}

void http_reader::next() {
  auto& x = *state_;
  x.parser.reset();
  clear_buffer(x.parts.words);
  clear_buffer(x.parts.ends);
  clear_buffer(x.parts.chunks);
  clear_buffer(x.request.headers);
}

size_t http_reader::bytes() const {
  const auto& x = state_->parts;
  return x.words.size() + x.ends.size() * sizeof(uint32_t) + x.chunks.size();
}

} // namespace covey::dynamodb
