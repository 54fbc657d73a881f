#define CAF_SUITE frontend.http_reader

#include "covey/actors/dynamodb/http_reader.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace http_reader_test {

using namespace covey::dynamodb;

constexpr size_t body_limit = 40'000;
const std::string post = "POST /p?q HTTP/1.1\r\nX-Amz-Target: t\r\n";
const std::string chunked = post + "Transfer-Encoding: chunked\r\n\r\n";

/// Describes what a reader makes of `text` if it arrives in such pieces.
std::string events(std::string_view text, size_t piece_bytes) {
  using status = http_reader::status;
  http_reader reader{body_limit};
  std::string buffer;
  std::string result;
  for (size_t at = 0; at < text.size(); at += piece_bytes) {
    buffer += text.substr(at, piece_bytes);
    std::string_view input = buffer;
    for (auto x = reader.read(input); x != status::needs_input;
         x = reader.read(input)) {
      if (x == status::expects_continue) {
        result += "continue;";
        continue;
      }
      if (x != status::complete)
        return result
               + (x == status::malformed        ? "malformed"
                  : x == status::head_too_large ? "large head"
                                                : "large body");
      const auto& request = reader.request();
      for (auto word : {request.method, request.target,
                        request.header("x-amz-target"), request.body})
        result.append(word).append(" ");
      result += request.keeps_alive ? "open;" : "close;";
      reader.next();
    }
    buffer.erase(0, buffer.size() - input.size());
  }
  return result;
}

void check_events(const std::string& text, const std::string& expected) {
  for (size_t piece_bytes : {1, 2, 3, 5, 7, 64, 1 << 20})
    CAF_CHECK_EQUAL(events(text, piece_bytes), expected);
}

CAF_TEST(requests are the same however their bytes are divided) {
  check_events(post + "Content-Length: 2\r\n\r\n{}\r\n" + chunked
                 + "1;x=y\r\n{\r\n1\r\n}\r\n0\r\n\r\n" + chunked + "0\r\n\r\n"
                 + "GET / HTTP/1.1\r\nConnection: close\r\n\r\n"
                 + "GET / HTTP/1.0\r\n\r\n",
               "POST /p?q t {} open;POST /p?q t {} open;POST /p?q t  open;"
               "GET /   close;GET /   close;");
}

CAF_TEST(a trailer is not a header) {
  check_events("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"
               "0\r\nX-Amz-Target: t\r\n\r\n",
               "POST /   open;");
}

CAF_TEST(a client is told once to continue and only if the body is missing) {
  auto head = post + "Expect: 100-Continue\r\nContent-Length: 2\r\n\r\n";
  CAF_CHECK_EQUAL(events(head + "{}", 1), "continue;POST /p?q t {} open;");
  CAF_CHECK_EQUAL(events(head + "{}", 1000), "POST /p?q t {} open;");
}

CAF_TEST(a large body is refused before it arrives) {
  std::string body(body_limit, 'x');
  check_events(post + "Content-Length: 40000\r\n\r\n" + body,
               "POST /p?q t " + body + " open;");
  check_events(chunked + "9c40\r\n" + body + "\r\n0\r\n\r\n",
               "POST /p?q t " + body + " open;");
  check_events(post + "Content-Length: 40001\r\n\r\n", "large body");
  check_events(chunked + "1\r\nx\r\n9c40\r\n", "large body");
}

CAF_TEST(heads and chunk lines and trailers have a limit) {
  std::string filler(max_head_bytes - post.size() - 7, 'x');
  check_events(post + "a: " + filler + "\r\n\r\n", "POST /p?q t  open;");
  check_events(post + "a: x" + filler + "\r\n\r\n", "large head");
  std::string headers;
  while (headers.size() <= max_head_bytes)
    headers += "a: b\r\n";
  check_events(post + headers, "large head");
  check_events(chunked + "0\r\n" + headers, "large head");
  check_events(chunked + "1;" + filler + filler, "large head");
}

CAF_TEST(a body of ambiguous length is malformed) {
  for (const auto* headers :
       {"Content-Length: 1\r\nContent-Length: 2", "Content-Length: -1",
        "Content-Length: 1\r\nTransfer-Encoding: chunked",
        "Transfer-Encoding: gzip", "Content-Length : 1"})
    check_events(post + headers + "\r\n\r\nxx", "malformed");
  check_events(chunked + "nonsense\r\n", "malformed");
}

CAF_TEST(damaged requests fail no assertion of the parser) {
  const auto valid = chunked + "2;a=\"b\"\r\n{}\r\n0\r\nA: b\r\n c\r\n\r\n"
                     + chunked + "0\r\n\r\n" + post
                     + "Content-Length: 2\r\n\r\n{}";
  constexpr std::string_view letters = "\r\n\r\n \t;=\"\\:01f";
  std::mt19937 random{1};
  for (size_t round = 0; round < 20'000; ++round) {
    auto text = valid;
    for (auto edits = 1 + random() % 4; edits > 0; --edits) {
      auto at = random() % text.size();
      auto removed = random() % 3;
      auto added = random() % 2;
      text.replace(at, removed, added, letters[random() % letters.size()]);
    }
    CAF_REQUIRE(events(text, 1 + random() % 40).size() < valid.size());
  }
}

} // namespace http_reader_test
