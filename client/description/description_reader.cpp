// Reads the description of a cluster.

#include "covey/client/description/description.hpp"
#include "covey/core/base/name.hpp"
#include "covey/core/base/parsing.hpp"
#include "covey/core/cluster/access/retired_secrets.hpp"
#include "covey/core/cluster/ring/keyspace_options.hpp"

namespace covey::client {

namespace {

struct written_section {
  int line = 0;
  std::map<std::string, ini::file_entry> entries;
};

std::string unknown_entry(const std::string& key, const ini::text_list& known) {
  auto meant = ini::nearest(key, known);
  return key + " is unknown"
         + (meant.empty() ? "; 'covey describe' prints an example"
                          : "; did you mean " + meant + "?");
}

class description_reader {
public:
  explicit description_reader(description_errors& errors) : errors_(errors) {}

  cluster_description read(const ini::file_content& file) {
    for (auto& [header, section] : sections_of(file)) {
      std::string_view rest = header;
      auto group = core::take_until(rest, '.');
      if (header == "access")
        read_access(section);
      else if (group == "keyspaces" && !rest.empty())
        read_keyspace(name_of(rest, section, result_.keyspaces), section);
      else if (group == "users" && !rest.empty())
        read_user(name_of(rest, section, result_.users), section);
      else if (group == "settings" && !rest.empty())
        read_settings(std::string{rest}, section);
      else
        errors_.add(section.line,
                    "a description has only the sections [access], "
                    "[keyspaces.NAME], [users.NAME] and [settings.SECTION]");
    }
    return std::move(result_);
  }

private:
  std::map<std::string, written_section>
  sections_of(const ini::file_content& file) {
    std::map<std::string, written_section> result;
    const auto& all = file.sections;
    for (size_t i = 0; i < all.size(); ++i) {
      // The header [a.b] also opens the section a.
      auto is_parent = i + 1 < all.size() && all[i + 1].line == all[i].line;
      if (!is_parent
          && !result.emplace(all[i].name, written_section{all[i].line, {}})
                .second)
        errors_.add(all[i].line,
                    '[' + all[i].name + "] appears twice; keep one");
    }
    for (const auto& x : file.entries) {
      auto& section
        = result.emplace(x.section, written_section{x.line, {}}).first->second;
      if (!section.entries.emplace(x.key, x).second)
        errors_.add(x.line, x.key + " appears twice in its section; keep one");
    }
    return result;
  }

  template <class T>
  T value_of(const ini::file_entry& x) {
    if (const auto* value = std::get_if<T>(&x.value))
      return *value;
    errors_.add(x.line, x.key + " must be " + ini::kind_of(T{}) + ", not "
                          + ini::kind_of(x.value));
    return {};
  }

  template <class Map>
  std::string name_of(std::string_view header, written_section& section,
                      const Map& known) {
    auto entry = section.entries.extract("name");
    auto name
      = entry ? value_of<std::string>(entry.mapped()) : std::string{header};
    if (!core::is_name(name))
      errors_.add(
        section.line,
        "the name is invalid; use 1 to 64 characters from A-Z a-z 0-9 . _ -");
    else if (known.count(name) != 0)
      errors_.add(section.line, name + " has two sections; keep one");
    return name;
  }

  void read_access(const written_section& section) {
    for (const auto& [key, x] : section.entries) {
      result_.access_line = x.line;
      if (key == "enabled")
        result_.is_enforced = value_of<bool>(x);
      else
        errors_.add(x.line, unknown_entry(key, {"enabled"}));
    }
  }

  /// The nodes check the names and values.
  void read_settings(const std::string& name, const written_section& section) {
    for (const auto& [key, x] : section.entries) {
      auto text = std::holds_alternative<int64_t>(x.value)
                    ? ini::to_string(x.value)
                    : value_of<std::string>(x);
      result_.settings[(name + '.').append(key)]
        = {text == "default" ? "" : text, x.line};
    }
  }

  void read_serial_numbers(const ini::file_entry& x, described_user& out) {
    for (const auto& text : value_of<ini::text_list>(x))
      if (auto serial = core::canonical_serial(text))
        out.revoked_certificates.push_back(*serial);
      else
        errors_.add(x.line, ini::to_string(text)
                              + " is no serial number; 'openssl x509 -noout "
                                "-serial -in FILE' prints it after the =");
  }

  std::string option_value(const core::keyspace_option& option,
                           const ini::file_entry& x) {
    using kind = core::option_values::kind;
    const auto& values = option.values;
    if (values.is == kind::flag)
      return value_of<bool>(x) ? "on" : "off";
    const auto* number = std::get_if<int64_t>(&x.value);
    const auto* text = std::get_if<std::string>(&x.value);
    auto fits
      = values.is == kind::number
          ? number != nullptr && *number >= values.min && *number <= values.max
          : number != nullptr || text != nullptr;
    core::keyspace trial;
    if (fits
        && option.store(trial,
                        text != nullptr ? *text : ini::to_string(x.value)))
      return option.value_in(trial);
    errors_.add(
      x.line, (values.is == kind::level ? x.key + " must be a consistency level"
                                        : option.requirement())
                + ", not "
                + (fits || number != nullptr ? ini::to_string(x.value)
                                             : ini::kind_of(x.value)));
    return {};
  }

  void read_keyspace(const std::string& name, written_section& section) {
    auto& out = result_.keyspaces[name];
    out.line = section.line;
    ini::text_list keys;
    for (const auto& option : core::keyspace_options()) {
      keys.push_back(option.key);
      if (auto x = section.entries.extract(option.key))
        out.options[option.key]
          = {option_value(option, x.mapped()), x.mapped().line};
    }
    for (const auto& [key, x] : section.entries)
      errors_.add(x.line, unknown_entry(key, keys));
    if (auto i = out.options.find("serves"); i != out.options.end()) {
      const auto& [port, line] = i->second;
      if (!port.empty() && !ports_.emplace(port, name).second)
        errors_.add(line, "keyspace " + ports_[port] + " also serves " + port
                            + "; choose one of them");
    }
  }

  void read_grants(const ini::file_entry& x, core::user& out) {
    for (const auto& text : value_of<ini::text_list>(x)) {
      std::string_view rest = text;
      auto target = core::take_until(rest, '=');
      auto right = core::parse_right(rest);
      auto& grants = core::names_tables(target) ? out.table_grants : out.grants;
      if (!right || !grants.emplace(target, *right).second)
        errors_.add(
          x.line,
          "the grant " + ini::to_string(text)
            + " is invalid; write KEYSPACE=read, KEYSPACE=write or "
              "KEYSPACE=admin, once for each keyspace or KEYSPACE/TABLE");
    }
  }

  void read_user_entry(const ini::file_entry& x, described_user& out) {
    if (x.key == "role") {
      auto role = core::parse_role(value_of<std::string>(x));
      out.rights.role = role.value_or(core::cluster_role::none);
      if (!role)
        errors_.add(x.line, "role must be none, monitor or admin");
    } else if (x.key == "grants") {
      read_grants(x, out.rights);
    } else if (x.key == "certificate") {
      out.rights.by_certificate = value_of<bool>(x);
    } else if (x.key == "password" && std::holds_alternative<bool>(x.value)) {
      out.has_password = value_of<bool>(x);
    } else if (x.key == "password") {
      errors_.add(x.line, "a description holds no secrets; put the password in "
                          "a file, and name it in password-file");
    } else if (x.key == "access-keys") {
      out.access_key_ids = value_of<ini::text_list>(x);
    } else if (x.key == "password-file") {
      out.password_file = {value_of<std::string>(x), x.line};
    } else if (x.key == "access-key-file") {
      out.access_key_file = {value_of<std::string>(x), x.line};
    } else if (x.key == "old-password-file") {
      out.old_password_file = {value_of<std::string>(x), x.line};
    } else if (x.key == "old-access-key-file") {
      out.old_access_key_file = {value_of<std::string>(x), x.line};
    } else if (x.key == "revoked-certificates") {
      read_serial_numbers(x, out);
    } else {
      errors_.add(
        x.line,
        unknown_entry(x.key, {"role", "grants", "certificate", "password",
                              "access-keys", "password-file", "access-key-file",
                              "old-password-file", "old-access-key-file",
                              "revoked-certificates"}));
    }
  }

  void read_user(const std::string& name, const written_section& section) {
    auto& out = result_.users[name];
    out.line = section.line;
    out.rights.name = name;
    for (const auto& [key, x] : section.entries)
      read_user_entry(x, out);
    if (out.old_password_file.line != 0 && out.password_file.line == 0)
      errors_.add(out.old_password_file.line, "add password-file too");
    if (out.old_access_key_file.line != 0 && out.access_key_file.line == 0)
      errors_.add(out.old_access_key_file.line, "add access-key-file too");
  }

  description_errors& errors_;
  cluster_description result_;
  /// The keyspace of each.
  std::map<std::string, std::string> ports_;
};

} // namespace

cluster_description read_description(const ini::file_content& file,
                                     description_errors& errors) {
  if (file.error.empty())
    return description_reader{errors}.read(file);
  errors.add(0, file.error);
  return {};
}

} // namespace covey::client
