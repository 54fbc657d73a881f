#include "covey/core/base/shared_bytes.hpp"

#include <new>

namespace covey::core {

shared_bytes::shared_bytes(std::string bytes) {
  if (bytes.empty())
    return;
  buffer_ = new (::operator new(sizeof(buffer))) buffer;
  buffer_->size = bytes.size();
  buffer_->adopted = std::move(bytes);
  range_ = buffer_->adopted;
}

shared_bytes shared_bytes::copy_of(std::string_view bytes) {
  shared_bytes result;
  if (bytes.empty())
    return result;
  auto* memory
    = static_cast<char*>(::operator new(sizeof(buffer) + bytes.size()));
  result.buffer_ = new (memory) buffer;
  result.buffer_->size = bytes.copy(memory + sizeof(buffer), bytes.size());
  result.range_ = {memory + sizeof(buffer), bytes.size()};
  return result;
}

shared_bytes shared_bytes::take(std::string& bytes) {
  if (bytes.capacity() > max_copied_bytes) {
    std::string large;
    large.swap(bytes);
    return {std::move(large)};
  }
  auto result = copy_of(bytes);
  bytes.clear();
  return result;
}

void shared_bytes::release(buffer* x) noexcept {
  // The only owner has nobody to race with, and saves the locked instruction.
  if (x->references.load(std::memory_order_acquire) != 1
      && x->references.fetch_sub(1, std::memory_order_acq_rel) != 1)
    return;
  x->~buffer();
  ::operator delete(x);
}

} // namespace covey::core
