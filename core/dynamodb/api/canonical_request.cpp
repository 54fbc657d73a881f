#include "covey/core/dynamodb/api/canonical_request.hpp"

#include "covey/core/base/parsing.hpp"
#include "covey/core/dynamodb/values/api_error.hpp"

#include <algorithm>
#include <charconv>

namespace covey::core::dynamodb {

namespace {

/// Each one costs a pass over the headers.
constexpr size_t max_signed_headers = 100;

bool is_header_blank(char c) {
  return c == ' ' || c == '\t';
}

std::string_view without_outer_blanks(std::string_view x) {
  while (!x.empty() && is_header_blank(x.front()))
    x.remove_prefix(1);
  while (!x.empty() && is_header_blank(x.back()))
    x.remove_suffix(1);
  return x;
}

void append_uri_encoded(char c, std::string& out) {
  if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')
      || c == '-' || c == '_' || c == '.' || c == '~') {
    out += c;
    return;
  }
  constexpr std::string_view digits = "0123456789ABCDEF";
  auto byte = static_cast<uint8_t>(c);
  out += {'%', digits[byte / 16], digits[byte % 16]};
}

/// Drops empty and relative segments. All services but S3 encode the path a
/// second time.
void append_canonical_path(std::string_view path, std::string& out) {
  auto root = out.size();
  for (auto rest = path; !rest.empty();) {
    auto segment = take_field(rest, '/');
    if (segment == "..") {
      if (out.size() > root)
        out.resize(out.rfind('/'));
    } else if (!segment.empty() && segment != ".") {
      out += '/';
      for (auto c : segment)
        append_uri_encoded(c, out);
    }
  }
  if (out.size() == root || path.back() == '/')
    out += '/';
}

/// Decodes a name or value of the query, and encodes it in the one allowed way.
std::string canonical_query_part(std::string_view text) {
  std::string result;
  for (size_t i = 0; i < text.size(); ++i) {
    auto c = text[i] == '+' ? ' ' : text[i];
    if (c == '%' && i + 2 < text.size()) {
      const auto* digits = text.data() + i + 1;
      uint8_t byte = 0;
      if (std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
        c = static_cast<char>(byte);
        i += 2;
      }
    }
    append_uri_encoded(c, result);
  }
  return result;
}

void append_canonical_query(std::string_view query, std::string& out) {
  std::vector<std::pair<std::string, std::string>> parameters;
  while (!query.empty())
    if (auto rest = take_field(query, '&'); !rest.empty()) {
      auto name = take_field(rest, '=');
      parameters.emplace_back(canonical_query_part(name),
                              canonical_query_part(rest));
    }
  std::sort(parameters.begin(), parameters.end());
  const char* separator = "";
  for (const auto& [name, value] : parameters)
    out.append(std::exchange(separator, "&"))
      .append(name)
      .append("=")
      .append(value);
}

/// Joins the values of all headers of that name, and collapses their blanks.
void append_canonical_header(const signed_request& request,
                             std::string_view name, std::string& out) {
  out += name;
  auto separator = ':';
  for (const auto& [header, value] : request.headers) {
    if (!equals_lower_case(header, name))
      continue;
    out += std::exchange(separator, ',');
    for (auto rest = without_outer_blanks(value); !rest.empty();) {
      auto word = static_cast<size_t>(
        std::find_if(rest.begin(), rest.end(), is_header_blank) - rest.begin());
      out += rest.substr(0, word);
      rest = without_outer_blanks(rest.substr(word));
      if (!rest.empty())
        out += ' ';
    }
  }
  if (separator == ':')
    throw api_error{"InvalidSignatureException",
                    "'" + std::string{name}
                      + "' is named as a 'SignedHeader', but it does not exist "
                        "in the HTTP request."};
  out += '\n';
}

} // namespace

std::string_view take_field(std::string_view& rest, char separator) {
  return without_outer_blanks(take_until(rest, separator));
}

std::optional<std::string_view> request_header(const signed_request& request,
                                               std::string_view name) {
  for (const auto& [header, value] : request.headers)
    if (equals_lower_case(header, name))
      return without_outer_blanks(value);
  return std::nullopt;
}

void write_canonical_request(const signed_request& request,
                             std::string_view signed_headers,
                             std::string& out) {
  out.assign(request.method) += '\n';
  auto query = request.target;
  append_canonical_path(take_field(query, '?'), out);
  out += '\n';
  append_canonical_query(query, out);
  out += '\n';
  std::string_view previous;
  size_t count = 0;
  for (auto rest = signed_headers; !rest.empty();) {
    auto name = take_field(rest, ';');
    if (name <= std::exchange(previous, name) || ++count > max_signed_headers)
      throw api_error{"IncompleteSignatureException",
                      "'SignedHeaders' must be a sorted list of at most "
                        + std::to_string(max_signed_headers)
                        + " different names."};
    append_canonical_header(request, name, out);
  }
  out.append("\n").append(signed_headers).append("\n");
  // The header x-amz-content-sha256 is only the client's claim.
  auto body_hash = hex_of_sha256(sha256({request.body}));
  out.append(body_hash.data(), body_hash.size());
}

} // namespace covey::core::dynamodb
