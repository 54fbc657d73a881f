// What one connection may do. Every port uses these rules.

#pragma once

#include "covey/core/cluster/access/access_policy.hpp"

#include <string>
#include <string_view>

namespace covey::core {

/// What TLS has established about the other end of a connection.
struct transport_identity {
  enum class kind : uint8_t {
    plaintext,
    /// TLS without a client certificate. Such a connection needs a password
    /// even while access control is off.
    anonymous,
    client_certificate,
    /// A certificate that is also valid for a server.
    node_certificate,
  };

  kind what = kind::plaintext;
  /// The common name of the certificate.
  std::string name;
  /// Of the certificate, as `canonical_serial` spells it.
  std::string serial{};
};

/// A renewed certificate has the same identity.
inline bool operator==(const transport_identity& x,
                       const transport_identity& y) {
  return x.what == y.what && x.name == y.name;
}

/// A password that has been verified.
struct verified_login {
  /// Empty: there was no login.
  std::string user;
  /// Of the password, so that the login ends when the password is dropped.
  std::string salt;
};

/// A login replaces the identity of the certificate.
struct credentials {
  transport_identity transport;
  verified_login login;

  bool is_node() const {
    return transport.what == transport_identity::kind::node_certificate;
  }
  /// The login's user or the certificate's name; empty without either.
  const std::string& name() const {
    return login.user.empty() ? transport.name : login.user;
  }
  /// For logs and errors: "user app", "node n1", "an anonymous client".
  std::string describe() const;
};

/// Refers to the policy, and must not outlive it.
class permissions {
public:
  /// May do nothing.
  permissions() = default;
  permissions(const access_policy& policy, const credentials& who);
  static permissions unrestricted();

  /// Whether the connection may do more than log in.
  bool is_known() const {
    return unrestricted_ || user_ != nullptr;
  }
  /// True for nodes, and for everyone else while access control is off.
  bool is_unrestricted() const {
    return unrestricted_;
  }
  bool has(cluster_role role) const;
  bool has(keyspace_right right, std::string_view keyspace) const;
  /// Whether a connection must be closed when its permissions change from
  /// `before` to these: its credentials or one of its rights were revoked.
  /// Switching access control on closes only connections without a user.
  bool revokes(const permissions& before) const;

private:
  bool unrestricted_ = false;
  const user* user_ = nullptr;
};

// The text of a refusal, which says what is missing and what to do.

std::string refusal(const credentials& who, const permissions& has,
                    cluster_role needed);
std::string refusal(const credentials& who, const permissions& has,
                    keyspace_right needed, std::string_view keyspace);

} // namespace covey::core
