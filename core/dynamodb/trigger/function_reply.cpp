#include "covey/core/dynamodb/trigger/function_reply.hpp"

#include "covey/core/base/printable.hpp"
#include "covey/core/base/text.hpp"
#include "covey/core/dynamodb/values/json_value.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

constexpr size_t max_quoted_reply_bytes = 200;

batch_outcome failed_batch(const std::string& why, std::string_view reply,
                           batch_outcome::kind what
                           = batch_outcome::kind::failure) {
  return {what, 0,
          why + (reply.empty() ? "" : ": ")
            + printable_text(reply, max_quoted_reply_bytes)};
}

/// These come from a proxy, a wrong URL or an overloaded service.
bool spares_records(long status) {
  constexpr long statuses[] = {401, 403, 404, 405, 407, 408, 429, 502, 503};
  return status / 100 == 3
         || std::count(std::begin(statuses), std::end(statuses), status) > 0;
}

/// The members that are not null and have this name in any spelling, such as
/// errorType, ErrorType or error_type. A function's language decides that, and
/// AWS's sample for Go has capitals.
std::vector<json_value> members_like(json_value object,
                                     std::string_view lower_case) {
  std::vector<json_value> result;
  object.for_each_member([&](std::string_view name, json_value x) {
    auto letters = lower(name);
    letters.erase(std::remove(letters.begin(), letters.end(), '_'),
                  letters.end());
    if (letters == lower_case && x.what() != json_value::kind::null)
      result.push_back(x);
  });
  return result;
}

/// The Runtime Interface Emulator sends a runtime's error without the header,
/// and often with the status 200. A success may have these members empty.
bool is_runtime_error(json_value reply) {
  if (reply.what() != json_value::kind::object)
    return false;
  for (const auto* name : {"errormessage", "errortype"})
    for (auto x : members_like(reply, name))
      if (x.what() != json_value::kind::string || !x.as_string().empty())
        return true;
  return false;
}

/// Throws an `api_error` if a member has the wrong type.
batch_outcome read_item_failures(json_value reply,
                                 const std::vector<std::string>& numbers) {
  auto first = numbers.size();
  for (auto failures : members_like(reply, "batchitemfailures"))
    failures.for_each_element([&](json_value failure) {
      auto ids = members_like(failure, "itemidentifier");
      auto i = ids.size() == 1
                 ? std::find(numbers.begin(), numbers.end(), ids[0].as_string())
                 : numbers.end();
      if (i == numbers.end())
        refuse("no record of the batch has this sequence number");
      first = std::min(first, static_cast<size_t>(i - numbers.begin()));
    });
  if (first == numbers.size())
    return {batch_outcome::kind::success, first};
  return {batch_outcome::kind::partial, first,
          "the function reports a failure of record " + numbers[first]};
}

/// A web server may answer with plain text, but a damaged JSON object may have
/// named failures. The other text is the emulator's reply for a timeout.
bool is_failure_text(std::string_view body) {
  body.remove_prefix(std::min(body.size(), body.find_first_not_of(" \t\r\n")));
  return body.rfind('{', 0) == 0 || body.rfind("Task timed out", 0) == 0;
}

} // namespace

batch_outcome outcome_of(const function_response& response,
                         const std::vector<std::string>& sequence_numbers) {
  using kind = batch_outcome::kind;
  std::string_view body = response.body;
  // Some libraries of .NET begin with a byte order mark.
  if (constexpr std::string_view mark = "\xef\xbb\xbf";
      body.rfind(mark, 0) == 0)
    body.remove_prefix(mark.size());
  if (response.status == 0)
    return failed_batch("no response from the function", body,
                        response.was_sent ? kind::failure : kind::unavailable);
  json_document document;
  std::optional<json_value> reply;
  try {
    reply = document.parse(body);
  } catch (const api_error&) {
    reply.reset();
  }
  if (response.has_error_header || (reply && is_runtime_error(*reply)))
    return failed_batch("the function has failed", body);
  if (response.status / 100 != 2)
    return failed_batch("HTTP status " + std::to_string(response.status), body,
                        spares_records(response.status) ? kind::unavailable
                                                        : kind::failure);
  if (!reply && is_failure_text(body))
    return failed_batch("the function has failed", body);
  if (!reply || reply->what() != json_value::kind::object)
    return {kind::success, sequence_numbers.size()};
  try {
    return read_item_failures(*reply, sequence_numbers);
  } catch (const api_error&) {
    return failed_batch("batchItemFailures must list objects whose "
                        "itemIdentifier is a SequenceNumber of the batch",
                        body);
  }
}

} // namespace covey::core::dynamodb
