#include "covey/client/trigger/deliveries.hpp"

#include "covey/client/common/report.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/client/trigger/set_aside.hpp"
#include "covey/core/dynamodb/trigger/lambda_event.hpp"

namespace covey::client {

namespace {

/// A new page ends the wait at once. The end of a pause is noticed this late.
constexpr std::chrono::milliseconds max_job_wait{50};
constexpr uint64_t stop_grace_ms = 5000;
/// The reader repeats the cause of its retries every 10 s.
constexpr uint64_t read_problem_lifetime_ms = 20'000;
/// As many as a stream of covey can have shards, so that none waits for others.
constexpr size_t max_held_pages = 64;
/// AWS throttles a shard that is read more often.
constexpr uint32_t min_aws_poll_ms = 250;

core::dynamodb::delivery_limits delivery_limits_of(const trigger_arguments& x) {
  auto sets_aside = !x.set_aside_file.empty() || !x.set_aside_table.empty();
  return {x.batch_size, sets_aside ? x.attempts : 0};
}

} // namespace

deliveries::deliveries(const trigger_arguments& given,
                       const dynamodb_endpoint& endpoint,
                       std::vector<std::string> headers,
                       const trigger_lease& lease)
  : given_(given), endpoint_(endpoint), lease_(lease),
    stream_arn_(lease.held().stream_arn), headers_(std::move(headers)),
    term_(lease.held().term),
    queue_(delivery_limits_of(given), lease.held().progress.delivered,
           lease.held().progress.set_aside),
    reader_(reader_options(endpoint), lease.held().progress.position) {
  while (workers_.size() < given.concurrency)
    workers_.emplace_back([this] {
      work();
    });
}

deliveries::~deliveries() {
  stop();
}

stream_reader_options
deliveries::reader_options(const dynamodb_endpoint& endpoint) {
  stream_reader_options result{endpoint, stream_arn_};
  result.every.shard_ms
    = std::max(given_.poll_ms, endpoint.is_aws ? min_aws_poll_ms : 0);
  result.max_pages = max_held_pages;
  result.endpoint.on_retries = [this](const std::string& cause) {
    print_warning(given_.command, for_terminal("retrying " + cause));
    std::lock_guard<std::mutex> guard{mutex_};
    read_problem_ = cause;
    read_problem_ms_ = lease_clock_ms();
  };
  return result;
}

void deliveries::stop() {
  cancel_at_ms_ = lease_clock_ms() + stop_grace_ms;
  for (auto& x : std::exchange(workers_, {}))
    x.join();
}

delivery_status deliveries::status() const {
  std::lock_guard<std::mutex> guard{mutex_};
  auto stream = reader_.status();
  auto problem = queue_.problem();
  if (problem.empty()
      && lease_clock_ms() < read_problem_ms_ + read_problem_lifetime_ms)
    problem = read_problem_;
  return {queue_.progress(std::move(stream.position)), std::move(problem),
          stream.has_ended, failure_};
}

std::optional<core::dynamodb::delivery_job> deliveries::next_job() {
  for (auto wait : {std::chrono::milliseconds{}, max_job_wait}) {
    auto pages = reader_.take(wait);
    for (auto& x : pages)
      core::dynamodb::convert_for_lambda(x.records, stream_arn_);
    std::lock_guard<std::mutex> guard{mutex_};
    auto now_ms = lease_clock_ms();
    for (auto& x : pages)
      queue_.add(std::move(x), now_ms);
    if (!lease_.is_valid())
      continue;
    if (auto job = queue_.begin_job(now_ms))
      return job;
  }
  return std::nullopt;
}

core::dynamodb::batch_outcome
deliveries::run(const core::dynamodb::delivery_job& job,
                function_client& function, dynamodb_connection& tables) {
  using kind = core::dynamodb::batch_outcome::kind;
  const auto& numbers = job.batch.sequence_numbers;
  auto warn = [this](const std::string& text) {
    print_warning(given_.command, for_terminal(text));
  };
  if (job.failed_attempts != 0) {
    auto error = set_aside(given_, tables, job);
    if (!error.empty()) {
      error.insert(0, "record " + numbers.front() + " cannot be set aside: ");
      warn(error);
      return {kind::unavailable, 0, error};
    }
    warn("record " + numbers.front() + " is set aside after "
         + std::to_string(job.failed_attempts) + " attempts");
    return {};
  }
  auto response = function.post(job.batch.json, [this] {
    return must_cancel();
  });
  auto result = core::dynamodb::outcome_of(response, numbers);
  if (result.what != kind::success)
    warn("batch of " + std::to_string(numbers.size()) + " from record "
         + numbers.front() + ": " + result.cause);
  return result;
}

void deliveries::work() {
  try {
    dynamodb_connection tables{endpoint_, [this] {
                                 return must_cancel();
                               }};
    function_client function{given_, headers_, term_};
    while (cancel_at_ms_ == UINT64_MAX) {
      auto job = next_job();
      if (!job)
        continue;
      auto outcome = run(*job, function, tables);
      std::lock_guard<std::mutex> guard{mutex_};
      if (auto advance = queue_.end_job(*job, outcome, lease_clock_ms()))
        reader_.acknowledge({{}, std::move(*advance)});
    }
  } catch (...) {
    std::lock_guard<std::mutex> guard{mutex_};
    failure_ = std::current_exception();
  }
}

} // namespace covey::client
