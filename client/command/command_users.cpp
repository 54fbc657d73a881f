// covey user: lists and changes users, and switches access control.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/password_input.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/table.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/client/description/member_tls.hpp"
#include "covey/client/description/secret_files.hpp"
#include "covey/core/cluster/access/retired_secrets.hpp"
#include "covey/messages/epoch_frames.hpp"
#include "covey/messages/ini/text_file.hpp"
#include "covey/messages/network/certificate_facts.hpp"
#include "covey/messages/network/password.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

namespace covey::client {

namespace {

using listed_user = wire::UserReply::User;

const char* role_of(const listed_user& x) {
  return to_string(static_cast<core::cluster_role>(x.role()));
}

const char* right_of(const wire::Grant& x) {
  return to_string(static_cast<core::keyspace_right>(x.right()));
}

std::string users_json(const wire::UserReply& reply) {
  nlohmann::ordered_json object;
  object["enforced"] = reply.enforced();
  object["caller"] = reply.caller();
  object["unrestricted"] = reply.unrestricted();
  auto& users = object["users"] = nlohmann::ordered_json::array();
  for (const auto& x : reply.users()) {
    auto grants = nlohmann::ordered_json::object();
    for (const auto& grant : x.grants())
      grants[grant.keyspace()] = right_of(grant);
    std::vector<std::string> key_ids{x.access_key_ids().begin(),
                                     x.access_key_ids().end()};
    users.push_back(
      {{"name", x.name()},
       {"certificate", x.certificate()},
       {"passwords", x.passwords()},
       {"role", role_of(x)},
       {"grants", grants},
       {"access_key_ids", key_ids},
       {"revoked_certificates",
        std::vector<std::string>{x.revoked_certificates().begin(),
                                 x.revoked_certificates().end()}}});
  }
  return json_text(object, 2) + '\n';
}

std::string access_keys_text(const wire::UserReply& reply) {
  table rows{{"ACCESS KEY", "USER"}};
  auto has_keys = false;
  for (const auto& x : reply.users())
    for (const auto& id : x.access_key_ids()) {
      rows.add({id, x.name()});
      has_keys = true;
    }
  return has_keys ? '\n' + rows.str() : std::string{};
}

std::string users_text(const wire::UserReply& reply) {
  auto text = std::string{"Access control is "}
              + (reply.enforced() ? "on" : "off") + ". You are "
              + for_terminal(reply.caller())
              + (reply.unrestricted() ? ", with all rights.\n" : ".\n");
  if (reply.users().empty())
    return text;
  table rows{{"USER", "CERTIFICATE", "PASSWORDS", "ROLE", "GRANTS"}};
  for (const auto& x : reply.users()) {
    std::string grants;
    for (const auto& grant : x.grants())
      grants += (grants.empty() ? "" : " ") + grant.keyspace() + "="
                + right_of(grant);
    rows.add({x.name(), x.certificate() ? "yes" : "no",
              std::to_string(x.passwords()), role_of(x),
              grants.empty() ? "-" : grants});
  }
  text += '\n' + rows.str() + access_keys_text(reply);
  for (const auto& x : reply.users())
    for (const auto& serial : x.revoked_certificates())
      text
        += "certificate " + serial + " of user " + x.name() + " is revoked\n";
  return text;
}

bool add_password(wire::UserRequest& request) {
  std::string error;
  auto password = read_password(stdin, error);
  if (!password) {
    std::fprintf(stderr, "covey: user: stdin: %s.\n", error.c_str());
    return false;
  }
  auto hash = network::hash_password(*password);
  auto& out = *request.mutable_password();
  out.set_iterations(hash.iterations);
  out.set_salt(hash.salt);
  out.set_key(hash.key);
  return true;
}

/// Adds a serial number, or those of all certificates in a file. Returns an
/// error, or nothing.
std::string add_revoked(const std::string& path, wire::UserRequest& out) {
  auto add = [&out](const std::string& serial) {
    auto& x = *out.add_revoked_certificates();
    x.set_user(out.name());
    x.set_serial(serial);
  };
  if (!file_exists(path)) {
    add(path);
    return core::canonical_serial(path)
             ? ""
             : path + " is neither a file nor a hexadecimal serial number";
  }
  auto error = "cannot read a certificate in PEM format from " + path;
  auto pem = ini::read_text_file(path, error).value_or("");
  auto known = out.revoked_certificates_size();
  for (const auto& certificate : network::parse_certificates(pem)) {
    auto x = network::facts_of(*certificate);
    if (x.is_authority)
      continue;
    if (x.name != out.name())
      return path + " is a certificate of " + x.name + ", not of " + out.name();
    if (x.is_node)
      return path + " is a node's certificate; to revoke it, replace the CA";
    add(x.serial);
  }
  return out.revoked_certificates_size() > known ? "" : error;
}

std::string user_change_json(const wire::UserRequest& request,
                             const wire::UserReply& reply) {
  nlohmann::ordered_json object;
  object["epoch"] = {{"generation", reply.epoch_generation()},
                     {"number", reply.epoch_number()}};
  object["change"] = reply.plan();
  if (request.has_new_key()) {
    object["access_key_id"] = request.new_key().id();
    object["secret_access_key"] = request.new_key().secret();
  }
  return json_text(object) + '\n';
}

std::string user_change_text(const wire::UserRequest& request,
                             const wire::UserReply& reply) {
  auto text = "epoch " + std::to_string(reply.epoch_generation()) + "."
              + std::to_string(reply.epoch_number())
              + " is decided: " + reply.plan() + '\n';
  if (request.has_new_key())
    text += "AWS_ACCESS_KEY_ID=" + request.new_key().id()
            + "\nAWS_SECRET_ACCESS_KEY=" + request.new_key().secret() + '\n';
  return text;
}

} // namespace

int run_user(const options& opts, client& kv) {
  auto request = opts.user_change;
  if (opts.value_from_stdin && !add_password(request))
    return exits::usage;
  if (request.has_new_key()) {
    auto key = network::generate_access_key();
    request.mutable_new_key()->set_id(key.id);
    request.mutable_new_key()->set_secret(key.secret);
  }
  if (request.verb() == wire::UserRequest::ENABLE)
    if (auto problem = check_members_use_tls(opts, kv);
        problem.code != errc::none)
      return report("user", problem);
  request.clear_revoked_certificates();
  for (const auto& x : opts.user_change.revoked_certificates())
    if (auto error = add_revoked(x.serial(), request); !error.empty()) {
      std::fprintf(stderr, "covey: user: %s.\n", for_terminal(error).c_str());
      return exits::usage;
    }
  auto reply = kv.manage_users(request, opts.request);
  if (reply.code() != 0)
    return report("user", {static_cast<errc>(reply.code()), reply.text()});
  if (request.verb() == wire::UserRequest::LIST
      || request.verb() == wire::UserRequest::IDENTIFY)
    print(opts.json ? users_json(reply) : users_text(reply));
  else
    print(opts.json ? user_change_json(request, reply)
                    : user_change_text(request, reply));
  return exits::done;
}

} // namespace covey::client
