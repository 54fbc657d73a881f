#include "covey/runtime/startup/forming.hpp"

#include "covey/core/flow/backoff.hpp"
#include "covey/runtime/startup/applicant.hpp"
#include "covey/runtime/startup/first_epoch.hpp"
#include "covey/runtime/startup/listening.hpp"
#include "covey/runtime/startup/lobby.hpp"
#include "covey/runtime/startup/survey.hpp"
#include "covey/runtime/startup/waiting_notice.hpp"

#include <spdlog/spdlog.h>

#include <optional>
#include <random>
#include <utility>

namespace covey::runtime {

namespace {

core::backoff survey_pauses() {
  return {100, 2'000};
}

/// Carries out the decisions of core::founding for one id.
class formation {
public:
  formation(const node_config& config, const core::epoch& founders,
            storage::member_mark& mark, waiting_notice& notice)
    : config_(config), mark_(mark), notice_(notice), applicant_(config, mark),
      founding_(founders, self(), mark.epoch.has_value(),
                is_other_first_epoch_linearizable(config)
                  ? config.other_first_epoch
                  : std::nullopt),
      lobby_(config) {}

  /// One survey and what follows from it. Nothing: try again later.
  std::optional<next_step> attempt(storage::failure& error) {
    auto found = take_survey(inquiry{config_}, applicant_.nodes());
    auto step = founding_.decide(found.answers);
    if (!founding_.may_confirm()) {
      lobby_.close();
    } else if (!lobby_.open(self(), founding_.founding_hash(), step.reason)) {
      error = why_not_listening(config_.node);
      return next_step::fail;
    }
    switch (step.next) {
      case core::founding_step::kind::wait:
        notice_.show("is waiting for cluster " + config_.cluster.name + ": "
                     + step.reason);
        return std::nullopt;
      case core::founding_step::kind::confirm:
        return std::nullopt;
      case core::founding_step::kind::join: {
        auto chosen = std::random_device{}() % step.members.size();
        return ask_to_join(found.addresses[step.members[chosen]], error);
      }
      case core::founding_step::kind::found:
        spdlog::info("node {} founds cluster {}: all nodes are empty",
                     config_.node.name, config_.cluster.name);
        return admit(step.first_epoch, core::epoch_hash(step.first_epoch),
                     error);
    }
    return std::nullopt;
  }

private:
  core::member self() const {
    auto result = own_member(config_.node);
    result.id = mark_.id;
    return result;
  }

  std::optional<next_step> ask_to_join(const node_address& member,
                                       storage::failure& error) {
    auto answer = applicant_.ask(member);
    if (answer.epoch)
      return admit(*answer.epoch, answer.seed_hash, error);
    if (answer.spent) {
      // The cluster removed this id before the node learnt of its admission.
      mark_.id = random_member_id();
      return storage::write_member(config_.node.data_directory, mark_, error)
               ? next_step::restart
               : next_step::fail;
    }
    notice_.show("cannot join cluster " + config_.cluster.name
                 + " yet and will retry: " + answer.text);
    return std::nullopt;
  }

  next_step admit(const core::epoch& epoch, uint64_t seed_hash,
                  storage::failure& error) {
    lobby_.close();
    return store_admission(config_, mark_, epoch, seed_hash, error)
             ? next_step::restart
             : next_step::fail;
  }

  const node_config& config_;
  storage::member_mark& mark_;
  waiting_notice& notice_;
  applicant applicant_;
  core::founding founding_;
  lobby lobby_;
};

} // namespace

next_step await_ports(const node_config& config, const interruptible_wait& wait,
                      storage::failure& error) {
  waiting_notice notice{config};
  auto pauses = survey_pauses();
  while (!can_open_ports(config, error)) {
    if (error.kind != storage::failure_kind::passing)
      return next_step::fail;
    auto problem = std::exchange(error, {}).text;
    if (!notice.open(error))
      return next_step::fail;
    notice.show("is waiting for its address: " + problem);
    if (!wait(std::chrono::milliseconds{pauses.next(std::random_device{}())}))
      return next_step::stop;
  }
  return next_step::serve;
}

next_step found_or_join(const node_config& config, storage::member_mark mark,
                        const interruptible_wait& wait,
                        storage::failure& error) {
  waiting_notice notice{config};
  if (!notice.open(error))
    return next_step::fail;
  formation node{config, *config.founders, mark, notice};
  auto pauses = survey_pauses();
  for (;;) {
    if (auto next = node.attempt(error))
      return *next;
    if (!wait(std::chrono::milliseconds{pauses.next(std::random_device{}())}))
      return next_step::stop;
  }
}

} // namespace covey::runtime
