#include "covey/client/error_text.hpp"

namespace covey::client {

namespace {

bool mentions(std::string_view text, std::string_view phrase) {
  return text.find(phrase) != std::string_view::npos;
}

} // namespace

bool lacks_majority(errc code, std::string_view text) {
  return code == errc::unavailable
         && (mentions(text, "majority") || mentions(text, "voting members"));
}

bool has_own_advice(errc code, std::string_view text) {
  return (code == errc::bad_message && mentions(text, "'covey keyspace "))
         || (code == errc::behind && mentions(text, "read the key again"))
         || (code == errc::unavailable
             && (mentions(text, "the key's slot")
                 || mentions(text, "is a standby")))
         || ((code == errc::value_too_large || code == errc::bad_message)
             && mentions(text, "a keyspace with the policy"));
}

std::optional<value_refusal> parse_value_refusal(errc code,
                                                 std::string_view text) {
  if (code != errc::bad_message)
    return std::nullopt;
  auto prefix = text.substr(0, text.find(' ') + 1);
  auto is_wrong_type = prefix == "WRONGTYPE ";
  if (!is_wrong_type && prefix != "ERR ")
    return std::nullopt;
  return value_refusal{is_wrong_type, std::string{text.substr(prefix.size())}};
}

} // namespace covey::client
