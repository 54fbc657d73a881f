#include "covey/runtime/startup/lobby.hpp"

#include "covey/messages/errors.hpp"
#include "covey/messages/place_request.hpp"
#include "covey/runtime/security.hpp"
#include "covey/runtime/startup/inquiry.hpp"

#include <caf/event_based_actor.hpp>
#include <spdlog/spdlog.h>

#include <mutex>

namespace covey::runtime {

struct lobby::shared_reply {
  std::mutex mutex;
  wire::StatusReply status;

  wire::StatusReply copy() {
    std::lock_guard<std::mutex> guard{mutex};
    return status;
  }
};

lobby::lobby(const node_config& config)
  : config_(config), reply_(std::make_shared<shared_reply>()) {
  reply_->status.set_code(static_cast<uint32_t>(errc::unavailable));
  reply_->status.set_cluster(config.cluster.name);
  // One actor stands in for both the supervisor and the gateway.
  auto behavior = [reply = reply_](caf::event_based_actor* self) {
    // No response at all: caf::drop would send an error, which terminates the
    // peer link of a member that greets this node.
    self->set_default_handler(
      [](caf::scheduled_actor*,
         caf::message_view&) -> caf::result<caf::message> {
        return caf::delegated<caf::message>{};
      });
    self->set_error_handler([](caf::error&) {});
    return caf::behavior{
      [self](gateway_atom) {
        return caf::actor_cast<gateway_actor>(self);
      },
      [reply](const wire::StatusRequest& in) {
        auto out = reply->copy();
        out.set_id(in.id());
        return out;
      },
      [self, reply](const wire::ClientHello& in) {
        wire::ClientWelcome out;
        out.set_nonce(in.nonce());
        out.set_code(static_cast<uint32_t>(errc::unavailable));
        out.set_text(reply->copy().text());
        if (auto client = caf::actor_cast<caf::actor>(self->current_sender()))
          self->send(client, std::move(out));
      },
    };
  };
  portal_ = caf::actor_cast<supervisor_actor>(
    inquiry{config}.system().spawn(behavior));
}

lobby::~lobby() {
  close();
  caf::anon_send_exit(portal_, caf::exit_reason::user_shutdown);
}

bool lobby::open(const core::member& self, uint64_t founding_hash,
                 const std::string& reason) {
  {
    std::lock_guard<std::mutex> guard{reply_->mutex};
    describe_node(self, *reply_->status.mutable_empty_node());
    reply_->status.set_founding_hash(founding_hash);
    reply_->status.set_text("the node is waiting for its cluster: " + reason);
  }
  if (published_)
    return true;
  inquiry process{config_};
  network::middleman_config doors;
  doors.tls = port_tls(process.tls(), config_.security, "native");
  if (doors.tls) {
    // There are no users yet, so only nodes may send anything.
    core::access_policy policy;
    policy.enforced = config_.security.tls == network::tls_mode::required;
    doors.callers = std::make_shared<caller_directory>(
      std::make_shared<const core::access_policy>(policy));
  }
  doors.warn = [](const std::string& what) {
    spdlog::debug("node: {}", what);
  };
  // For clients that send requests and read no responses.
  doors.max_unsent_bytes = 1 << 20;
  published_ = std::make_unique<network::publication>(
    process.system(), std::move(doors), portal_);
  if (published_->open(listen_host(config_.node), config_.node.port) == 0)
    close();
  return published_ != nullptr;
}

void lobby::close() {
  {
    std::lock_guard<std::mutex> guard{reply_->mutex};
    reply_->status.clear_empty_node();
    reply_->status.set_text("the node is still starting");
  }
  published_.reset();
}

} // namespace covey::runtime
