// Builds a script's value from the items of a command's reply.

#pragma once

#include "covey/core/values/reply_sink.hpp"

#include <array>
#include <lua.hpp>

namespace covey::redis {

/// For scripts that use RESP2. The value is left on top of the stack. The
/// caller must keep allocations from failing, because a Lua error would skip
/// the destructors of the running command.
class lua_sink final : public core::reply_sink {
public:
  explicit lua_sink(lua_State* lua) : lua_(lua) {}

  void open(core::reply::kind what, size_t count) override;
  void add_bulk(std::string_view text) override;
  void add(const core::reply& x) override;

private:
  struct open_table {
    size_t filled = 0;
    size_t count = 0;
  };

  /// Moves the value on top of the stack into its table.
  void store();

  lua_State* lua_;
  /// No command nests its items deeper.
  std::array<open_table, 4> tables_{};
  size_t depth_ = 0;
};

} // namespace covey::redis
