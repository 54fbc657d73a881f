#include "covey/client/dynamodb/table_copy.hpp"

#include "covey/client/dynamodb/change_replay.hpp"
#include "covey/client/dynamodb/copy_setup.hpp"
#include "covey/client/dynamodb/table_comparison.hpp"
#include "covey/core/dynamodb/values/json_writer.hpp"

namespace covey::client {

namespace {

namespace ddb = core::dynamodb;

using copy_step = copy_state::step;

constexpr const char* target_is_ready = "applications can use the target";
constexpr const char* repair_advice
  = "check that nothing else writes to the target. Write these items again in "
    "the source, or copy the table again";

class table_copy {
public:
  explicit table_copy(const table_copy_arguments& opts) : context_(opts) {}

  /// Returns the result for people. Throws if the command fails.
  std::string run();
  void print_json(const std::string& error) const;

private:
  /// Whether --verify is all that remains to do.
  bool only_compares();
  void own_state_file();
  /// `replay` is null unless this process applies changes.
  const comparison_result& compare(change_replay* replay);
  /// Throws if the last comparison has found a difference.
  void check_comparison(const std::string& advice) const;
  void verify(change_replay* replay);
  std::string confirm_finished_copy();
  std::string follow();
  void finish();
  void hand_over_to_applications();
  std::string totals() const;

  copy_context context_;
  std::optional<comparison_result> verified_;
};

std::string table_copy::totals() const {
  return with_count(context_.state.items, "item") + " copied, "
         + with_count(context_.state.changes, "change") + " applied";
}

bool table_copy::only_compares() {
  auto& x = context_;
  if (!x.opts.verifies || x.opts.follows || x.opts.finishes)
    return false;
  auto saved = x.file.read();
  if (!saved)
    return x.target.find() && (x.opts.is_changes_only || x.target.has_items());
  x.state = *saved;
  check_resumed_copy(x);
  return saved->reached != copy_step::copying;
}

void table_copy::own_state_file() {
  auto& x = context_;
  if (x.opts.finishes)
    x.file.request_handover();
  while (!x.file.try_own()) {
    if (!x.opts.finishes)
      throw tool_error{"another covey copy-table uses '" + x.file.path()
                         + "'; wait until it has copied all items, then run "
                           "--verify or --finish",
                       tool_error::kind::rejected};
    x.show_progress([] {
      return "waiting for the running copy to hand over";
    });
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
  }
}

const comparison_result& table_copy::compare(change_replay* replay) {
  auto& x = context_;
  if (!ddb::has_same_keys(x.target.describe(), x.definition))
    throw tool_error{"the tables have different primary keys; check the name "
                     "of the target",
                     tool_error::kind::drift};
  comparison_hooks hooks;
  hooks.tick = [replay] {
    if (replay != nullptr)
      replay->step({});
  };
  hooks.applied_until_ms = [&x, replay]() -> std::optional<uint64_t> {
    if (replay != nullptr)
      return x.state.position.read_ms();
    auto saved = x.file.has_other_owner() ? x.file.read() : std::nullopt;
    return saved ? std::optional{saved->position.read_ms()} : std::nullopt;
  };
  return verified_.emplace(compare_tables(x, hooks));
}

void table_copy::check_comparison(const std::string& advice) const {
  auto text = with_count(verified_->compared, "item") + " compared, "
              + std::to_string(verified_->different) + " different";
  if (verified_->changing > 0)
    text += ", " + std::to_string(verified_->changing)
            + " written too often to compare";
  // A switch needs every item.
  if (verified_->different > 0
      || (verified_->changing > 0 && context_.opts.finishes))
    throw tool_error{"the tables differ: " + text + "; " + advice,
                     tool_error::kind::drift};
  context_.say((verified_->changing > 0 ? "partly verified: " : "verified: ")
               + text);
}

void table_copy::verify(change_replay* replay) {
  auto& x = context_;
  compare(replay);
  auto may_lag = !x.state.stream_arn.empty()
                 && x.state.reached == copy_step::following && replay == nullptr
                 && !x.file.has_other_owner();
  check_comparison(may_lag ? "if the source was written since the copy, run "
                             "--verify while --follow runs"
                           : repair_advice);
}

std::string table_copy::follow() {
  auto& x = context_;
  change_replay replay{x};
  x.say("following the source's changes; stop its writers and run --finish to "
        "switch");
  if (x.opts.verifies)
    verify(&replay);
  while (!x.file.is_handover_requested())
    replay.follow();
  replay.save();
  return totals() + "; --finish has taken over";
}

void table_copy::finish() {
  auto& x = context_;
  change_replay replay{x};
  auto has_proved_end = replay.drain(std::chrono::seconds{x.opts.quiet_s});
  if (x.opts.verifies || !has_proved_end || may_lack_earlier_changes(x)) {
    // A late record can replace an item that has already been compared, even
    // with an older version.
    for (auto pages = UINT64_MAX; pages != replay.pages_of_writes();) {
      pages = replay.pages_of_writes();
      compare(&replay);
      // A writer that was overlooked has had time to show itself.
      replay.drain(std::chrono::seconds{1});
    }
    check_comparison((has_proved_end
                        ? ""
                        : "the source's stream may not have served "
                          "its last records, so repeat the "
                          "command. If that does not help, ")
                     + std::string{repair_advice});
  }
  check_source_stream(x);
}

void table_copy::hand_over_to_applications() {
  try {
    activate_target(context_);
  } catch (const tool_error& error) {
    if (error.error_type.empty())
      throw;
    throw tool_error{std::string{error.what()}
                       + ". The items are copied, but the target lacks the "
                         "source's TTL or stream; remove the cause or enable "
                         "them yourself, then repeat the command",
                     error.cause};
  }
  context_.state.reached = copy_step::finished;
  context_.file.write(context_.state);
}

std::string table_copy::confirm_finished_copy() {
  auto& x = context_;
  auto finished = "the copy in '" + x.file.path() + "' is finished, and ";
  if (!x.opts.finishes)
    throw tool_error{finished
                       + "applications may have written to the target; delete "
                         "that file to begin a new copy",
                     tool_error::kind::rejected};
  if (compare(nullptr).different > 0)
    throw tool_error{
      finished
        + "one of the tables has been written since. If applications use the "
          "target, nothing is left to do. Otherwise delete that file, and "
          "apply the source's changes with --changes-only --finish",
      tool_error::kind::rejected};
  x.say("the copy was finished earlier");
  return totals() + "; " + target_is_ready;
}

std::string table_copy::run() {
  auto& x = context_;
  if (x.file.read()) {
    x.source.confirm_endpoint();
    x.target.confirm_endpoint();
  }
  x.definition = x.source.describe();
  if (only_compares()) {
    verify(nullptr);
    if (verified_->changing == 0)
      return "the tables are equal";
    return "not compared: " + with_count(verified_->changing, "item")
           + " that kept changing; the other items match";
  }
  own_state_file();
  if (auto saved = x.file.read()) {
    x.state = *saved;
    check_resumed_copy(x);
  } else {
    begin_copy(x);
  }
  if (x.state.reached == copy_step::finished)
    return confirm_finished_copy();
  if (x.state.reached == copy_step::copying) {
    copy_items(x);
    if (x.opts.follows || x.opts.finishes)
      x.say(with_count(x.state.items, "item") + " copied");
  }
  if (x.opts.follows)
    return follow();
  if (x.opts.finishes) {
    finish();
    hand_over_to_applications();
    return totals() + "; " + target_is_ready;
  }
  if (x.opts.is_changes_only)
    change_replay{x}.drain(std::chrono::seconds{x.opts.quiet_s});
  if (x.opts.verifies)
    verify(nullptr);
  if (!x.state.stream_arn.empty())
    return totals()
           + "; run --follow or --finish to apply later changes, and to enable "
             "TTL and the stream";
  hand_over_to_applications();
  return with_count(x.state.items, "item")
         + " copied; without a stream of new items, the target lacks any later "
           "changes";
}

void table_copy::print_json(const std::string& error) const {
  const auto& state = context_.state;
  ddb::json_writer out;
  auto count = [&out](const char* name, uint64_t value) {
    out.name(name).integer(static_cast<int64_t>(value));
  };
  out.begin_object();
  count("copied", state.items);
  count("changes", state.changes);
  out.name("finished")
    .boolean(error.empty() && state.reached == copy_step::finished);
  if (verified_) {
    out.name("verified").begin_object();
    count("compared", verified_->compared);
    count("different", verified_->different);
    count("changing", verified_->changing);
    out.end_object();
  }
  out.name("state_file")
    .string(context_.file.path())
    .name("error")
    .string(error);
  out.name("seconds").real(context_.report.seconds());
  print(out.end_object().take() + '\n');
}

tool_error current_copy_error() {
  if (was_interrupted())
    return tool_error{"interrupted; repeat the command to resume"};
  try {
    throw;
  } catch (const no_access_key& error) {
    return tool_error{error.what(), tool_error::kind::usage};
  } catch (const tool_error& error) {
    if (error.error_type != trimmed_records)
      return error;
    return tool_error{
      std::string{error.what()}
        + ". The target lacks those changes; copy again into a new "
          "table, with --as and a new state file",
      error.cause};
  } catch (const ddb::api_error& error) {
    return tool_error{"a response is malformed: " + error.text
                      + "; check that both endpoints serve the DynamoDB API"};
  }
}

} // namespace

int copy_table(const table_copy_arguments& opts) {
  catch_interrupt();
  std::optional<table_copy> copy;
  std::string failure;
  auto code = exits::done;
  try {
    auto result = copy.emplace(opts).run();
    if (!opts.json)
      print(result + '\n');
  } catch (const std::runtime_error&) {
    auto error = current_copy_error();
    failure = error.what();
    code = error.exit_code();
    import_report{}.say("covey: copy-table: " + failure);
  }
  if (opts.json && copy)
    copy->print_json(failure);
  return code;
}

} // namespace covey::client
