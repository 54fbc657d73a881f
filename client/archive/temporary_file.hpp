// Files without a name in $TMPDIR. Failures throw `tool_error`.

#pragma once

#include "covey/client/backup/object_store.hpp"

namespace covey::client {

/// It is open for writing and reading, and disappears when it is closed.
file_ptr create_temporary_file();
/// Reports the errors of all writes so far.
void flush_temporary_file(std::FILE* file);

} // namespace covey::client
