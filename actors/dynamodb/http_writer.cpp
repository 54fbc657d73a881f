#include "covey/actors/dynamodb/http_writer.hpp"

#include "covey/core/base/utc_text.hpp"

#include <array>
#include <charconv>
#include <ctime>
#include <zlib.h>

namespace covey::dynamodb {

namespace {

/// More than the status line and the headers take.
constexpr size_t max_response_head_bytes = 320;

std::string_view reason_of(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 413:
      return "Request Entity Too Large";
    case 431:
      return "Request Header Fields Too Large";
    default:
      return status < 500 ? "Bad Request" : "Internal Server Error";
  }
}

void append_decimal(uint64_t x, std::string& out) {
  std::array<char, 20> digits{};
  auto* end = std::to_chars(digits.begin(), digits.end(), x).ptr;
  out.append(digits.data(), static_cast<size_t>(end - digits.data()));
}

} // namespace

void http_writer::write(int status, std::string_view body,
                        const response_form& form, std::string& out) {
  out.reserve(out.size() + max_response_head_bytes + form.cors_headers.size()
              + body.size());
  out += "HTTP/1.1 ";
  append_decimal(static_cast<uint64_t>(status), out);
  out += ' ';
  out += reason_of(status);
  out += "\r\nDate: ";
  append_date(form.date_ms / 1000, out);
  out += "\r\nContent-Type: ";
  out += form.content_type;
  out += "\r\nContent-Length: ";
  append_decimal(body.size(), out);
  out += "\r\nx-amzn-RequestId: ";
  append_request_id(out);
  out += "\r\nx-amz-crc32: ";
  append_decimal(
    ::crc32_z(0, reinterpret_cast<const Bytef*>(body.data()), body.size()),
    out);
  // A client of HTTP/1.0 would close the connection without the first.
  out += form.keeps_alive ? "\r\nConnection: keep-alive\r\n"
                          : "\r\nConnection: close\r\n";
  out += form.cors_headers;
  out += "\r\n";
  if (!form.omits_body)
    out += body;
}

void http_writer::append_request_id(std::string& out) {
  constexpr std::string_view letters = "0123456789ABCDEFGHIJKLMNOPQRSTUV";
  constexpr size_t letters_per_number = 12;
  // As long as DynamoDB's.
  std::array<char, 52> id{};
  uint64_t bits = 0;
  for (size_t i = 0; i < id.size(); ++i) {
    bits = i % letters_per_number == 0 ? random_() : bits / letters.size();
    id[i] = letters[bits % letters.size()];
  }
  out.append(id.data(), id.size());
}

void http_writer::append_date(uint64_t date_s, std::string& out) {
  if (date_s != date_s_) {
    date_s_ = date_s;
    date_
      = core::utc_text(static_cast<std::time_t>(date_s), "%a, %d %b %Y %T GMT");
  }
  out += date_;
}

std::string too_many_connections_response() {
  std::string body
    = R"({"__type":"com.amazon.coral.availability#ServiceUnavailableException",)"
      R"("message":"The node has too many connections; raise dynamodb.clients"})";
  return "HTTP/1.1 503 Service Unavailable\r\n"
         "Content-Type: application/x-amz-json-1.0\r\n"
         "Connection: close\r\nContent-Length: "
         + std::to_string(body.size()) + "\r\n\r\n" + body;
}

} // namespace covey::dynamodb
