#include "covey/client/archive/s3_store.hpp"

#include "covey/client/archive/s3_client.hpp"
#include "covey/client/archive/temporary_file.hpp"
#include "covey/client/common/url.hpp"
#include "covey/core/base/parsing.hpp"

#include <cstring>
#include <pugixml.hpp>
#include <random>
#include <set>

namespace covey::client {

namespace {

class s3_store final : public object_store {
public:
  s3_store(const std::string& location, const s3_options& options)
    : object_store(location), service_(options) {
    auto rest = std::string_view{location}.substr(std::strlen("s3://"));
    bucket_ = core::take_until(rest, '/');
    prefix_ = rest.empty() ? "" : std::string{rest} + '/';
    bucket_path_ = options.is_virtual_host ? "" : '/' + url_escaped(bucket_);
  }

  std::string read(const std::string& name, uint64_t offset,
                   size_t bytes) override {
    auto range = "Range: bytes=" + std::to_string(offset) + '-'
                 + std::to_string(offset + bytes - 1);
    auto response
      = service_.send({"GET", target_of(name), {range}, nullptr, bytes});
    if (response.status == 416)
      return {};
    check(response, "read", name);
    // Status 200 has the whole object.
    if (response.status != 206)
      response.body.erase(0, offset);
    return std::move(response.body);
  }

  std::vector<std::string> list(const std::string& folder) override {
    auto prefix = prefix_ + (folder.empty() ? "" : folder + '/');
    std::set<std::string> names;
    for (std::string token;;) {
      auto response = service_.send(
        {"GET",
         bucket_path_ + "/?"
           + (token.empty() ? ""
                            : "continuation-token=" + url_escaped(token) + '&')
           + "delimiter=%2F&list-type=2&prefix=" + url_escaped(prefix)});
      // That code means that the endpoint has a path, and is reported below.
      if (response.code != "NoSuchKey")
        check(response, "list", folder);
      pugi::xml_document xml;
      auto is_valid
        = bool{xml.load_buffer(response.body.data(), response.body.size())};
      auto page = xml.child("ListBucketResult");
      check_bucket(page.child_value("Name"));
      for (auto [group, field] :
           {std::pair{"Contents", "Key"}, {"CommonPrefixes", "Prefix"}})
        for (auto entry : page.children(group)) {
          std::string_view key = entry.child_value(field);
          is_valid = is_valid && key.rfind(prefix, 0) == 0;
          key.remove_prefix(std::min(key.size(), prefix.size()));
          names.emplace(core::take_until(key, '/'));
        }
      auto has_more = page.child("IsTruncated").text().as_bool();
      auto previous
        = std::exchange(token, page.child_value("NextContinuationToken"));
      if (!is_valid || !page
          || (has_more && (token.empty() || token == previous)))
        throw tool_error{"cannot list '" + path_of(folder)
                         + "': the response is not a valid ListObjectsV2 "
                           "page; check --s3-endpoint"};
      // A console's "folder" is an object with an empty name.
      names.erase("");
      if (!has_more)
        return {names.begin(), names.end()};
    }
  }

  void write(const std::string& name, const std::string& bytes,
             bool replaces) override {
    auto copy = bytes;
    file_ptr file{::fmemopen(copy.data(), copy.size(), "rb")};
    s3_request request{"PUT", target_of(name), {}, file.get()};
    if (!replaces)
      request.headers = {"If-None-Match: *"};
    auto response = service_.send(request);
    // Without conditional writes, a reader still notices a forked chain.
    if (response.status == 501 && !replaces)
      return write(name, bytes, true);
    if (response.status != 412)
      return check(response, "write", name);
    // The response to an earlier attempt may have been lost.
    if (read(name, 0, bytes.size() + 1) != bytes)
      throw tool_error{"another 'covey backup' has written '" + path_of(name)
                         + "'; run only one for each location",
                       tool_error::kind::conflict};
  }

  file_ptr create(const std::string&) override {
    return create_temporary_file();
  }

  void commit(const std::string& name, std::FILE* file) override {
    flush_temporary_file(file);
    check(service_.send({"PUT", target_of(name), {}, file}), "write", name);
  }

  void remove(const std::string& name) override {
    if (auto response = service_.send({"DELETE", target_of(name)});
        response.code != "NoSuchKey")
      check(response, "delete", name);
  }

  bool lock(const std::string&) override {
    return false;
  }
  std::string stage(const std::string& folder) override {
    write(folder + unfinished_suffix, std::to_string(std::random_device{}()),
          false);
    if (list(folder).empty())
      return folder;
    publish(folder);
    throw tool_error{"another 'covey backup' has just written '"
                       + path_of(folder) + "'",
                     tool_error::kind::conflict};
  }
  void publish(const std::string& folder) override {
    remove(folder + unfinished_suffix);
  }

private:
  /// With --s3-virtual-host, the location's bucket is in no request.
  void check_bucket(const std::string& listed) const {
    if (bucket_path_.empty() && !listed.empty() && listed != bucket_)
      throw tool_error{"--s3-endpoint is that of bucket " + listed + ", not of "
                         + bucket_,
                       tool_error::kind::usage};
  }

  std::string target_of(const std::string& name) const {
    auto key = url_escaped(prefix_ + name);
    for (size_t at = 0; (at = key.find("%2F", at)) != std::string::npos;)
      key.replace(at, std::strlen("%2F"), "/");
    return bucket_path_ + '/' + key;
  }

  void check(const s3_response& x, const std::string& action,
             const std::string& name) const {
    if (!x.ok())
      throw tool_error{"cannot " + action + " '" + path_of(name)
                         + "': " + x.cause,
                       x.code == "NoSuchKey" ? tool_error::kind::missing
                                             : tool_error::kind::failed};
  }

  s3_client service_;
  std::string bucket_;
  std::string bucket_path_;
  std::string prefix_;
};

} // namespace

std::unique_ptr<object_store> open_bucket(std::string location,
                                          const s3_options& options) {
  auto chosen = options;
  for (auto [name, value] : {std::pair{"AWS_ENDPOINT_URL_S3", &chosen.endpoint},
                             {"AWS_ENDPOINT_URL", &chosen.endpoint},
                             {"AWS_REGION", &chosen.region},
                             {"AWS_DEFAULT_REGION", &chosen.region}})
    if (value->empty())
      *value = environment_value(name);
  if (chosen.endpoint.empty() || chosen.region.empty()) {
    auto profile = read_aws_profile(aws_profile_name());
    for (auto [name, value] : {std::pair{"endpoint_url", &chosen.endpoint},
                               {"region", &chosen.region}})
      if (value->empty())
        *value = profile[name];
  }
  if (chosen.region.empty())
    chosen.region = "us-east-1";
  for (auto* text : {&location, &chosen.endpoint})
    text->erase(text->find_last_not_of('/') + 1);
  if (location.size() < std::strlen("s3://b")
      || location.find("//", 4) != std::string::npos)
    throw tool_error{"the location must have the form s3://BUCKET/PREFIX",
                     tool_error::kind::usage};
  if (!parse_http_url(chosen.endpoint))
    throw tool_error{"give the URL of the S3 service with --s3-endpoint or "
                     "AWS_ENDPOINT_URL_S3, "
                     "such as https://s3."
                       + chosen.region + ".amazonaws.com",
                     tool_error::kind::usage};
  return std::make_unique<s3_store>(location, chosen);
}

} // namespace covey::client
