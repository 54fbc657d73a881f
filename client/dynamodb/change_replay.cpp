#include "covey/client/dynamodb/change_replay.hpp"

#include "covey/client/dynamodb/copy_setup.hpp"

namespace covey::client {

namespace {

namespace ddb = core::dynamodb;

constexpr std::chrono::seconds replay_save_interval{1};
constexpr std::chrono::milliseconds replay_wait{100};
/// The more pages are empty, the more certain is the end of a shard.
constexpr ddb::polling_intervals finishing_intervals{20, 500};

stream_reader_options replay_options(const copy_context& x) {
  stream_reader_options result{x.source.endpoint(), x.state.stream_arn};
  if (x.opts.finishes)
    result.every = finishing_intervals;
  return result;
}

} // namespace

change_replay::change_replay(copy_context& x)
  : context_(x), writer_(x), parser_(x.definition.schema),
    reader_(replay_options(x), x.state.position) {}

void change_replay::step(std::chrono::milliseconds wait) {
  auto pages = reader_.take(wait);
  for (const auto& page : pages)
    for (auto& write : parser_.last_writes(page.records))
      writer_.write(std::move(write));
  writer_.flush();
  for (const auto& page : pages) {
    reader_.acknowledge(page);
    context_.state.changes += page.records.size();
  }
  if (next_save_.time_left().count() > 0)
    return;
  save();
  if (reader_.status().has_ended)
    check_source_stream(context_);
}

void change_replay::save() {
  context_.state.position = reader_.status().position;
  context_.file.write(context_.state);
  next_save_ = retry_schedule{replay_save_interval};
}

std::string change_replay::progress() const {
  auto lag_ms = reader_.status().lag_ms;
  return with_count(context_.state.changes, "change") + " applied, lag "
         + (lag_ms ? std::to_string(*lag_ms / 1000) + " s" : "unknown");
}

void change_replay::follow() {
  step(replay_wait);
  context_.show_progress([this] {
    return progress();
  });
}

bool change_replay::has_pending_records() {
  auto& link = context_.source.link();
  return !link.endpoint().is_aws
         && ddb::has_pending_records(
           link
             .require("DescribeStream",
                      ddb::pending_records_request(context_.state.stream_arn))
             .text);
}

void change_replay::drain(std::chrono::seconds quiet) {
  auto step_while
    = [this](const std::function<bool()>& waits, const char* cause) {
        while (waits()) {
          step(replay_wait);
          context_.show_progress([this, cause] {
            return progress() + "; waiting for " + cause;
          });
        }
      };
  step_while(
    [this] {
      return has_pending_records();
    },
    "the source to add its last writes to the stream");
  reader_.restart_quiet_time();
  auto quiet_ms
    = static_cast<uint64_t>(std::chrono::milliseconds{quiet}.count());
  step_while(
    [this, quiet_ms] {
      return reader_.status().quiet_ms < quiet_ms;
    },
    "the source's writers to stop");
  save();
}

} // namespace covey::client
