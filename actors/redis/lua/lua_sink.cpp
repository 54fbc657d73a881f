#include "covey/actors/redis/lua/lua_sink.hpp"

#include "covey/actors/redis/lua/lua_values.hpp"

namespace covey::redis {

void lua_sink::open(core::reply::kind /*what*/, size_t count) {
  // A command fails at its limits before it has added more.
  constexpr size_t max_reserved_items = 1 << 20;
  lua_createtable(lua_, static_cast<int>(std::min(count, max_reserved_items)),
                  0);
  if (count == 0)
    store();
  else
    tables_.at(depth_++) = {0, count};
}

void lua_sink::add_bulk(std::string_view text) {
  push(lua_, text);
  store();
}

void lua_sink::add(const core::reply& x) {
  push(lua_, x, 2);
  store();
}

void lua_sink::store() {
  for (; depth_ > 0; --depth_) {
    auto& table = tables_[depth_ - 1];
    lua_rawseti(lua_, -2, static_cast<int>(++table.filled));
    if (table.filled < table.count)
      return;
  }
}

} // namespace covey::redis
