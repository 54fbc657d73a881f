#include "covey/storage/wiredtiger/metadata.hpp"

#include <algorithm>

namespace covey::storage {

namespace {

template <class Use>
int with_metadata_cursor(WT_SESSION* session, const char* config, Use use) {
  WT_CURSOR* cursor = nullptr;
  if (int code
      = session->open_cursor(session, "metadata:", nullptr, config, &cursor);
      code != 0)
    return code;
  int code = use(cursor);
  cursor->close(cursor);
  return code;
}

} // namespace

int visit_metadata(
  WT_SESSION* session,
  const std::function<void(const std::string&, std::string_view)>& visit) {
  return with_metadata_cursor(session, nullptr, [&](WT_CURSOR* cursor) {
    int code = 0;
    while (code == 0 && (code = cursor->next(cursor)) == 0) {
      const char* uri = nullptr;
      const char* config = nullptr;
      code = cursor->get_key(cursor, &uri);
      if (code == 0)
        code = cursor->get_value(cursor, &config);
      if (code == 0)
        visit(uri, config);
    }
    return code == WT_NOTFOUND ? 0 : code;
  });
}

int read_metadata(WT_SESSION* session, const std::string& uri,
                  std::string& config) {
  return with_metadata_cursor(session, nullptr, [&](WT_CURSOR* cursor) {
    cursor->set_key(cursor, uri.c_str());
    const char* found = nullptr;
    int code = cursor->search(cursor);
    if (code == 0)
      code = cursor->get_value(cursor, &found);
    if (code == 0)
      config = found;
    return code;
  });
}

int write_metadata(WT_SESSION* session, const std::string& uri,
                   const std::string& config) {
  return with_metadata_cursor(session, "readonly=false",
                              [&](WT_CURSOR* cursor) {
                                cursor->set_key(cursor, uri.c_str());
                                cursor->set_value(cursor, config.c_str());
                                return cursor->update(cursor);
                              });
}

std::vector<std::pair<std::string, std::string>>
parse_config(std::string_view config) {
  std::vector<std::pair<std::string, std::string>> result;
  WT_CONFIG_PARSER* parser = nullptr;
  if (config.empty()
      || wiredtiger_config_parser_open(nullptr, config.data(), config.size(),
                                       &parser)
           != 0)
    return result;
  WT_CONFIG_ITEM key{};
  WT_CONFIG_ITEM value{};
  while (parser->next(parser, &key, &value) == 0) {
    std::string text{value.str, value.len};
    if (value.type == WT_CONFIG_ITEM::WT_CONFIG_ITEM_STRING)
      text.insert(0, 1, '"').push_back('"');
    result.emplace_back(std::string{key.str, key.len}, std::move(text));
  }
  parser->close(parser);
  return result;
}

std::string config_value(std::string_view config, std::string_view key) {
  for (const auto& [name, value] : parse_config(config))
    if (name == key)
      return !value.empty() && value.front() == '"'
               ? value.substr(1, value.size() - 2)
               : value;
  return {};
}

std::string change_config(std::string_view config, std::string_view changes) {
  auto items = parse_config(config);
  for (auto& change : parse_config(changes)) {
    auto old = std::find_if(items.begin(), items.end(), [&](const auto& item) {
      return item.first == change.first;
    });
    if (old != items.end())
      *old = std::move(change);
    else
      items.push_back(std::move(change));
  }
  std::string result;
  for (const auto& [key, value] : items)
    result.append(result.empty() ? "" : ",")
      .append(key)
      .append("=")
      .append(value);
  return result;
}

} // namespace covey::storage
