#include "covey/actors/redis/base/function_index.hpp"

#include "covey/core/redis/arguments.hpp"
#include "covey/messages/network/digest.hpp"

namespace covey::redis {

function_index::function_index(std::string_view encoded)
  : catalog_(
    core::decode_function_catalog(encoded).value_or(core::function_catalog{})) {
  scripts_.reserve(catalog_.libraries.size());
  for (const auto& [name, library] : catalog_.libraries) {
    auto text = std::make_shared<const std::string>(library.script());
    auto& added = scripts_.emplace_back(script{network::sha1(*text), text});
    for (const auto& function : library.functions)
      functions_.emplace(core::lower(function.name),
                         callable{&added, &function});
  }
}

const function_index::callable*
function_index::find(std::string_view name) const {
  auto i = functions_.find(core::lower(name));
  return i != functions_.end() ? &i->second : nullptr;
}

} // namespace covey::redis
