// A small object beside the backups that records how far a restore is
// (docs/internals/format/backup.md).

#pragma once

#include "covey/client/backup/object_store.hpp"

namespace covey::client {

/// Failures throw `tool_error`.
class restore_note {
public:
  restore_note(object_store& store, std::string name)
    : store_(store), name_(std::move(name)) {}

  /// Empty if there is no note.
  std::string read() const;
  void write(const std::string& line) const {
    store_.write(name_, line + '\n', true);
  }
  /// Ignores failures.
  void remove() const;

private:
  object_store& store_;
  std::string name_;
};

} // namespace covey::client
