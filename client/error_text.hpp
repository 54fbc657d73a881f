// All searches of the text of a node's error.
//
// Released nodes tell these cases apart only by their wording. Give a new case
// an error code instead. tests/process/client/error_text_test.py produces each
// phrase on a real node, and fails if a message loses its phrase.

#pragma once

#include "covey/messages/error_code.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace covey::client {

/// Whether the request needed a majority, which linearizable keyspaces and
/// changes to the cluster do at every consistency level.
bool lacks_majority(errc code, std::string_view text);

/// Whether the text says what to do, and the usual advice for `code` is wrong.
bool has_own_advice(errc code, std::string_view text);

/// Why the current value of a key forbids a write.
struct value_refusal {
  /// The value has another type than the write needs.
  bool is_wrong_type = false;
  /// The node's text without its Redis error prefix.
  std::string reason;
};

/// A node words such a refusal as a Redis error. Returns nothing for any other
/// error.
std::optional<value_refusal> parse_value_refusal(errc code,
                                                 std::string_view text);

} // namespace covey::client
