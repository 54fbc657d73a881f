// Immutable bytes that can be passed on without copying.

#pragma once

#include "covey/core/base/check.hpp"

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace covey::core {

/// A range of a reference-counted buffer. Copies and slices share the buffer,
/// so the operations of a batch need only one. The buffer is freed with the
/// last range: use `str` to keep a small part for a long time.
class shared_bytes {
public:
  shared_bytes() = default;
  shared_bytes(std::string bytes) {
    if (bytes.empty())
      return;
    buffer_ = std::make_shared<const std::string>(std::move(bytes));
    range_ = *buffer_;
  }

  /// Empty after a move.
  std::string_view view() const {
    return buffer_ ? range_ : std::string_view{""};
  }
  std::string str() const {
    return std::string{view()};
  }
  size_t size() const {
    return view().size();
  }
  bool empty() const {
    return view().empty();
  }
  /// A range that shares this buffer. `part` must point into `view()`.
  shared_bytes slice(std::string_view part) const {
    if (part.empty())
      return {};
    COVEY_CHECK(part.data() >= view().data()
                && part.data() + part.size() <= view().data() + size());
    auto result = *this;
    result.range_ = part;
    return result;
  }

private:
  std::shared_ptr<const std::string> buffer_;
  std::string_view range_;
};

} // namespace covey::core
