#include "covey/core/base/utf8.hpp"

#include <cstdint>
#include <unistr.h>

namespace covey::core {

bool is_utf8(std::string_view bytes) {
  return u8_check(reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size())
         == nullptr;
}

} // namespace covey::core
