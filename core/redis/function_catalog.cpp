#include "covey/core/redis/function_catalog.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/text.hpp"
#include "covey/core/redis/resp_parser.hpp"

#include <algorithm>

namespace covey::core {

namespace {

// DO NOT CHANGE: stored.
constexpr uint8_t function_catalog_format = 1;

reply library_error(const std::string& before, std::string_view name = {},
                    const char* after = "") {
  return reply::error("ERR " + before + std::string{name.substr(0, 128)}
                      + after);
}

} // namespace

std::string function_library::script() const {
  return "#!lua library=" + std::to_string(id)
         + source.substr(std::min(source.find('\n'), source.size()));
}

bool is_library_name(std::string_view x) {
  return !x.empty() && std::all_of(x.begin(), x.end(), [](char c) {
    return c == '_' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z')
           || (c >= 'A' && c <= 'Z');
  });
}

reply read_library_header(function_library& x) {
  std::string_view source = x.source;
  if (source.substr(0, 2) != "#!")
    return library_error("Missing library metadata");
  auto end = source.find('\n');
  std::string header{source.substr(0, end)};
  // `split_line` accepts only a space after a closing quote.
  std::replace(header.begin(), header.end(), '\t', ' ');
  std::replace(header.begin(), header.end(), '\r', ' ');
  std::vector<std::string> words;
  if (end == std::string_view::npos || !split_line(header, words))
    return library_error("Invalid library metadata");
  auto engine = words.front().substr(2);
  std::optional<std::string_view> name;
  for (size_t i = 1; i < words.size(); ++i) {
    std::string_view option = words[i];
    if (lower(option.substr(0, 5)) != "name=")
      return library_error("Invalid metadata value given: ", option);
    if (name)
      return library_error(
        "Invalid metadata value, name argument was given multiple times");
    name = option.substr(5);
  }
  if (!name)
    return library_error("Library name was not given");
  if (!is_library_name(*name))
    return library_error(bad_library_name);
  x.name = *name;
  return lower(engine) == "lua"
           ? reply{}
           : library_error("Engine '", engine, "' not found");
}

reply function_catalog::add(const std::vector<function_library>& added,
                            conflict on_conflict) {
  auto next = libraries;
  for (const auto& x : added) {
    auto [old, is_new] = next.try_emplace(x.name, x);
    auto is_equal = old->second.source == x.source;
    if (!is_new && on_conflict != conflict::replace
        && (!is_equal || on_conflict == conflict::refuse))
      return library_error("Library '", x.name, "' already exists");
    if (!is_equal)
      old->second = x;
  }
  std::map<std::string, const function_library*> owners;
  size_t bytes = 0;
  for (const auto& [name, library] : next) {
    bytes += library.source.size();
    for (const auto& x : library.functions) {
      bytes += x.name.size() + x.description.value_or("").size();
      if (owners.emplace(lower(x.name), &library).first->second != &library)
        return library_error("Function ", x.name, " already exists");
    }
  }
  if (bytes > max_bytes || next.size() > max_libraries
      || owners.size() > max_functions)
    return library_error(
      "a database can have 1,000 libraries with 10,000 functions in 8 MB: "
      "delete some with FUNCTION DELETE");
  libraries = std::move(next);
  return {};
}

bool function_catalog::has_same_libraries(const function_catalog& other) const {
  return std::equal(libraries.begin(), libraries.end(), other.libraries.begin(),
                    other.libraries.end(), [](const auto& x, const auto& y) {
                      return x.second.source == y.second.source;
                    });
}

std::string encode(const function_catalog& x) {
  std::string result;
  if (x.libraries.empty())
    return result;
  byte_writer out{result};
  out.u64(x.version);
  out.u8(function_catalog_format);
  for (const auto& [name, library] : x.libraries) {
    out.bytes(name);
    out.bytes(library.source);
    out.u64(library.id);
    out.varint(library.functions.size());
    for (const auto& function : library.functions) {
      out.bytes(function.name);
      out.u8(function.flags);
      out.u8(function.description ? 1 : 0);
      out.bytes(function.description.value_or(""));
    }
  }
  return result;
}

std::optional<function_catalog>
decode_function_catalog(std::string_view bytes) {
  function_catalog result;
  if (bytes.empty())
    return result;
  byte_reader in{bytes};
  result.version = in.u64();
  if (in.u8() != function_catalog_format)
    return std::nullopt;
  size_t functions = 0;
  while (in.ok() && in.remaining() > 0) {
    function_library library{std::string{in.bytes()}, std::string{in.bytes()},
                             in.u64()};
    auto count = in.varint();
    functions += std::min<uint64_t>(count, UINT32_MAX);
    if (result.libraries.size() >= function_catalog::max_libraries
        || functions > 2 * function_catalog::max_functions)
      return std::nullopt;
    for (; count > 0 && in.ok(); --count) {
      auto& x = library.functions.emplace_back();
      x.name = in.bytes();
      x.flags = in.u8();
      auto has_description = in.u8() != 0;
      if (auto text = in.bytes(); has_description)
        x.description = text;
    }
    auto name = library.name;
    result.libraries.emplace(std::move(name), std::move(library));
  }
  return in.ok() ? std::optional{std::move(result)} : std::nullopt;
}

} // namespace covey::core
