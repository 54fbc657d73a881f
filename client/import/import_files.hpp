// What an import reads, and what it writes beside.

#pragma once

#include "covey/client/import/ack_log.hpp"
#include "covey/client/import/import_arguments.hpp"

#include <cstdio>
#include <memory>
#include <string>

namespace covey::client {

class import_files {
public:
  import_files() = default;
  ~import_files();
  import_files(const import_files&) = delete;
  import_files& operator=(const import_files&) = delete;

  /// Opens what `opts` names. Nothing is written to before all that is read is
  /// there, nor to any of that. False if it cannot, with the reason in `why`,
  /// and what to do about it.
  bool open(const import_arguments& opts, std::string& why);

  /// What is imported.
  int input = -1;
  /// Of a regular file; else 0.
  uint64_t input_bytes = 0;
  /// What --skip-acked says.
  acked_records acked;
  ack_log log;
  /// Null without --rejects.
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> rejects{nullptr, std::fclose};

private:
  bool open_input(const std::string& path, std::string& why);
};

} // namespace covey::client
