#include "covey/client/backup/restore_note.hpp"

namespace covey::client {

std::string restore_note::read() const {
  try {
    auto text = store_.read(name_, 0, 256);
    return text.substr(0, text.find('\n'));
  } catch (const tool_error& error) {
    if (!error.is_data_loss())
      throw;
    return {};
  }
}

void restore_note::remove() const {
  try {
    store_.remove(name_);
  } catch (const tool_error&) {
    // The location may be read-only, and the restore has succeeded anyway.
  }
}

} // namespace covey::client
