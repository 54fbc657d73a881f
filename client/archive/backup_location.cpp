#include "covey/client/archive/backup_location.hpp"

#include "covey/client/archive/s3_store.hpp"
#include "covey/core/base/bytes.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/base/sha256.hpp"
#include "covey/messages/network/password.hpp"

#include <algorithm>

namespace covey::client {

namespace {

// DO NOT CHANGE: encrypted manifests have these.
constexpr std::string_view encrypted_magic = "covey-e1";
constexpr size_t manifest_salt_bytes = 16;
constexpr size_t manifest_header_bytes = manifest_salt_bytes + 16;

constexpr size_t max_manifest_bytes = 256 << 20;

std::unique_ptr<object_store> open_store(const location_arguments& opts) {
  if (opts.directory.rfind("s3://", 0) == 0)
    return open_bucket(opts.directory, opts.s3);
  if (opts.directory.find("://") < opts.directory.find('/'))
    throw tool_error{
      "the location must be a directory or s3://BUCKET/PREFIX; give the "
      "service's URL with --s3-endpoint",
      tool_error::kind::usage};
  return open_directory(opts.directory);
}

} // namespace

backup_location::backup_location(const location_arguments& opts)
  : store_(open_store(opts)), password_(opts.encryption_key) {}

std::string backup_location::key_for(std::string_view header) {
  std::lock_guard<std::mutex> guard{mutex_};
  std::string salt{header.substr(0, manifest_salt_bytes)};
  auto& key = keys_[salt];
  if (key.empty())
    key = network::key_of_password(password_, salt);
  return std::string{core::view_of(core::hmac_sha256(key, header))};
}

std::string backup_location::decrypted(std::string bytes,
                                       const std::string& path) {
  using kind = tool_error::kind;
  core::byte_reader in{bytes};
  if (in.raw(encrypted_magic.size()) != encrypted_magic) {
    if (password_.empty())
      return bytes;
    // Throws for damage. A valid manifest may have been forged without the key.
    parse_manifest(bytes, path);
    throw tool_error{
      "'" + path
        + "' is not encrypted; omit --encryption-key-file, or use "
          "a separate location for encrypted backups",
      kind::usage};
  }
  if (password_.empty())
    throw tool_error{"'" + path + "' is encrypted; add --encryption-key-file",
                     kind::usage};
  auto checksum = in.u64();
  auto rest = in.raw(in.remaining());
  if (rest.size() < manifest_header_bytes || core::hash64(rest) != checksum)
    throw tool_error{"'" + path + "' is damaged: its checksum does not match",
                     kind::damaged};
  auto text = network::decrypt(rest.substr(manifest_header_bytes),
                               key_for(rest.substr(0, manifest_header_bytes)));
  if (!text)
    throw tool_error{
      "the key does not decrypt '" + path
        + "'; use the --encryption-key-file that it was written with",
      kind::usage};
  return std::move(*text);
}

backup_manifest backup_location::read(const std::string& name,
                                      const std::string& id) {
  auto path = store_->path_of(name);
  auto result = parse_manifest(
    decrypted(store_->read(name, 0, max_manifest_bytes), path), path);
  // Each backup is older than those that are based on it.
  if (result.id != id
      || (!result.base.empty()
          && (result.base >= id || !is_backup_id(result.base))))
    throw tool_error{"'" + path + "' contains a different backup",
                     tool_error::kind::damaged};
  result.folder = name.substr(0, name.rfind('/'));
  return result;
}

std::string backup_location::encrypted(const std::string& text) {
  if (password_.empty())
    return text;
  auto rest = network::secret_random_bytes(manifest_header_bytes);
  if (std::lock_guard<std::mutex> guard{mutex_}; !keys_.empty())
    rest.replace(0, manifest_salt_bytes, keys_.begin()->first);
  rest += network::encrypt_once(text, key_for(rest));
  std::string bytes{encrypted_magic};
  core::byte_writer{bytes}.u64(core::hash64(rest));
  return bytes + rest;
}

void backup_location::write(const std::string& name, const backup_manifest& x) {
  store_->write(name, encrypted(to_json(x)), false);
}

std::string backup_location::read_text(const std::string& name) {
  try {
    return decrypted(store_->read(name, 0, max_manifest_bytes),
                     store_->path_of(name));
  } catch (const tool_error& error) {
    if (!error.is_data_loss())
      throw;
    return {};
  }
}

void backup_location::write_text(const std::string& name,
                                 const std::string& text) {
  store_->write(name, encrypted(text), true);
}

part_target backup_location::target(const backup_manifest& backup,
                                    std::string folder,
                                    std::string stem) const {
  return {*store_, std::move(folder), std::move(stem),
          backup.is_checked ? row_format::compressed : row_format::with_parts,
          !password_.empty()};
}

std::vector<std::string> backup_location::backups() const {
  auto all = store_->list({});
  std::vector<std::string> result;
  std::copy_if(all.begin(), all.end(), std::back_inserter(result),
               [&all](const auto& name) {
                 return is_backup_id(name)
                        && !std::binary_search(all.begin(), all.end(),
                                               name + unfinished_suffix);
               });
  return result;
}

backup_chain backup_location::chain(const std::string& id, std::string& why) {
  backup_chain result;
  auto next = id;
  try {
    for (; !next.empty(); next = result.back().base)
      result.push_back(backup(next));
  } catch (const tool_error& error) {
    if (!error.is_data_loss())
      throw;
    why = error.what();
    if (store_->list(next).empty())
      why = "there is no backup " + next + " in '" + store_->path_of() + "'"
            + (result.empty() ? ""
                              : ", on which " + result.back().id + " is based");
  }
  std::reverse(result.begin(), result.end());
  return result;
}

} // namespace covey::client
