// Appending to a std::string without a call into the standard library.

#pragma once

#include <cstddef>
#include <string>

namespace covey::core {

#if defined(__GLIBCXX__) && _GLIBCXX_USE_CXX11_ABI

// C++17 cannot lengthen a string without also writing the new bytes, in a
// function that is not inlined. The ABI of libstdc++ has a private member that
// can, and an explicit instantiation may name private members. Folly's
// resizeWithoutInitialization works the same way.
void set_string_size(std::string& x, size_t size);

template <class PerUnit, void (std::string::*SetLength)(size_t)>
struct string_size_access {
  friend void set_string_size(std::string& x, size_t size) {
    (x.*SetLength)(size);
  }
};

namespace {
/// A program may instantiate a specialization explicitly only once.
struct this_translation_unit {};
} // namespace

template struct string_size_access<this_translation_unit,
                                   &std::string::_M_set_length>;

#else

inline void set_string_size(std::string& x, size_t size) {
  x.resize(size);
}

#endif

/// Lengthens `x` by `n` bytes, which the caller must then write, and returns
/// the first of them. Null, and no change, if the capacity is too small.
inline char* extend_in_place(std::string& x, size_t n) {
  auto size = x.size();
  if (size + n > x.capacity())
    return nullptr;
  auto* first = x.data();
  // Tells the compiler that the caller's test is the one above.
  if (first == nullptr)
    __builtin_unreachable();
  set_string_size(x, size + n);
  return first + size;
}

} // namespace covey::core
