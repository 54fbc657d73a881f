// The bytes of one string, where a store can read and write them in parts.

#pragma once

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

namespace covey::core {

class string_access {
public:
  virtual ~string_access() = default;

  virtual size_t size() const = 0;
  /// Returns fewer bytes where the string ends, and none after a failure.
  virtual std::string read(size_t offset, size_t count) = 0;
  /// Extends the string with zeros if necessary.
  virtual void write(size_t offset, std::string_view bytes) = 0;
};

/// For commands that only read. `bytes` must outlive it.
class viewed_string final : public string_access {
public:
  explicit viewed_string(std::string_view bytes) : bytes_(bytes) {}

  size_t size() const override {
    return bytes_.size();
  }
  std::string read(size_t offset, size_t count) override {
    return std::string{bytes_.substr(std::min(offset, size()), count)};
  }
  void write(size_t, std::string_view) override {
    COVEY_CHECK(!"a read has changed its value");
  }

private:
  std::string_view bytes_;
};

/// Overwrites a part of `text`, as `string_access::write` does.
inline void overwrite_part(std::string& text, size_t offset,
                           std::string_view bytes) {
  if (text.size() < offset + bytes.size())
    text.resize(offset + bytes.size());
  bytes.copy(text.data() + offset, bytes.size());
}

} // namespace covey::core
