#include "covey/messages/caller_directory.hpp"

#include "covey/core/cluster/access/retired_secrets.hpp"
#include "covey/messages/random_node_id.hpp"

#include <caf/actor_system.hpp>

#include <utility>

namespace covey {

namespace {

caller_ptr fixed_caller(core::permissions may) {
  return std::make_shared<const caller>(caller{{}, {}, nullptr, may});
}

const caller_ptr& own_actor() {
  static const auto result = fixed_caller(core::permissions::unrestricted());
  return result;
}

const caller_ptr& nobody() {
  static const auto result = fixed_caller({});
  return result;
}

/// The callers that one thread has looked up in one version of a directory.
struct caller_cache {
  uint64_t version = 0;
  std::unordered_map<caf::node_id, caller_ptr> callers;
};

} // namespace

std::string caller::describe() const {
  if (address.empty())
    return may.is_known() ? "this node" : "a disconnected client";
  return who.describe() + " at " + address;
}

caller_directory::caller_directory(policy_ptr first)
  : policy_(std::move(first)), enforced_(policy_->enforced) {
  invalidate_caches();
}

void caller_directory::invalidate_caches() {
  static std::atomic<uint64_t> last_version{0};
  version_ = ++last_version;
}

caller_ptr caller_directory::make_caller(core::credentials who,
                                         std::string address) const {
  core::permissions may{*policy_, who};
  return std::make_shared<const caller>(
    caller{std::move(who), std::move(address), policy_, may});
}

void caller_directory::adopt(policy_ptr next) {
  std::lock_guard<std::mutex> lock{mutex_};
  auto revokes_certificate = revokes_more(*policy_, *next);
  policy_ = std::move(next);
  invalidate_caches();
  enforced_ = policy_->enforced;
  for (auto& [process, entry] : processes_) {
    auto before = entry.identity;
    // The entry does not have an impostor's certificate.
    auto is_expelled
      = entry.is_impostor && (policy_->enforced || revokes_certificate);
    entry.identity = make_caller(
      is_expelled ? core::credentials{} : before->who, before->address);
    if (is_expelled || entry.identity->may.revokes(before->may))
      entry.must_close = true;
    // Without access control, an open connection is enough for any request.
    if (is_revoked(*policy_, before->who.transport))
      entry.postponements = 0;
    entry.close_if_due();
  }
}

void caller_directory::process_entry::close_if_due() {
  if (postponements == 0 && std::exchange(must_close, false))
    for (const auto& [number, close] : connections)
      close();
}

bool caller_directory::postpone_closing(const caf::node_id& process) {
  std::lock_guard<std::mutex> lock{mutex_};
  auto i = processes_.find(process);
  if (i != processes_.end())
    ++i->second.postponements;
  return i != processes_.end();
}

void caller_directory::resume_closing(const caf::node_id& process) {
  std::lock_guard<std::mutex> lock{mutex_};
  // The process may have disconnected, or reconnected.
  auto i = processes_.find(process);
  if (i == processes_.end() || i->second.postponements == 0)
    return;
  --i->second.postponements;
  i->second.close_if_due();
}

policy_ptr caller_directory::policy() const {
  std::lock_guard<std::mutex> lock{mutex_};
  return policy_;
}

uint64_t caller_directory::add(connection x) {
  core::credentials who{std::move(x.transport), {}};
  std::lock_guard<std::mutex> lock{mutex_};
  auto known = processes_.find(x.process);
  // A node may reconnect with a renewed certificate that has another name.
  auto differs = known != processes_.end()
                 && !(who.is_node() && known->second.identity->who.is_node())
                 && !(known->second.identity->who.transport == who.transport);
  // The revocation may have come after the handshake. A successor must not
  // share the entry of a revoked certificate, whose connections are closing.
  if (is_revoked(*policy_, who.transport)
      || (known != processes_.end()
          && is_revoked(*policy_, known->second.identity->who.transport)))
    return 0;
  auto is_impostor = differs || (is_id_of_node(x.process) && !who.is_node());
  auto is_anonymous = [](const core::credentials& of) {
    return of.transport.what == core::transport_identity::kind::anonymous;
  };
  if (is_impostor
      && (policy_->enforced || is_anonymous(who)
          || (differs && is_anonymous(known->second.identity->who))))
    return 0;
  auto& entry = processes_[x.process];
  if (!entry.identity) {
    entry.identity = make_caller(std::move(who), std::move(x.address));
    entry.port = x.port;
    if (on_certificate && !entry.identity->who.name().empty()
        && !is_id_of_node(x.process))
      on_certificate(*entry.identity);
  }
  entry.is_impostor = entry.is_impostor || is_impostor;
  entry.connections.emplace(++last_number_, std::move(x.close));
  return last_number_;
}

void caller_directory::remove(const caf::node_id& process, uint64_t number) {
  std::lock_guard<std::mutex> lock{mutex_};
  auto i = processes_.find(process);
  if (i == processes_.end())
    return;
  i->second.connections.erase(number);
  if (i->second.connections.empty()) {
    processes_.erase(i);
    invalidate_caches();
  }
}

void caller_directory::log_in(const caf::node_id& process,
                              core::verified_login login) {
  std::lock_guard<std::mutex> lock{mutex_};
  if (auto i = processes_.find(process); i != processes_.end()) {
    auto before = i->second.identity;
    i->second.identity
      = make_caller({before->who.transport, std::move(login)}, before->address);
    invalidate_caches();
  }
}

caller_ptr caller_directory::find(const caf::strong_actor_ptr& sender) const {
  // Making a response promise removes the sender from the current message, so
  // its absence proves nothing.
  if (!sender)
    return find(caf::node_id{});
  if (sender->node() == sender->home_system->node())
    return own_actor();
  return find(sender->node());
}

caller_ptr caller_directory::find(const caf::node_id& process) const {
  static thread_local caller_cache cache;
  if (cache.version == version_)
    if (auto i = cache.callers.find(process); i != cache.callers.end())
      return i->second;
  std::lock_guard<std::mutex> lock{mutex_};
  if (std::exchange(cache.version, version_) != version_)
    cache.callers.clear();
  if (auto i = processes_.find(process); i != processes_.end())
    return cache.callers[process] = i->second.identity;
  return restricts() ? nobody() : own_actor();
}

std::string caller_directory::endpoint_of(const caf::node_id& process) const {
  std::lock_guard<std::mutex> lock{mutex_};
  auto i = processes_.find(process);
  return i == processes_.end()
           ? std::string{}
           : i->second.identity->address + ":" + std::to_string(i->second.port);
}

} // namespace covey
