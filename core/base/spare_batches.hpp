// The vectors in which actors pass batches to each other, and their reuse.

#pragma once

#include <cstddef>
#include <utility>
#include <vector>

namespace covey {

/// Empty vectors that the actors of one thread have received and consumed. They
/// become the next batches that these actors send.
template <class Item>
class spare_batches {
public:
  static constexpr size_t max_batch_bytes = 512 << 10;
  static constexpr size_t max_total_bytes = 1 << 20;

  static spare_batches& of_this_thread() {
    static thread_local spare_batches instance;
    return instance;
  }

  /// Without capacity if none is spare.
  std::vector<Item> take() {
    if (batches_.empty())
      return {};
    auto result = std::move(batches_.back());
    batches_.pop_back();
    total_bytes_ -= result.capacity() * sizeof(Item); // NOLINT(*-sizeof-*)
    return result;
  }
  void put(std::vector<Item> batch) {
    batch.clear();
    auto bytes = batch.capacity() * sizeof(Item); // NOLINT(*-sizeof-*)
    if (bytes == 0 || bytes > max_batch_bytes
        || total_bytes_ + bytes > max_total_bytes)
      return;
    total_bytes_ += bytes;
    batches_.push_back(std::move(batch));
  }

private:
  std::vector<std::vector<Item>> batches_;
  size_t total_bytes_ = 0;
};

template <class Item>
std::vector<Item> spare_batch() {
  return spare_batches<Item>::of_this_thread().take();
}

/// Destroys the items, and leaves `batch` empty and without capacity.
template <class Item>
void recycle(std::vector<Item>& batch) {
  if (batch.capacity() != 0)
    spare_batches<Item>::of_this_thread().put(std::exchange(batch, {}));
}

/// The first item takes a spare vector, so an idle batch holds no memory.
template <class Item, class From = Item>
Item& add_to_batch(std::vector<Item>& batch, From&& item) {
  if (batch.capacity() == 0)
    batch = spare_batch<Item>();
  return batch.emplace_back(std::forward<From>(item));
}

/// Adds a default-initialized item, for the caller to fill in. That costs less
/// than a move, and than `emplace_back()`, which first clears every byte.
template <class Item>
Item& add_to_batch(std::vector<Item>& batch) {
  // The conversion constructs its result directly in the vector.
  struct default_item {
    operator Item() const {
      Item result;
      return result;
    }
  };
  return add_to_batch(batch, default_item{});
}

} // namespace covey
