#include "covey/client/trigger/trigger_lease.hpp"

#include "covey/client/common/polling.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/core/dynamodb/values/api_error.hpp"

#include <unistd.h>

namespace covey::client {

namespace {

constexpr std::chrono::milliseconds lease_read_interval{500};
constexpr std::chrono::milliseconds lease_call_retries{1000};
constexpr std::string_view lease_conflict = "ConditionalCheckFailedException";

/// The random part tells apart the processes of a container.
std::string name_of_this_copy() {
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  std::random_device device;
  return std::string{host.data()} + ':' + std::to_string(::getpid()) + ':'
         + std::to_string(uint64_t{device()} << 32 | device());
}

bool is_refused_lease_call(const dynamodb_response& x) {
  return x.what == dynamodb_response::kind::refused
         && x.error_type != lease_conflict;
}

/// Two functions with one checkpoint would each get only a part of the records.
void check_function(const trigger_arguments& given, const std::string& stored) {
  using core::dynamodb::function_name;
  if (stored.empty() || stored == function_name(given.url)
      || (!given.replaced_url.empty()
          && stored == function_name(given.replaced_url)))
    return;
  throw tool_error{"the trigger " + given.trigger() + " posts to " + stored
                     + ". Give a second function its own --name. If the first "
                       "one has moved, add --replaces '"
                     + stored + "'",
                   tool_error::kind::rejected};
}

} // namespace

uint64_t lease_clock_ms() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return static_cast<uint64_t>(now.tv_sec * 1000 + now.tv_nsec / 1'000'000);
}

trigger_lease::trigger_lease(const trigger_arguments& given,
                             dynamodb_connection& link)
  : given_(given),
    link_(link), address_{given.checkpoint_table, given.trigger()},
    own_name_(name_of_this_copy()) {}

dynamodb_response trigger_lease::call(const char* operation,
                                      const std::string& request) {
  retry_schedule retries{lease_call_retries};
  auto result = link_.call(operation, request, retries, true);
  auto previous = std::exchange(problem_, {});
  if (result.ok() || result.error_type == lease_conflict)
    return result;
  problem_ = std::string{operation} + " of the checkpoint in " + address_.table
             + " has failed: "
             + (result.error_type.empty() ? "" : result.error_type + ": ")
             + result.text;
  if (previous.empty()
      && (held_.lease_ms != 0 || !is_refused_lease_call(result)))
    print_warning(given_.command, for_terminal(problem_));
  return result;
}

dynamodb_response trigger_lease::write(const std::string& request) {
  auto sent_ms = lease_clock_ms();
  auto result = call("PutItem", request);
  if (result.ok())
    valid_until_ms_ = sent_ms + core::dynamodb::usable_lease_ms(held_.lease_ms);
  else if (result.error_type == lease_conflict)
    valid_until_ms_ = 0;
  return result;
}

std::optional<trigger_lease::checkpoint>
trigger_lease::read(retry_schedule retries) {
  auto request = core::dynamodb::read_checkpoint_request(address_);
  auto response = call("GetItem", request);
  while (!response.ok() && !is_refused_lease_call(response) && retries.pause())
    response = call("GetItem", request);
  if (!response.ok())
    throw error_of(link_.endpoint(), "GetItem of " + address_.table, response);
  try {
    return core::dynamodb::parse_checkpoint(response.text);
  } catch (const core::dynamodb::api_error& error) {
    throw tool_error{"the item " + address_.trigger + " of the table "
                       + address_.table + " is no checkpoint: " + error.text
                       + "; delete it, or choose another --name",
                     tool_error::kind::rejected};
  }
}

bool trigger_lease::acquire(const std::function<checkpoint()>& first) {
  core::dynamodb::lease_watch watch;
  std::string awaited;
  for (poll_schedule polls{lease_read_interval}; polls.next();) {
    auto seen = read(link_.endpoint().retries());
    // Starting again could skip records.
    if (!seen && has_existed_)
      throw tool_error{"the checkpoint of " + address_.trigger
                         + " has been removed; to create the trigger again, "
                           "repeat the command with a suitable --start",
                       tool_error::kind::rejected};
    has_existed_ = seen.has_value();
    if (seen)
      check_function(given_, seen->function);
    if (seen && seen->holder != own_name_
        && !watch.has_ended(*seen, lease_clock_ms())) {
      if (std::exchange(awaited, seen->holder) != seen->holder)
        print("standing by: " + for_terminal(awaited) + " holds the lease of "
              + address_.trigger + '\n');
      continue;
    }
    held_ = seen ? *seen : first();
    held_.holder = own_name_;
    held_.function = core::dynamodb::function_name(given_.url);
    held_.lease_ms = uint64_t{given_.lease_s} * 1000;
    ++held_.revision;
    ++held_.term;
    auto response
      = write(core::dynamodb::take_lease_request(address_, held_, seen));
    if (is_refused_lease_call(response))
      throw error_of(link_.endpoint(), "PutItem to " + address_.table,
                     response);
    has_existed_ = has_existed_ || response.ok();
    if (response.ok())
      return true;
  }
  return false;
}

trigger_lease::renewal
trigger_lease::renew(core::dynamodb::trigger_progress progress) {
  held_.progress = std::move(progress);
  ++held_.revision;
  auto response = write(core::dynamodb::renew_lease_request(address_, held_));
  if (response.ok())
    return renewal::renewed;
  return response.error_type == lease_conflict
             || response.error_type == core::dynamodb::not_found_error
           ? renewal::lost
           : renewal::failed;
}

trigger_lease::renewal
trigger_lease::release(core::dynamodb::trigger_progress progress) {
  valid_until_ms_ = 0;
  held_.lease_ms = 0;
  return renew(std::move(progress));
}

bool trigger_lease::remove() {
  core::dynamodb::lease_watch watch;
  for (poll_schedule polls{lease_read_interval}; polls.next();) {
    auto seen = read(link_.endpoint().retries());
    if (!seen)
      return has_existed_;
    auto has_ended = watch.has_ended(*seen, lease_clock_ms());
    if (!has_ended && watch.has_seen_write())
      throw tool_error{for_terminal(seen->holder) + " is running the trigger "
                         + address_.trigger + "; stop all its copies first",
                       tool_error::kind::rejected};
    if (!std::exchange(has_existed_, true) && !has_ended)
      print("waiting up to " + std::to_string(seen->lease_ms / 1000)
            + " s for the lease to end\n");
    if (!has_ended)
      continue;
    auto response = call(
      "DeleteItem", core::dynamodb::remove_checkpoint_request(address_, *seen));
    if (response.ok())
      return true;
    if (response.error_type != lease_conflict)
      throw error_of(link_.endpoint(), "DeleteItem of " + address_.table,
                     response);
  }
  throw tool_error{"interrupted; repeat the command"};
}

} // namespace covey::client
