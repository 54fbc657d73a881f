// Interns Lua's long strings by a hash of all their bytes.
//
// Lua 5.1 hashes about 32 bytes of a string, so reading jobs that differ only
// in an ID takes quadratic time. The linker sends the interpreter's calls of
// luaS_newlstr here (--wrap in CMakeLists.txt).

#include "covey/core/base/hash.hpp"

#include <climits>
#include <cstring>
#include <lua.hpp>

static_assert(
  std::string_view{LUA_RELEASE} == "Lua 5.1.5",
  "the structures below repeat the private headers of that release");

namespace covey::redis::lua_strings {

/// Lua hashes all bytes of a shorter string.
constexpr size_t min_sampled_bytes = 32;
/// The two "white" bits of the garbage collector.
constexpr unsigned char white_bits = 3;

/// TString. The bytes and a zero follow.
struct string_header {
  string_header* next;
  unsigned char type;
  unsigned char marks;
  unsigned char reserved_word;
  unsigned int hash;
  size_t size;
};
static_assert(sizeof(string_header) % alignof(double) == 0);

/// The beginning of global_State.
struct global_state {
  struct {
    string_header** buckets;
    uint32_t used;
    int size;
  } strings;
  lua_Alloc allocate;
  void* allocator_data;
  unsigned char current_white;
};

/// The beginning of lua_State.
struct thread_state {
  void* next;
  unsigned char type;
  unsigned char marks;
  unsigned char status;
  void* top;
  void* base;
  global_state* global;
};

} // namespace covey::redis::lua_strings

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming)
extern "C" {

void* __real_luaS_newlstr(lua_State* lua, const char* text, size_t size);
void* luaM_realloc_(lua_State* lua, void* block, size_t before, size_t size);
void luaS_resize(lua_State* lua, int size);

void* __wrap_luaS_newlstr(lua_State* lua, const char* text, size_t size) {
  using namespace covey::redis::lua_strings;
  if (size < min_sampled_bytes || size > SIZE_MAX / 2)
    return __real_luaS_newlstr(lua, text, size);
  auto& global = *reinterpret_cast<thread_state*>(lua)->global;
  auto& table = global.strings;
  auto hash = static_cast<unsigned int>(covey::core::hash64({text, size}));
  auto bucket = [&]() -> string_header*& {
    return table.buckets[hash & static_cast<unsigned int>(table.size - 1)];
  };
  for (auto* x = bucket(); x != nullptr; x = x->next) {
    if (x->hash != hash || x->size != size
        || std::memcmp(x + 1, text, size) != 0)
      continue;
    // The collector has found it dead, but has not freed it yet.
    if ((x->marks & (global.current_white ^ white_bits) & white_bits) != 0)
      x->marks ^= white_bits;
    return x;
  }
  auto* x = static_cast<string_header*>(
    luaM_realloc_(lua, nullptr, 0, sizeof(string_header) + size + 1));
  *x = {bucket(),
        LUA_TSTRING,
        static_cast<unsigned char>(global.current_white & white_bits),
        0,
        hash,
        size};
  auto* bytes = reinterpret_cast<char*>(x + 1);
  std::memcpy(bytes, text, size);
  bytes[size] = '\0';
  bucket() = x;
  if (++table.used > static_cast<uint32_t>(table.size)
      && table.size < INT_MAX / 2)
    luaS_resize(lua, table.size * 2);
  return x;
}

} // extern "C"
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming)
