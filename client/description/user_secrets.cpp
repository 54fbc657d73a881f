#include "covey/client/description/user_secrets.hpp"

#include "covey/client/common/password_input.hpp"
#include "covey/client/description/secret_files.hpp"
#include "covey/core/base/parsing.hpp"
#include "covey/core/base/text.hpp"
#include "covey/messages/network/password.hpp"

#include <algorithm>

namespace covey::client {

namespace {

/// Reads shell variables, and a profile of AWS's credentials file.
core::access_key parse_access_key(std::string_view text) {
  core::access_key result;
  while (!text.empty()) {
    auto line = core::take_until(text, "\r\n");
    auto name = core::lower(ini::trimmed(core::take_until(line, '=')));
    auto value = ini::trimmed(line);
    if (name.find_first_of("#;") == 0)
      continue;
    if (value.size() > 1 && value.find_first_of("\"'") == 0)
      value = value.substr(1, value.size() - 2);
    // A second key makes the result invalid.
    if (name.find("aws_access_key_id") != std::string::npos)
      result.id += value;
    if (name.find("aws_secret_access_key") != std::string::npos)
      result.secret += value;
  }
  return result;
}

} // namespace

core::password_hash unusable_password() {
  return {
    core::password_hash::usual_iterations,
    network::generate_password().substr(0, core::password_hash::salt_bytes),
    std::string(core::password_hash::key_bytes, '\0')};
}

bool has_usable_password(const core::user& x) {
  return std::any_of(
    x.passwords.begin(), x.passwords.end(), [](const auto& hash) {
      return hash.key.find_first_not_of('\0') != std::string::npos;
    });
}

void user_secrets::generate(const described_option& file,
                            const std::string& text) {
  if (!generated_.emplace((folder_ / file.value).lexically_normal(), text)
         .second)
    errors_.add(file.line,
                "another secret has the same file; give each its own");
}

void user_secrets::take_password(const described_option& file,
                                 core::user& out) {
  std::string path = folder_ / file.value;
  std::string error;
  std::optional<std::string> password;
  if (file_exists(path))
    password = read_password_file(path, error);
  else if (!has_usable_password(out))
    generate(file, password.emplace(network::generate_password()) + '\n');
  else
    warnings_.push_back(path + " does not exist, so user " + out.name
                        + " keeps its password");
  if (!error.empty())
    errors_.add(file.line, path + ": " + error);
  if (password
      && std::none_of(out.passwords.begin(), out.passwords.end(),
                      [&](const auto& hash) {
                        return network::is_password(hash, *password);
                      }))
    out.passwords = {network::hash_password(*password)};
}

void user_secrets::take_access_key(const described_option& file,
                                   core::user& out) {
  std::string path = folder_ / file.value;
  if (!file_exists(path) && !out.access_keys.empty()) {
    warnings_.push_back(path + " does not exist, so user " + out.name
                        + " keeps its access keys");
  } else if (!file_exists(path)) {
    const auto& key
      = out.access_keys.emplace_back(network::generate_access_key());
    generate(file, "AWS_ACCESS_KEY_ID=" + key.id
                     + "\nAWS_SECRET_ACCESS_KEY=" + key.secret + '\n');
  } else {
    auto error = path
                 + " must have one AWS_ACCESS_KEY_ID of 20 characters, and one "
                   "AWS_SECRET_ACCESS_KEY of 40";
    auto key = parse_access_key(read_secret_file(path, error).value_or(""));
    if (key.id.size() != core::access_key::id_bytes
        || key.secret.size() != core::access_key::secret_bytes)
      errors_.add(file.line, error);
    else if (const auto* known = out.find_key(key.id);
             known == nullptr || known->secret != key.secret)
      out.access_keys = {key};
  }
}

core::user user_secrets::complete(const described_user& x,
                                  const core::user* current) {
  auto result = x.rights;
  auto& keys = result.access_keys;
  if (current != nullptr) {
    result.passwords = current->passwords;
    keys = current->access_keys;
  }
  auto known_errors = errors_.lines.size();
  if (!x.password_file.value.empty())
    take_password(x.password_file, result);
  else if (!x.has_password.value_or(has_usable_password(result)
                                    || x.access_key_file.value.empty()))
    result.passwords.clear();
  else if (x.has_password && result.passwords.empty())
    errors_.add(x.line,
                "user " + result.name
                  + " has no password in this cluster; add password-file");
  if (!x.access_key_file.value.empty()) {
    take_access_key(x.access_key_file, result);
  } else if (const auto& ids = x.access_key_ids) {
    keys.erase(
      std::remove_if(keys.begin(), keys.end(),
                     [&ids](const auto& key) {
                       return std::count(ids->begin(), ids->end(), key.id) == 0;
                     }),
      keys.end());
    if (keys.size() != ids->size())
      errors_.add(x.line, "user " + result.name
                            + " lacks one of these access-keys in this "
                              "cluster; add access-key-file");
  }
  if (auto problem = core::problem_of({false, {result}});
      !problem.empty() && errors_.lines.size() == known_errors)
    errors_.add(x.line, problem);
  return result;
}

} // namespace covey::client
