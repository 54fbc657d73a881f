#include "covey/client/description/user_secrets.hpp"

#include "covey/client/common/password_input.hpp"
#include "covey/client/description/secret_files.hpp"
#include "covey/core/base/parsing.hpp"
#include "covey/core/base/text.hpp"
#include "covey/core/cluster/access/retired_secrets.hpp"
#include "covey/messages/ini/text_file.hpp"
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

bool has_key(const core::user& x, const core::access_key& key) {
  const auto* known = x.find_key(key.id);
  return known != nullptr && known->secret == key.secret;
}

/// `hash` may have been cut by `core::disclosed_retired`.
bool may_be_password(const core::password_hash& hash,
                     const std::string& password) {
  if (hash.key.size() == core::password_hash::key_bytes)
    return network::is_password(hash, password);
  return hash.key.empty()
         || hash.iterations != core::password_hash::usual_iterations
         || network::key_of_password(password, hash.salt).rfind(hash.key, 0)
              == 0;
}

} // namespace

void user_secrets::generate(const described_option& file,
                            const std::string& text) {
  if (!generated_.emplace((folder_ / file.value).lexically_normal(), text)
         .second)
    errors_.add(file.line,
                "another secret has the same file; give each its own");
}

bool user_secrets::exists(const described_option& file) const {
  return !file.value.empty() && file_exists(folder_ / file.value);
}

void user_secrets::refuse_retired(const described_option& file,
                                  const std::string& secret,
                                  const std::string& user) {
  errors_.add(file.line, (folder_ / file.value).string() + " has " + secret
                           + " that was taken from user " + user
                           + "; put the present one or a new one into the "
                             "file, or delete the file");
}

std::optional<core::password_hash>
user_secrets::read_hash(const described_option& file, const core::user& owner,
                        const core::access_policy& policy) {
  std::string path = folder_ / file.value;
  std::string error;
  auto password = read_password_file(path, error);
  if (!password) {
    errors_.add(file.line, path + ": " + error);
    return std::nullopt;
  }
  for (const auto& hash : owner.passwords)
    if (network::is_password(hash, *password))
      return hash;
  for (const auto& old : retired_passwords_for(policy, owner.name))
    if (may_be_password(old.hash, *password)) {
      if (!old.hash.key.empty())
        refuse_retired(file, "a password", old.user);
      else
        errors_.add(file.line,
                    path + " may have a password that was taken from user "
                      + old.user
                      + " before the cluster was restored without its secrets; "
                        "if it is a good one, set it with 'covey user "
                      + (policy.find(owner.name) != nullptr ? "alter " : "add ")
                      + owner.name + " --password-stdin'");
      return std::nullopt;
    }
  return network::hash_password(*password);
}

std::optional<core::access_key>
user_secrets::read_key(const described_option& file, const core::user& owner,
                       const core::access_policy& policy) {
  std::string path = folder_ / file.value;
  auto error = path
               + " must have one AWS_ACCESS_KEY_ID of 20 characters, and one "
                 "AWS_SECRET_ACCESS_KEY of 40";
  auto key = parse_access_key(ini::read_text_file(path, error).value_or(""));
  if (key.id.size() != core::access_key::id_bytes
      || key.secret.size() != core::access_key::secret_bytes) {
    errors_.add(file.line, error);
    return std::nullopt;
  }
  if (has_key(owner, key) || !is_retired(policy, key))
    return key;
  refuse_retired(file, "an access key", owner.name);
  return std::nullopt;
}

void user_secrets::take_passwords(const described_user& x,
                                  const core::access_policy& policy,
                                  core::user& out) {
  const auto& file = x.password_file;
  // Moving the file to the name of the old one asks for a new password.
  std::string ignored;
  auto moved
    = exists(file) || !exists(x.old_password_file)
        ? std::nullopt
        : read_password_file(folder_ / x.old_password_file.value, ignored);
  auto is_rotating = moved && !out.passwords.empty()
                     && network::is_password(out.passwords.front(), *moved);
  if (!exists(file) && has_usable_password(out) && !is_rotating)
    return warnings_.push_back(
      (folder_ / file.value).string() + " does not exist, so user " + out.name
      + " keeps its password; to replace it, put a new one into that file");
  std::optional<core::password_hash> hash;
  if (exists(file)) {
    hash = read_hash(file, out, policy);
  } else {
    auto password = network::generate_password();
    generate(file, password + '\n');
    hash = network::hash_password(password);
  }
  if (!hash)
    return;
  auto is_known = out.has_password(hash->salt);
  // Both files may have the same new password.
  if (!is_known)
    out.passwords.insert(out.passwords.begin(), *hash);
  std::vector wanted{*hash};
  if (exists(x.old_password_file))
    if (auto old = read_hash(x.old_password_file, out, policy);
        old && old->salt != hash->salt)
      wanted.push_back(*old);
  // 'covey user alter' may have begun a rotation, which the file must not undo.
  auto lacks_newest = wanted.front().salt != out.passwords.front().salt
                      && wanted.back().salt != out.passwords.front().salt;
  if (!is_known || !(lacks_newest || x.old_password_file.value.empty()))
    out.passwords = wanted;
  else if (out.passwords.size() > 1)
    warnings_.push_back("user " + out.name
                        + " keeps a password that the description lacks; to "
                          "end a rotation, put the new password into "
                        + file.value + " and run 'covey user alter " + out.name
                        + " --drop-old-password'");
}

void user_secrets::take_access_keys(const described_user& x,
                                    const core::access_policy& policy,
                                    core::user& out) {
  const auto& file = x.access_key_file;
  auto old = exists(x.old_access_key_file)
               ? read_key(x.old_access_key_file, out, policy)
               : std::nullopt;
  // Moving the file to the name of the old one asks for a new key.
  auto is_rotating
    = old && has_key(out, *old) && old->id == out.access_keys.back().id;
  if (!exists(file) && !out.access_keys.empty() && !is_rotating)
    return warnings_.push_back((folder_ / file.value).string()
                               + " does not exist, so user " + out.name
                               + " keeps its access keys");
  auto key = exists(file) ? read_key(file, out, policy)
                          : network::generate_access_key();
  if (!key)
    return;
  if (!exists(file))
    generate(file, "AWS_ACCESS_KEY_ID=" + key->id
                     + "\nAWS_SECRET_ACCESS_KEY=" + key->secret + '\n');
  std::vector wanted{*key};
  if (old && old->id != key->id)
    wanted.insert(wanted.begin(), *old);
  // 'covey user alter' may have begun a rotation, which the file must not undo.
  auto is_known = has_key(out, *key);
  auto lacks_newest = is_known && wanted.front().id != out.access_keys.back().id
                      && wanted.back().id != out.access_keys.back().id;
  if (!is_known || !(lacks_newest || x.old_access_key_file.value.empty()))
    out.access_keys = wanted;
  else if (out.access_keys.size() > 1)
    warnings_.push_back("user " + out.name
                        + " keeps an access key that the description lacks; to "
                          "end a rotation, put the new key into "
                        + file.value + " and run 'covey user alter " + out.name
                        + " --drop-access-key ID'");
}

core::user user_secrets::complete(const described_user& x,
                                  const core::access_policy& policy) {
  const auto* current = policy.find(x.rights.name);
  auto result = x.rights;
  auto& keys = result.access_keys;
  if (current != nullptr) {
    result.passwords = current->passwords;
    keys = current->access_keys;
  }
  auto known_errors = errors_.lines.size();
  if (result.by_certificate && has_lost_certificate_login(policy, result.name))
    errors_.add(x.line,
                "a command has ended the logins of user " + result.name
                  + " by certificate; remove them from the description too, or "
                    "allow them again with 'covey user "
                  + (current != nullptr ? "alter " : "add ") + result.name
                  + " --certificate'");
  if (!x.password_file.value.empty())
    take_passwords(x, policy, result);
  else if (!x.has_password.value_or(has_usable_password(result)
                                    || x.access_key_file.value.empty()))
    result.passwords.clear();
  else if (x.has_password && result.passwords.empty())
    errors_.add(x.line,
                "user " + result.name
                  + " has no password in this cluster; add password-file");
  if (!x.access_key_file.value.empty()) {
    take_access_keys(x, policy, result);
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
