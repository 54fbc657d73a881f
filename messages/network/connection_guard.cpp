#include "covey/messages/network/connection_guard.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/messages/client_rules.hpp"
#include "covey/messages/random_node_id.hpp"

#include <caf/atom.hpp>
#include <caf/message_id.hpp>

#include <algorithm>
#include <cstring>
#include <optional>

namespace covey::network {

namespace {

using caf::io::basp::message_type;
using transport_kind = core::transport_identity::kind;

/// Reads only the kind of ID that processes have by default.
std::optional<caf::node_id> read_process(core::byte_reader& in) {
  using id_data = caf::node_id::default_data;
  auto kind = in.u64();
  auto pid = in.u32();
  auto bytes = in.raw(id_data::host_id_size);
  if (!in.ok() || kind != static_cast<uint64_t>(id_data::class_id))
    return std::nullopt;
  id_data::host_id_type host{};
  std::memcpy(host.data(), bytes.data(), host.size());
  auto result = caf::make_node_id(pid, host);
  return result ? std::optional{result} : std::nullopt;
}

/// CAF's processes ask each other for a service that covey does not use.
bool is_greeting_of_caf(const caf::io::basp::header& header,
                        std::string_view types) {
  return header.has(caf::io::basp::header::named_receiver_flag)
         || types == "@<>+@atom+@str+@strong_actor_ptr+@str";
}

} // namespace

connection_guard::~connection_guard() {
  if (number_ != 0)
    setup_.directory->remove(setup_.peer.process, number_);
}

bool connection_guard::is_restricted() const {
  auto what = setup_.peer.transport.what;
  return what == transport_kind::anonymous
         || (what != transport_kind::node_certificate
             && setup_.directory->is_enforced());
}

bool connection_guard::is_logged_out() const {
  return setup_.peer.transport.what != transport_kind::client_certificate
         && !setup_.directory->find(setup_.peer.process)->may.is_known();
}

bool connection_guard::has_missed_login() {
  if (number_ != 0
      && setup_.directory->find(setup_.peer.process)->may.is_known())
    setup_.login_timeout.reset();
  return setup_.login_timeout && is_restricted()
         && std::chrono::steady_clock::now() - opened_ >= *setup_.login_timeout;
}

bool connection_guard::reserve_payload() {
  const auto& budget = setup_.large_messages;
  if (header_.payload_len <= max_small_payload || leads_to_node_ || !budget)
    return true;
  if (budget->held() + header_.payload_len > budget->limit())
    return false;
  payload_charge_ = {budget, header_.payload_len};
  return true;
}

connection_guard::verdict connection_guard::refuse(verdict result,
                                                   const char* why) {
  core::credentials who{setup_.peer.transport, {}};
  if (!setup_.warn)
    return result;
  setup_.warn((result == verdict::close ? "closing the connection of "
                                        : "dropping a message of ")
              + who.describe() + " at " + setup_.peer.address + ": " + why);
  return result;
}

connection_guard::verdict connection_guard::on_header(std::string_view bytes) {
  core::byte_reader in{bytes};
  header_.operation = static_cast<message_type>(in.u8());
  in.u16();
  header_.flags = in.u8();
  header_.payload_len = in.u32();
  header_.operation_data = in.u64();
  header_.source_actor = in.u64();
  header_.dest_actor = in.u64();
  if (!valid(header_))
    return verdict::close;
  if (setup_.login_timeout && has_missed_login())
    return refuse(verdict::close,
                  "it has not logged in within security.login-timeout-s");
  if (header_.payload_len == 0)
    return header_.operation == message_type::heartbeat ? verdict::deliver
                                                        : verdict::close;
  if (header_.payload_len > max_anonymous_payload && is_restricted()
      && is_logged_out())
    return refuse(verdict::close, "it sent a large message before a login");
  if (!reserve_payload())
    return refuse(verdict::close,
                  "clients are sending too many large messages at once; send "
                  "fewer, or raise limits.answers-mb");
  return verdict::await_payload;
}

connection_guard::verdict connection_guard::on_payload(std::string_view bytes) {
  if (payload_charge_.bytes() != 0)
    payload_charge_ = {};
  if (header_.operation == message_type::client_handshake
      || (setup_.is_outgoing
          && header_.operation == message_type::server_handshake))
    return on_handshake(bytes);
  // Without an entry in the directory, no later policy could close it.
  if (number_ == 0)
    return verdict::close;
  if (!is_restricted())
    return verdict::deliver;
  switch (header_.operation) {
    case message_type::monitor_message:
    case message_type::down_message:
      return on_notice(bytes);
    case message_type::direct_message:
      return on_message(bytes);
    default:
      return refuse(verdict::close, "only nodes may route messages");
  }
}

connection_guard::verdict
connection_guard::on_handshake(std::string_view payload) {
  core::byte_reader in{payload};
  auto process = read_process(in);
  if (process && number_ == 0) {
    setup_.peer.process = *process;
    number_ = setup_.directory->add(setup_.peer);
    leads_to_node_ = is_id_of_node(*process);
  }
  if (number_ != 0 && process == setup_.peer.process)
    return verdict::deliver;
  return refuse(verdict::close, "it claims the ID of another process; a node "
                                "needs TLS and a node certificate");
}

connection_guard::verdict
connection_guard::on_notice(std::string_view payload) {
  core::byte_reader in{payload};
  if (read_process(in) == setup_.peer.process
      && read_process(in) == setup_.self)
    return verdict::deliver;
  return refuse(verdict::close, "only nodes may route messages");
}

connection_guard::verdict
connection_guard::on_message(std::string_view payload) {
  core::byte_reader in{payload};
  auto has_no_stages = in.u8() == 0 && in.u16() == 0;
  auto types = in.bytes();
  if (is_greeting_of_caf(header_, types))
    return verdict::drop;
  auto atom = in.u64();
  const auto& directory = *setup_.directory;
  auto matches = [&](const client_message& x) {
    return x.types == types && (x.atom == 0 || x.atom == atom)
           && ((x.to_gateway && directory.is_gateway(header_.dest_actor))
               || (x.to_supervisor
                   && header_.dest_actor == directory.supervisor_id));
  };
  const auto& rules = client_messages();
  if (!has_no_stages || header_.source_actor == caf::invalid_actor_id
      || caf::make_message_id(header_.operation_data).is_response()
      || std::none_of(rules.begin(), rules.end(), matches))
    return refuse(verdict::drop, "only nodes may send it");
  if (types != login_types && is_logged_out())
    return refuse(verdict::drop, "the client has not logged in");
  return verdict::deliver;
}

} // namespace covey::network
