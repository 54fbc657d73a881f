// covey counter, map, set-add, set-remove, set-members, expire and persist.

#include "covey/client/command/commands.hpp"
#include "covey/client/command/value_output.hpp"
#include "covey/client/common/json_lines.hpp"
#include "covey/client/common/report.hpp"

#include <cstdio>

namespace covey::client {

namespace {

class mergeable_run {
public:
  mergeable_run(const options& opts, client& kv)
    : opts_(opts), kv_(kv),
      name_(opts.verb.empty() ? opts.command : opts.command + ' ' + opts.verb) {
    set_bytes(json_, "key", opts.key);
  }

  int run();

private:
  /// Prints the edit's number, which JSON calls `label`.
  int write(edit what, const char* label);
  int change_expiry(edit what, const char* why_not_applied);
  int report_write_error(const result& r) const;
  int read();
  int print_counter(const typed_value& value);
  int print_field(const typed_value& value);
  /// Prints the text, or the JSON object instead.
  int finish(const std::string& text) const;
  int stop(const std::string& why, int code) const;

  const options& opts_;
  client& kv_;
  std::string name_;
  nlohmann::ordered_json json_;
};

int mergeable_run::finish(const std::string& text) const {
  print(opts_.json ? json_text(json_) + '\n' : text);
  return exits::done;
}

int mergeable_run::stop(const std::string& why, int code) const {
  std::fprintf(stderr, "covey: %s: %s.\n", name_.c_str(), why.c_str());
  return code;
}

int mergeable_run::report_write_error(const result& r) const {
  if (r.code == errc::bad_message && !r.maybe_written)
    return report_not_written(name_, r.text, exits::rejected);
  return report(name_, {r.code, r.text, true, r.maybe_written});
}

int mergeable_run::write(edit what, const char* label) {
  auto r = kv_.apply(opts_.key, std::move(what), opts_.request);
  if (!r.ok())
    return report_write_error(r);
  json_[label] = r.number;
  json_["data_centre"] = r.data_centre;
  return finish(std::to_string(r.number) + '\n');
}

int mergeable_run::change_expiry(edit what, const char* why_not_applied) {
  auto how = opts_.request;
  how.time_to_live = {};
  auto r = kv_.apply(opts_.key, std::move(what), how);
  if (!r.ok())
    return report_write_error(r);
  if (!r.applied)
    return report_not_written(name_, why_not_applied, exits::not_found);
  json_["data_centre"] = r.data_centre;
  return finish({});
}

int mergeable_run::print_counter(const typed_value& value) {
  auto number = value.number();
  if (!number)
    return stop("the key holds a value that is not a 64-bit integer; read it "
                "with 'covey get'",
                exits::rejected);
  json_["value"] = *number;
  return finish(value.text + '\n');
}

int mergeable_run::print_field(const typed_value& value) {
  auto field = value.fields.find(opts_.elements.front());
  if (field == value.fields.end())
    return stop("not found: the map has no such field", exits::not_found);
  set_bytes(json_, "field", field->first);
  set_bytes(json_, "value", field->second);
  if (opts_.json)
    return finish({});
  print_bytes(field->second);
  return exits::done;
}

int mergeable_run::read() {
  auto how = opts_.request;
  if (!opts_.elements.empty())
    how.field = opts_.elements.front();
  auto r = kv_.get(opts_.key, how);
  if (!r.ok())
    return report(name_, {r.code, r.text, false, false});
  if (r.values.empty())
    return report_no_value(name_, opts_.request.keyspace);
  if (r.values.size() > 1)
    return stop("the key has siblings; read them with 'covey get --json'",
                exits::siblings);
  set_version_or_context(json_, r);
  json_["data_centre"] = r.data_centre;
  if (!r.expires_at_ms.empty())
    json_["expires_at_ms"] = r.expires_at_ms.front();
  typed_value value{r.values};
  if (opts_.command == "counter")
    return print_counter(value);
  auto is_map = opts_.command == "map";
  if (value.type != (is_map ? typed_value::kind::map : typed_value::kind::set))
    return stop(std::string{"the key holds a value that is not a "}
                  + (is_map ? "map" : "set") + "; read it with 'covey get'",
                exits::rejected);
  if (!opts_.elements.empty())
    return print_field(value);
  set_elements(json_, value);
  return finish(element_lines(value));
}

int mergeable_run::run() {
  const auto& words = opts_.elements;
  if (name_ == "counter add")
    return write(edit::increment(opts_.by), "value");
  if (name_ == "set-add")
    return write(edit::add_members(words), "added");
  if (name_ == "set-remove")
    return write(edit::remove_members(words), "removed");
  if (name_ == "map remove")
    return write(edit::remove_fields(words), "removed");
  if (name_ == "map increment")
    return write(edit::increment_field(words.front(), opts_.by), "value");
  if (name_ == "map set") {
    std::map<std::string, std::string> fields;
    for (size_t i = 0; i + 1 < words.size(); i += 2)
      fields[words[i]] = words[i + 1];
    return write(edit::set_fields(fields), "added");
  }
  if (name_ == "expire")
    return change_expiry(edit::expire(opts_.request.time_to_live),
                         "the key has no value");
  if (name_ == "persist")
    return change_expiry(edit::persist(),
                         "the key has no value or no time to live");
  return read();
}

} // namespace

int run_mergeable(const options& opts, client& kv) {
  return mergeable_run{opts, kv}.run();
}

} // namespace covey::client
