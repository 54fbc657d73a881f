// Reusable objects that callbacks and messages refer to by a number.

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace covey::core {

/// The base of the objects of a `slot_pool`.
struct pool_slot {
  /// 0 while the slot is free.
  uint64_t id = 0;
};

/// Slots stay in place, and are neither constructed nor cleared for each use:
/// `take` returns one as its last user has left it, with its buffers.
template <class Slot>
class slot_pool {
public:
  /// More free slots than this are destroyed.
  static constexpr size_t max_spare = 4096;

  /// `arguments` construct the slot if none is spare.
  template <class... Arguments>
  Slot& take(Arguments&... arguments) {
    if (spare_.empty())
      add(std::make_unique<Slot>(arguments...));
    auto index = spare_.back();
    spare_.pop_back();
    auto& result = *slots_[index];
    // The lowest bit of the count stays set, so no ID is 0.
    result.id = uint64_t{uses_ += 2} << 32 | index;
    return result;
  }
  /// Null once the slot has been released, even if it is in use again.
  Slot* find(uint64_t id) const {
    auto index = static_cast<uint32_t>(id);
    auto* x = index < slots_.size() ? slots_[index].get() : nullptr;
    return x != nullptr && x->id == id && id != 0 ? x : nullptr;
  }
  /// May destroy the slot.
  void release(Slot& x) {
    auto index = static_cast<uint32_t>(x.id);
    x.id = 0;
    if (spare_.size() < max_spare)
      return spare_.push_back(index);
    slots_[index].reset();
    vacant_.push_back(index);
  }
  /// Calls `f(slot)` for each slot in use. `f` may release that slot.
  template <class F>
  void each(F f) {
    for (auto& x : slots_)
      if (x != nullptr && x->id != 0)
        f(*x);
  }

private:
  void add(std::unique_ptr<Slot> x) {
    if (vacant_.empty()) {
      vacant_.push_back(static_cast<uint32_t>(slots_.size()));
      slots_.emplace_back();
    }
    spare_.push_back(vacant_.back());
    vacant_.pop_back();
    slots_[spare_.back()] = std::move(x);
  }

  std::vector<std::unique_ptr<Slot>> slots_;
  /// The indexes of free slots, and of destroyed ones.
  std::vector<uint32_t> spare_;
  std::vector<uint32_t> vacant_;
  uint32_t uses_ = 1;
};

} // namespace covey::core
