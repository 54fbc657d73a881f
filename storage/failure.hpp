// Why a data directory cannot be used, and what follows for its node.

#pragma once

#include <cstdint>
#include <string>
#include <utility>

namespace covey::storage {

enum class failure_kind : uint8_t {
  /// Somebody has to change something first. What nobody has judged is this,
  /// since it neither moves data nor starts in a loop.
  mend,
  /// It may be over at the next start: a full disk, too little memory, an I/O
  /// error. `failure_log` tells when an I/O error is not.
  passing,
  /// The disk itself proves that data is missing or damaged. Only then may the
  /// node leave it aside and have others refill it.
  damage,
  /// The store has the layout of an earlier release. It opens after
  /// `data_directory::rewrite`.
  old_layout,
};

const char* to_string(failure_kind x);

struct failure {
  failure() = default;
  // Implicit: whatever has only a text for people is to be mended.
  failure(std::string what) : text(std::move(what)) {}
  failure(failure_kind k, std::string what) : kind(k), text(std::move(what)) {}

  bool empty() const {
    return text.empty();
  }

  failure_kind kind = failure_kind::mend;
  /// One line: what is wrong and, unless it is damage, what to do.
  std::string text;
  /// The errno value with which the system refused, if that is known.
  int code = 0;
};

/// Whether an errno value blames the disk or the file system's own structures,
/// and not a limit, a permission or a lack of space.
bool is_io_error(int code);

/// What to do about damage that the node cannot mend by itself.
inline constexpr const char* refill_advice
  = "if other replicas have this node's data, move the data directory aside "
    "and restart the node to rebuild it from them; otherwise keep the "
    "directory, because it may be the only copy";

/// The text, with the advice that damage needs.
std::string advise(const failure& x);

// Of the system table.
/// A row that the disk does not give.
failure unreadable_row(const std::string& row);
/// A row that was read, and has a form that is not known.
failure unknown_row(const std::string& row);
failure unwritable_store();

/// The system refused `what` with `code`, an errno value; `reason` says it in
/// words.
failure refused(const std::string& what, int code, const std::string& reason);
failure refused(const std::string& what, int code);

} // namespace covey::storage
