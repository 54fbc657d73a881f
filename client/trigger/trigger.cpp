#include "covey/client/trigger/trigger.hpp"

#include "covey/client/backup/backup_time.hpp"
#include "covey/client/common/polling.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/tool_error.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/client/trigger/deliveries.hpp"
#include "covey/client/trigger/own_tables.hpp"
#include "covey/client/trigger/set_aside.hpp"
#include "covey/core/dynamodb/client/response_members.hpp"
#include "covey/core/dynamodb/gateway/trigger_report.hpp"
#include "covey/core/dynamodb/values/json_writer.hpp"

namespace covey::client {

namespace {

/// Also the least time between two checkpoints.
constexpr std::chrono::milliseconds trigger_tick{200};
constexpr uint64_t max_renewal_interval_ms = 2000;
constexpr uint64_t first_report_delay_ms = 1000;
constexpr uint64_t report_interval_ms = 5000;
/// A service outlasts any outage of the cluster.
constexpr std::chrono::hours endless_retries{24 * 365 * 10};

dynamodb_endpoint endpoint_of_trigger(const trigger_arguments& given) {
  dynamodb_endpoint result;
  try {
    result = resolve_endpoint(given.endpoint, given);
  } catch (const tool_error& error) {
    // A service must not restart while its credentials are wrong.
    throw tool_error{error.what(), tool_error::kind::usage};
  }
  if (!given.removes)
    result.retry_limit = endless_retries;
  result.on_retries = [command = given.command](const std::string& cause) {
    print_warning(command, for_terminal("retrying " + cause));
  };
  return result;
}

bool is_never_stopped() {
  return false;
}

/// One process of a trigger.
class trigger_copy {
public:
  explicit trigger_copy(const trigger_arguments& given)
    : given_(given), link_(endpoint_of_trigger(given)),
      lease_link_(link_.endpoint(), is_never_stopped),
      lease_(given, lease_link_) {}

  /// Delivers or stands by until it is interrupted.
  void run();
  int remove();

private:
  /// `is_first`: the URL may be wrong, so a lost response is not retried.
  dynamodb_response describe(const std::string& table, bool is_first);
  /// The checkpoint of a new trigger.
  trigger_lease::checkpoint first_checkpoint();
  /// Returns false if the lease is lost, and true if the work must end.
  bool keep_lease(const deliveries& work);
  void deliver(const std::vector<std::string>& headers);
  /// Throws the reason for which the deliveries have ended, if there is one.
  void check(const delivery_status& status) const;
  /// Without `progress`, it reports the removal.
  dynamodb_response report(const core::dynamodb::trigger_progress* progress,
                           const std::string& problem);

  const trigger_arguments& given_;
  dynamodb_connection link_;
  /// Also for reports. It still works after an interrupt.
  dynamodb_connection lease_link_;
  trigger_lease lease_;
  bool has_warned_of_reports_ = false;
};

dynamodb_response trigger_copy::describe(const std::string& table,
                                         bool is_first) {
  core::dynamodb::json_writer out;
  out.begin_object().name("TableName").string(table).end_object();
  auto retries = link_.endpoint().retries();
  return link_.call("DescribeTable", out.take(), retries, !is_first);
}

trigger_lease::checkpoint trigger_copy::first_checkpoint() {
  auto response = describe(given_.table, false);
  if (!response.ok())
    throw error_of(link_.endpoint(), "DescribeTable of " + given_.table,
                   response);
  core::dynamodb::json_document document;
  auto table
    = core::dynamodb::required_member(document.parse(response.text), "Table");
  auto stream = table.find("StreamSpecification");
  auto is_enabled = stream ? stream->find("StreamEnabled") : std::nullopt;
  if (!is_enabled || !is_enabled->as_bool())
    throw tool_error{
      "the table has no stream; enable one with 'aws dynamodb update-table "
      "--endpoint-url "
        + link_.endpoint().urls.front() + " --table-name " + given_.table
        + " --stream-specification "
          "StreamEnabled=true,StreamViewType=NEW_AND_OLD_IMAGES'",
      tool_error::kind::rejected};
  trigger_lease::checkpoint result;
  result.stream_arn = core::dynamodb::text_member(table, "LatestStreamArn");
  // LATEST becomes a time, so that a restart before the first record skips
  // nothing.
  auto& since_ms = result.progress.position.since_ms;
  if (given_.start == "LATEST")
    since_ms = response.date_ms;
  else if (given_.start != "TRIM_HORIZON")
    since_ms = parse_time(given_.start, response.date_ms).value_or(0);
  if (since_ms >= response.date_ms + 1000)
    throw tool_error{"--start is in the future; the endpoint's time is "
                       + time_text(response.date_ms),
                     tool_error::kind::usage};
  return result;
}

dynamodb_response
trigger_copy::report(const core::dynamodb::trigger_progress* progress,
                     const std::string& problem) {
  if (link_.endpoint().is_aws)
    return {dynamodb_response::kind::success};
  core::dynamodb::json_writer out;
  out.begin_object().name("TableName").string(given_.table);
  out.name("Name").string(given_.name).name("Problem").string(problem);
  out.name("Removed").boolean(progress == nullptr);
  if (progress != nullptr)
    for (auto [name, x] :
         {std::pair{"DeliveredUntilMillis", progress->position.read_ms()},
          std::pair{"Delivered", progress->delivered},
          std::pair{"SetAside", progress->set_aside}})
      out.name(name).integer(static_cast<int64_t>(x));
  retry_schedule retries{progress != nullptr ? trigger_tick
                                             : link_.endpoint().timeout};
  auto result = lease_link_.call(core::dynamodb::report_trigger_operation,
                                 out.end_object().take(), retries, true);
  if (progress != nullptr && result.what == dynamodb_response::kind::refused
      && !std::exchange(has_warned_of_reports_, true))
    print_warning(given_.command,
                  for_terminal("the endpoint does not show the trigger's lag: "
                               + result.error_type + ": " + result.text));
  return result;
}

bool trigger_copy::keep_lease(const deliveries& work) {
  auto interval_ms
    = std::min(lease_.held().lease_ms / 5, max_renewal_interval_ms);
  auto renew_at_ms = lease_clock_ms() + interval_ms;
  auto report_at_ms = lease_clock_ms() + first_report_delay_ms;
  auto handled = [](const core::dynamodb::trigger_progress& x) {
    return x.delivered + x.set_aside;
  };
  for (poll_schedule polls{trigger_tick}; polls.next();) {
    auto status = work.status();
    if (status.failure || status.has_ended)
      break;
    auto now_ms = lease_clock_ms();
    if (now_ms >= renew_at_ms
        || handled(status.progress) != handled(lease_.held().progress)) {
      auto outcome = lease_.renew(status.progress);
      if (outcome == trigger_lease::renewal::lost)
        return false;
      renew_at_ms
        = outcome == trigger_lease::renewal::renewed ? now_ms + interval_ms : 0;
    }
    if (now_ms >= report_at_ms) {
      report(&status.progress,
             lease_.problem().empty() ? status.problem : lease_.problem());
      report_at_ms = now_ms + report_interval_ms;
    }
  }
  return true;
}

void trigger_copy::check(const delivery_status& status) const {
  auto advice = ". Rebuild what the function derives from the table, run "
                "'covey trigger "
                + given_.table + " --endpoint-url "
                + link_.endpoint().urls.front() + " --name " + given_.name
                + " --remove', and start the trigger again";
  if (status.has_ended)
    throw tool_error{"the stream is disabled, so later changes are missing. "
                     "All its records are delivered"
                       + advice,
                     tool_error::kind::rejected};
  try {
    if (status.failure)
      std::rethrow_exception(status.failure);
  } catch (const tool_error& error) {
    // The latter two follow a restore, or the expiry of a disabled stream.
    if (error.error_type != trimmed_records
        && error.error_type != core::dynamodb::validation_error
        && error.error_type != core::dynamodb::not_found_error)
      throw;
    throw tool_error{"the trigger cannot continue: " + (error.what() + advice),
                     tool_error::kind::rejected};
  }
}

void trigger_copy::deliver(const std::vector<std::string>& headers) {
  print("delivering " + given_.trigger() + " in term "
        + std::to_string(lease_.held().term) + '\n');
  deliveries work{given_, link_.endpoint(), headers, lease_};
  if (!keep_lease(work)) {
    print_warning(given_.command, "this copy has lost the lease");
    return;
  }
  work.stop();
  auto status = work.status();
  if (lease_.release(status.progress) == trigger_lease::renewal::lost)
    return;
  try {
    check(status);
  } catch (const tool_error& error) {
    report(&status.progress, error.what());
    throw;
  }
  report(&status.progress, status.problem);
}

void trigger_copy::run() {
  auto headers = read_function_headers(given_);
  // The stream of a deleted table can still have records for a checkpoint.
  if (auto x = describe(given_.table, true);
      !x.ok() && x.error_type != core::dynamodb::not_found_error)
    throw error_of(link_.endpoint(), "DescribeTable of " + given_.table, x);
  // A command that cannot work must not leave a table behind.
  if (describe(given_.checkpoint_table, false).error_type
      == core::dynamodb::not_found_error)
    first_checkpoint();
  prepare_own_table(link_, given_.checkpoint_table,
                    {core::dynamodb::trigger_key_name}, "--checkpoint-table");
  prepare_set_aside(given_, link_);
  while (lease_.acquire([this] {
    return first_checkpoint();
  }))
    deliver(headers);
}

int trigger_copy::remove() {
  auto table = describe(given_.checkpoint_table, true);
  if (!table.ok() && table.error_type != core::dynamodb::not_found_error)
    throw error_of(link_.endpoint(),
                   "DescribeTable of " + given_.checkpoint_table, table);
  auto has_existed = table.ok() && lease_.remove();
  if (auto x = report(nullptr, {});
      !x.ok() && x.error_type != "UnknownOperationException")
    throw error_of(link_.endpoint(), core::dynamodb::report_trigger_operation,
                   x);
  print(has_existed ? "removed " + given_.trigger() + '\n'
                    : given_.trigger() + " has no checkpoint in "
                        + given_.checkpoint_table
                        + ", and the cluster no longer lists it\n");
  return has_existed ? exits::done : exits::not_found;
}

} // namespace

int run_trigger(const trigger_arguments& arguments) {
  auto fail = [&arguments](const std::string& text, int code) {
    if (was_interrupted() && !arguments.removes && code == exits::unavailable)
      return exits::done;
    std::fprintf(stderr, "covey: trigger: %s.\n", for_terminal(text).c_str());
    return code;
  };
  catch_interrupt();
  try {
    trigger_copy copy{arguments};
    if (arguments.removes)
      return copy.remove();
    copy.run();
    return exits::done;
  } catch (const tool_error& error) {
    // A full disk, a quota or a missing keyspace passes, so a service should
    // restart.
    const auto& type = error.error_type;
    auto passes = type == "RequestRejectedException"
                  || type == "ItemCollectionSizeLimitExceededException";
    return fail(error.what(), passes ? exits::unavailable : error.exit_code());
  } catch (const core::dynamodb::api_error& error) {
    return fail("a response is malformed: " + error.text
                  + "; check that the endpoint serves DynamoDB",
                exits::unavailable);
  }
}

} // namespace covey::client
