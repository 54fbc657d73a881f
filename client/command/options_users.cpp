// Options of covey user.

#include "covey/client/command/option_groups.hpp"
#include "covey/core/cluster/access/access_policy.hpp"

namespace covey::client {

namespace {

using user_request = wire::UserRequest;

void add_grant(user_request& to, const std::string& keyspace,
               core::keyspace_right right) {
  auto& grant = *to.add_grants();
  grant.set_keyspace(keyspace);
  grant.set_right(static_cast<uint32_t>(right));
}

void parse_grant(user_request& to, const std::string& text) {
  if (auto at = text.find('='); at != std::string::npos)
    if (auto right = core::parse_right(text.substr(at + 1)))
      return add_grant(to, text.substr(0, at), *right);
  throw CLI::ValidationError("--grant",
                             "expected KEYSPACE=read, KEYSPACE=write "
                             "or KEYSPACE=admin");
}

void parse_role(user_request& to, const std::string& text) {
  if (auto role = core::parse_role(text))
    return to.set_role(static_cast<uint32_t>(*role));
  throw CLI::ValidationError("--role", "expected none, monitor or admin");
}

CLI::App& add_user_verb(CLI::App& user, user_request& out, const char* name,
                        user_request::Verb verb, const char* help) {
  auto& command = *user.add_subcommand(name, help);
  command.fallthrough();
  command.callback([&out, verb] {
    out.set_verb(verb);
  });
  if (verb == user_request::ADD || verb == user_request::ALTER
      || verb == user_request::REMOVE)
    command.add_option("NAME", *out.mutable_name(), "User name")
      ->required()
      ->option_text(" ");
  return command;
}

void add_user_properties(CLI::App& command, options& out) {
  auto& wanted = out.user_change;
  command.add_flag_callback(
    "--certificate",
    [&wanted] {
      wanted.set_certificate(true);
    },
    "Accept client certificates whose common name (CN) is NAME");
  command.add_flag("--password-stdin", out.value_from_stdin,
                   "Read the user's password from the first line of stdin");
  command.add_flag_callback(
    "--access-key",
    [&wanted] {
      wanted.mutable_new_key();
    },
    "Generate a key for the DynamoDB port, and print it once");
  command
    .add_option_function<std::string>(
      "--role",
      [&wanted](const std::string& text) {
        parse_role(wanted, text);
      },
      "Cluster role; admin includes all rights on all keyspaces")
    ->option_text("none, monitor, admin");
  command
    .add_option_function<std::vector<std::string>>(
      "--grant",
      [&wanted](const std::vector<std::string>& texts) {
        for (const auto& text : texts)
          parse_grant(wanted, text);
      },
      "Right on a keyspace, on all with '*', or on KEYSPACE/TABLE or "
      "'KEYSPACE/PREFIX*'; may be repeated")
    ->allow_extra_args(false)
    ->option_text("KEYSPACE=read|write|admin");
}

void add_user_removals(CLI::App& alter, user_request& wanted) {
  alter
    .add_option_function<std::vector<std::string>>(
      "--revoke",
      [&wanted](const std::vector<std::string>& keyspaces) {
        for (const auto& keyspace : keyspaces)
          add_grant(wanted, keyspace, core::keyspace_right::none);
      },
      "Remove the grant on a keyspace or table; may be repeated")
    ->allow_extra_args(false)
    ->option_text("KEYSPACE");
  alter
    .add_option_function<std::vector<std::string>>(
      "--drop-access-key",
      [&wanted](const std::vector<std::string>& ids) {
        for (const auto& id : ids)
          wanted.add_dropped_keys(id);
      },
      "Stop accepting this access key; may be repeated")
    ->allow_extra_args(false)
    ->option_text("ID");
  alter
    .add_flag_callback(
      "--no-certificate",
      [&wanted] {
        wanted.set_certificate(false);
      },
      "Stop accepting certificates for this user")
    ->excludes("--certificate");
  alter
    .add_option_function<std::vector<std::string>>(
      "--revoke-certificate",
      [&wanted](const std::vector<std::string>& texts) {
        for (const auto& text : texts)
          wanted.add_revoked_certificates()->set_serial(text);
      },
      "Stop accepting one certificate, given as a PEM file or by its "
      "hexadecimal serial number; may be repeated")
    ->allow_extra_args(false)
    ->option_text("FILE|SERIAL");
  alter.add_flag_callback(
    "--clear-revoked-certificates",
    [&wanted] {
      wanted.set_ends_revocations(true);
    },
    "Forget which certificates of this user are revoked");
  auto keep = [&wanted](uint32_t passwords) {
    return [&wanted, passwords] {
      wanted.set_kept_passwords(passwords);
    };
  };
  alter
    .add_flag_callback("--keep-old-password", keep(core::max_passwords),
                       "Accept the present password beside the new one")
    ->needs("--password-stdin");
  alter
    .add_flag_callback("--drop-old-password", keep(1),
                       "Stop accepting the older of two passwords")
    ->excludes("--password-stdin");
  alter
    .add_flag_callback("--no-password", keep(0),
                       "Stop accepting passwords for this user")
    ->excludes("--password-stdin", "--drop-old-password");
}

} // namespace

void add_user_command(CLI::App& app, options& out) {
  auto& user = add_command(
    app, "user", "Manage users and switch access control on or off",
    "Changes apply to the whole cluster without a restart. Connections that "
    "lose a\n"
    "right or their credentials are closed. A node's certificate has all "
    "rights.\n"
    "Examples:\n"
    "  covey user add ops --certificate --role admin\n"
    "  covey user add shop --password-stdin --grant carts=write < password\n"
    "  covey user alter shop --grant prices=read --revoke carts\n"
    "  covey user add app --access-key --grant dynamodb/Orders=write\n"
    "  covey user enable");
  user.require_subcommand(1);
  auto& wanted = out.user_change;
  add_user_verb(user, wanted, "list", user_request::LIST,
                "List the users and their rights");
  add_user_verb(user, wanted, "whoami", user_request::IDENTIFY,
                "Show who the cluster takes this command for");
  add_user_properties(
    add_user_verb(user, wanted, "add", user_request::ADD, "Add a user"), out);
  auto& alter = add_user_verb(user, wanted, "alter", user_request::ALTER,
                              "Change a user's credentials or rights");
  add_user_properties(alter, out);
  add_user_removals(alter, wanted);
  add_user_verb(user, wanted, "remove", user_request::REMOVE,
                "Remove a user and close its connections");
  add_user_verb(user, wanted, "enable", user_request::ENABLE,
                "Switch access control on");
  add_user_verb(user, wanted, "disable", user_request::DISABLE,
                "Switch access control off; the users are kept");
}

} // namespace covey::client
