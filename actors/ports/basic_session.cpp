#include "covey/actors/ports/basic_session.hpp"

namespace covey {

namespace {

/// So many commands share one look at the clocks.
constexpr size_t commands_per_step = 32;

} // namespace

basic_session::basic_session(session_start start, const std::string& keyspace)
  : identified_session(
    {start.host.memory(), start.host.slicer(), {}, std::move(start.on_output)},
    std::make_shared<connection_flags>()),
    host_(start.host), keyspace_name_(keyspace),
    keyspace_(keyspace_client::for_connection(host_)),
    accounts_(host_.meter(), activity().labels, start.protocol,
              std::move(start.endpoint)),
    origin_{{}, {}, std::move(start.address), start.protocol} {
  keyspace_.select({core::keyspace_id(keyspace), {}});
  identify(start.transport);
}

void basic_session::identify(const core::transport_identity& peer) {
  who_.transport = peer;
  update_permissions();
}

void basic_session::update_permissions() {
  users_ = host_.users();
  may_ = {*users_, who_};
  activity().labels.set(client_label::user, who_.name());
  accounts_.set_user(who_.name());
}

void basic_session::account(std::string_view command, std::string_view key,
                            const core::request_cost& cost) {
  auto weight = accounts_.count(cost, host_.now_us());
  if (weight <= 0)
    return;
  core::accessed_keys keys;
  keys.add(key);
  accounts_.sample(command, keyspace_name_, keys, cost, weight);
}

std::string basic_session::refusal(core::keyspace_right needed) const {
  if (may_.has(needed, keyspace_name_))
    return {};
  auto why = core::refusal(who_, may_, needed, keyspace_name_);
  host_.audit(entry_for(audit_entry::kind::refusal, why));
  return why;
}

void basic_session::log_in(std::string_view user, std::string_view password,
                           std::function<void(core::login_outcome)> done) {
  is_logging_in_ = true;
  auto attempt = origin_;
  attempt.user = user;
  attempt.password = password;
  host_.check_password(
    std::move(attempt),
    while_open([this, done = std::move(done)](const core::login_result& x) {
      is_logging_in_ = false;
      if (x.outcome == core::login_outcome::accepted)
        who_.login = x.login;
      update_permissions();
      done(x.outcome);
    }));
}

basic_session::open_command basic_session::open(key_order::claim claim,
                                                size_t argument_bytes) {
  keyspace_.order().begin(claim);
  return {queue_->open(argument_bytes), std::move(claim), host_.now_us()};
}

bool basic_session::start_next(core::byte_queue& input, reply_queue& replies) {
  queue_ = &replies;
  is_waiting_ = false;
  if (input.size() == 0)
    return false;
  host_.refresh();
  if (users_ != host_.users()) {
    auto keeps_before_valid = users_;
    auto before = may_;
    update_permissions();
    if (may_.revokes(before)) {
      kill("the access of its user was revoked");
      return false;
    }
  }
  auto limit = may_.is_known() ? host_.memory().reply_limit()
                               : core::client_memory::small_bytes;
  auto rest = input.view();
  auto last = step::started;
  for (size_t i = 0; i < commands_per_step && last == step::started; ++i)
    last = is_logging_in_ || !replies.has_room(limit) ? step::must_wait
                                                      : start_command(rest);
  input.consume(input.size() - rest.size());
  if (last == step::started_last)
    drain();
  is_waiting_ = last == step::must_wait;
  return last == step::started;
}

port_session::input_state basic_session::state_of_input() const {
  return is_waiting_ ? input_state::holds_command : input_state::awaits_input;
}

} // namespace covey
