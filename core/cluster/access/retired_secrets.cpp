#include "covey/core/cluster/access/retired_secrets.hpp"

#include "covey/core/base/name.hpp"
#include "covey/core/base/sha256.hpp"
#include "covey/core/cluster/access/permissions.hpp"

#include <algorithm>
#include <cctype>

namespace covey::core {

namespace {

using retired_kind = retired_secret::kind;

/// RFC 5280 allows 20 bytes.
constexpr size_t max_serial_digits = 64;

/// The fingerprint of logins by certificate that a description has ended.
constexpr const char* ended_by_description = "description";

bool is_same_secret(const retired_secret& x, const retired_secret& y) {
  return x.what == y.what && x.user == y.user && x.hash.salt == y.hash.salt
         && x.fingerprint == y.fingerprint;
}

bool is_allowed_again(const access_policy& x, const retired_secret& entry) {
  const auto* owner = x.find(entry.user);
  return entry.what == retired_kind::certificate_login && owner != nullptr
         && owner->by_certificate;
}

std::string fingerprint_of(const access_key& key) {
  return std::string{view_of(sha256({key.id, key.secret}))};
}

template <class Predicate>
void forget_if(access_policy& x, Predicate applies) {
  x.retired.erase(std::remove_if(x.retired.begin(), x.retired.end(), applies),
                  x.retired.end());
}

void forget_oldest(access_policy& x) {
  std::map<std::string, size_t> by_user;
  size_t total = 0;
  std::vector<retired_secret> kept;
  for (auto i = x.retired.rbegin(); i != x.retired.rend(); ++i)
    if (i->what == retired_kind::certificate
        || (++by_user[i->user] <= max_retired_per_user
            && ++total <= max_retired_secrets))
      kept.push_back(*i);
  x.retired.assign(kept.rbegin(), kept.rend());
}

bool is_well_formed(const retired_secret& x) {
  if (!is_name(x.user) || x.what > retired_kind::certificate)
    return false;
  if (x.what == retired_kind::certificate)
    return canonical_serial(x.fingerprint) == x.fingerprint;
  return x.hash.iterations <= password_hash::max_iterations;
}

} // namespace

password_hash unusable_password() {
  return {password_hash::usual_iterations,
          std::string(password_hash::salt_bytes, '\0'),
          std::string(password_hash::key_bytes, '\0')};
}

bool is_usable(const password_hash& x) {
  return x.key != unusable_password().key;
}

bool has_usable_password(const user& x) {
  return std::any_of(x.passwords.begin(), x.passwords.end(), is_usable);
}

std::optional<std::string> canonical_serial(std::string_view text) {
  std::string result;
  for (unsigned char c : text)
    if (std::isxdigit(c) != 0)
      result += static_cast<char>(std::toupper(c));
    else if (c != ':')
      return std::nullopt;
  if (result.empty() || result.size() > max_serial_digits)
    return std::nullopt;
  return result.substr(
    std::min(result.find_first_not_of('0'), result.size() - 1));
}

void retire_secrets(const access_policy& from, access_policy& to,
                    bool is_command) {
  const user removed;
  for (const auto& old : from.users) {
    const auto* found = to.find(old.name);
    const auto& now = found != nullptr ? *found : removed;
    for (const auto& hash : old.passwords)
      if (is_usable(hash) && !now.has_password(hash.salt)
          && !remembers(to, {retired_kind::password, old.name, hash}))
        to.retired.push_back({retired_kind::password, old.name, hash});
    for (const auto& key : old.access_keys)
      if (const auto* kept = now.find_key(key.id);
          kept == nullptr || kept->secret != key.secret)
        to.retired.push_back(
          {retired_kind::access_key, old.name, {}, fingerprint_of(key)});
    if (old.by_certificate && !now.by_certificate
        && (is_command || found == nullptr))
      to.retired.push_back({retired_kind::certificate_login,
                            old.name,
                            {},
                            is_command ? "" : ended_by_description});
  }
  forget_if(to, [&to](const retired_secret& x) {
    return is_allowed_again(to, x);
  });
  forget_oldest(to);
}

bool has_lost_certificate_login(const access_policy& x, std::string_view user) {
  return remembers(x, {retired_kind::certificate_login, std::string{user}});
}

std::vector<retired_secret> disclosed_retired(const access_policy& x) {
  std::vector<retired_secret> result;
  for (auto entry : x.retired) {
    if (!is_usable(entry.hash))
      continue;
    const auto* owner = x.find(entry.user);
    auto is_ordinary = owner != nullptr && owner->role != cluster_role::admin;
    entry.hash.key.erase(
      std::min(entry.hash.key.size(), is_ordinary ? disclosed_hash_bytes : 0));
    result.push_back(std::move(entry));
  }
  return result;
}

bool remembers(const access_policy& x, const retired_secret& entry) {
  return std::any_of(x.retired.begin(), x.retired.end(), [&](const auto& y) {
    return is_same_secret(y, entry);
  });
}

std::string add_retired(access_policy& x,
                        const std::vector<retired_secret>& entries) {
  for (const auto& entry : entries) {
    auto known
      = std::find_if(x.retired.begin(), x.retired.end(), [&](const auto& y) {
          return is_same_secret(y, entry);
        });
    if (known != x.retired.end()) {
      if (known->hash.key.size() < entry.hash.key.size())
        known->hash = entry.hash;
    } else if (entry.what == retired_kind::certificate) {
      if (auto error = revoke_certificate(x, entry.user, entry.fingerprint);
          !error.empty())
        return error;
    } else if (!is_allowed_again(x, entry)) {
      x.retired.push_back(entry);
    }
  }
  forget_oldest(x);
  return {};
}

std::string revoke_certificate(access_policy& x, const std::string& user,
                               std::string_view serial) {
  auto digits = canonical_serial(serial);
  if (!digits || !is_name(user))
    return "a revoked certificate needs a user and a hexadecimal serial number";
  if (is_revoked(x, user, *digits))
    return {};
  auto count
    = std::count_if(x.retired.begin(), x.retired.end(), [](const auto& entry) {
        return entry.what == retired_kind::certificate;
      });
  if (static_cast<size_t>(count) >= max_revoked_certificates)
    return "the cluster can remember only "
           + std::to_string(max_revoked_certificates)
           + " revoked certificates; once those of a user have expired, run "
             "'covey user alter NAME --clear-revoked-certificates'";
  x.retired.push_back({retired_kind::certificate, user, {}, *digits});
  return {};
}

void clear_revoked_certificates(access_policy& x, const std::string& user) {
  forget_if(x, [&user](const retired_secret& entry) {
    return entry.what == retired_kind::certificate && entry.user == user;
  });
}

bool is_revoked(const access_policy& x, std::string_view user,
                std::string_view serial) {
  return std::any_of(x.retired.begin(), x.retired.end(), [&](const auto& y) {
    return y.what == retired_kind::certificate && y.fingerprint == serial
           && y.user == user;
  });
}

bool is_revoked(const access_policy& x, const transport_identity& peer) {
  return peer.what == transport_identity::kind::client_certificate
         && is_revoked(x, peer.name, peer.serial);
}

bool revokes_more(const access_policy& from, const access_policy& to) {
  auto is_certificate = [](const retired_secret& x) {
    return x.what == retired_kind::certificate;
  };
  // New entries come last.
  auto newest
    = std::find_if(to.retired.rbegin(), to.retired.rend(), is_certificate);
  auto count = [&](const access_policy& x) {
    return std::count_if(x.retired.begin(), x.retired.end(), is_certificate);
  };
  return newest != to.retired.rend()
         && (count(to) > count(from) || !remembers(from, *newest));
}

bool is_retired(const access_policy& x, const access_key& key) {
  auto wanted = fingerprint_of(key);
  return std::any_of(x.retired.begin(), x.retired.end(), [&](const auto& y) {
    return y.what == retired_kind::access_key && y.fingerprint == wanted;
  });
}

std::vector<retired_secret> retired_of(const access_policy& x,
                                       std::string_view user,
                                       retired_secret::kind what) {
  std::vector<retired_secret> result;
  for (const auto& entry : x.retired)
    if (entry.what == what && entry.user == user)
      result.push_back(entry);
  return result;
}

std::vector<retired_secret> retired_passwords_for(const access_policy& x,
                                                  std::string_view user) {
  auto result = retired_of(x, user, retired_kind::password);
  auto wanted = result.size() + (x.find(user) == nullptr ? 8 : 0);
  for (auto i = x.retired.rbegin();
       i != x.retired.rend() && result.size() < wanted; ++i)
    if (i->what == retired_kind::password && i->user != user
        && !i->hash.key.empty())
      result.push_back(*i);
  return result;
}

std::string user_with_doubtful_secret(const access_policy& from,
                                      const access_policy& to) {
  const user absent;
  for (const auto& x : to.users) {
    const auto* found = from.find(x.name);
    const auto& old = found != nullptr ? *found : absent;
    for (const auto& hash : x.passwords)
      if (!old.has_password(hash.salt)
          && !retired_of(from, x.name, retired_kind::password).empty())
        return x.name;
    for (const auto& key : x.access_keys)
      if (old.find_key(key.id) == nullptr && is_retired(from, key))
        return x.name;
    if (x.by_certificate && has_lost_certificate_login(from, x.name))
      return x.name;
  }
  return {};
}

void write_retired(byte_writer& out, const std::vector<retired_secret>& xs) {
  out.varint(xs.size());
  for (const auto& x : xs) {
    out.u8(static_cast<uint8_t>(x.what));
    out.bytes(x.user);
    if (x.what == retired_kind::password) {
      out.u32(x.hash.iterations);
      out.bytes(x.hash.salt);
      out.bytes(x.hash.key);
    } else {
      out.bytes(x.fingerprint);
    }
  }
}

bool read_retired(byte_reader& in, std::vector<retired_secret>& xs) {
  auto count = in.varint();
  if (count > max_retired_secrets + max_revoked_certificates)
    return false;
  for (; count > 0 && in.ok(); --count) {
    auto& x = xs.emplace_back();
    x.what = static_cast<retired_kind>(in.u8());
    x.user = in.bytes();
    if (x.what == retired_kind::password) {
      x.hash.iterations = in.u32();
      x.hash.salt = in.bytes();
      x.hash.key = in.bytes();
    } else {
      x.fingerprint = in.bytes();
    }
  }
  return in.ok() && std::all_of(xs.begin(), xs.end(), is_well_formed);
}

} // namespace covey::core
