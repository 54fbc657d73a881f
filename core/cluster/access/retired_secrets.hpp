// The cluster's memory of passwords, access keys and certificates that were
// taken from their users.

#pragma once

#include "covey/core/cluster/access/access_policy.hpp"

namespace covey::core {

struct transport_identity;

/// Beyond these limits, the oldest secrets are forgotten. Each retired password
/// costs `covey apply` one slow hash when its user gets a new password.
inline constexpr size_t max_retired_per_user = 32;
inline constexpr size_t max_retired_secrets = 1024;
/// Revoked certificates are never forgotten, so further ones are refused.
inline constexpr size_t max_revoked_certificates = 1024;

/// How much of a retired password's hash a user who takes backups may see. That
/// recognizes the password, but also matches one in 65,536 of all others.
inline constexpr size_t disclosed_hash_bytes = 2;

/// For a user who is restored without secrets, because every user needs some
/// credentials. No known password has this hash.
password_hash unusable_password();
bool is_usable(const password_hash& x);
bool has_usable_password(const user& x);

/// Capital hexadecimal digits without leading zeros. Accepts the spellings of
/// OpenSSL, with or without colons. Nothing if `text` is no serial number.
std::optional<std::string> canonical_serial(std::string_view text);

/// Adds to `to.retired` the credentials that only `from` has. A description
/// states whether certificates identify a user, so without `is_command` that is
/// only remembered of a removed user, and a description may undo it.
void retire_secrets(const access_policy& from, access_policy& to,
                    bool is_command);

/// Whether a command has ended the user's logins by certificate.
bool has_lost_certificate_login(const access_policy& x, std::string_view user);

/// `x.retired` for a user without the role admin, who must not get a whole
/// hash. The hashes are cut to `disclosed_hash_bytes`, and to
/// nothing for an administrator or a removed user, who may have been one.
std::vector<retired_secret> disclosed_retired(const access_policy& x);
/// Whether `x` has the entry, perhaps with less of its hash.
bool remembers(const access_policy& x, const retired_secret& entry);
/// Adds the entries that `x` lacks, and completes hashes that were cut. Returns
/// why a certificate cannot be revoked, or nothing.
std::string add_retired(access_policy& x,
                        const std::vector<retired_secret>& entries);

/// Returns why the certificate cannot be revoked, or nothing.
std::string revoke_certificate(access_policy& x, const std::string& user,
                               std::string_view serial);
void clear_revoked_certificates(access_policy& x, const std::string& user);

bool is_revoked(const access_policy& x, std::string_view user,
                std::string_view serial);
/// Only a client's certificate can be revoked.
bool is_revoked(const access_policy& x, const transport_identity& peer);
/// Whether a certificate may be revoked in `to` and not in `from`.
bool revokes_more(const access_policy& from, const access_policy& to);
bool is_retired(const access_policy& x, const access_key& key);
/// The user's entries of one kind, oldest first.
std::vector<retired_secret> retired_of(const access_policy& x,
                                       std::string_view user,
                                       retired_secret::kind what);

/// The passwords that a user must not get: its own retired ones, and for a new
/// user, which may be a renamed one, the 8 that others have lost last.
std::vector<retired_secret> retired_passwords_for(const access_policy& x,
                                                  std::string_view user);
/// A user to whom `to` may give a retired secret, or nothing. Only a client
/// that has a new password can tell whether it is a retired one.
std::string user_with_doubtful_secret(const access_policy& from,
                                      const access_policy& to);

void write_retired(byte_writer& out, const std::vector<retired_secret>& xs);
/// False if the bytes are malformed.
bool read_retired(byte_reader& in, std::vector<retired_secret>& xs);

} // namespace covey::core
