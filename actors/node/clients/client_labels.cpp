#include "covey/actors/node/clients/client_labels.hpp"

#include "covey/core/base/printable.hpp"

namespace covey {

void client_labels::set(client_label which, std::string_view text) {
  auto shown = core::printable_text(text, max_bytes);
  std::lock_guard<std::mutex> guard{mutex_};
  texts_[static_cast<size_t>(which)].swap(shown);
}

std::string client_labels::get(client_label which) const {
  std::lock_guard<std::mutex> guard{mutex_};
  return texts_[static_cast<size_t>(which)];
}

} // namespace covey
