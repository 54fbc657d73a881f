// Gives the users of a description their passwords and access keys.

#pragma once

#include "covey/client/description/description.hpp"

#include <filesystem>

namespace covey::client {

/// A secret comes from its file, or else stays as the cluster has it. If
/// neither has one, a new one is generated for the file. A file with a retired
/// secret is an error.
class user_secrets {
public:
  /// Relative paths begin at `folder`.
  user_secrets(std::filesystem::path folder, description_errors& errors)
    : folder_(std::move(folder)), errors_(errors) {}

  /// `policy` is the cluster's present one.
  core::user complete(const described_user& x,
                      const core::access_policy& policy);

  /// The files to create, by path.
  const std::map<std::string, std::string>& generated() const {
    return generated_;
  }
  const std::vector<std::string>& warnings() const {
    return warnings_;
  }

private:
  /// Nothing after an error.
  std::optional<core::password_hash>
  read_hash(const described_option& file, const core::user& owner,
            const core::access_policy& policy);
  std::optional<core::access_key> read_key(const described_option& file,
                                           const core::user& owner,
                                           const core::access_policy& policy);
  void take_passwords(const described_user& x,
                      const core::access_policy& policy, core::user& out);
  void take_access_keys(const described_user& x,
                        const core::access_policy& policy, core::user& out);
  void refuse_retired(const described_option& file, const std::string& secret,
                      const std::string& user);
  bool exists(const described_option& file) const;
  void generate(const described_option& file, const std::string& text);

  std::filesystem::path folder_;
  description_errors& errors_;
  std::map<std::string, std::string> generated_;
  std::vector<std::string> warnings_;
};

} // namespace covey::client
