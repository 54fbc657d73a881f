#include "covey/client/import/import_files.hpp"

#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <unistd.h>

namespace covey::client {

namespace {

namespace fs = std::filesystem;

std::string cannot_open(const std::string& path, int error) {
  return "cannot open '" + path + "': " + std::strerror(error);
}

/// Whether `path` is this file, by whatever name. Devices take and give what
/// they like.
bool is_file(const std::string& path, const struct stat& file) {
  struct stat info {};
  return S_ISREG(file.st_mode) && ::stat(path.c_str(), &info) == 0
         && info.st_dev == file.st_dev && info.st_ino == file.st_ino;
}

bool is_file(const std::string& path, const std::string& other) {
  struct stat info {};
  return ::stat(other.c_str(), &info) == 0 && is_file(path, info);
}

/// The first import of a series: its log of acknowledgements will be written.
bool begins_log(const import_arguments& opts) {
  std::error_code ignored;
  return !opts.ack_log.empty() && !fs::exists(opts.skip_acked, ignored)
         && fs::weakly_canonical(opts.skip_acked, ignored)
              == fs::weakly_canonical(opts.ack_log, ignored);
}

} // namespace

import_files::~import_files() {
  if (input > STDIN_FILENO)
    ::close(input);
}

bool import_files::open_input(const std::string& path, std::string& why) {
  input
    = path == "-" ? STDIN_FILENO : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  struct stat info {};
  if (input < 0 || ::fstat(input, &info) != 0 || S_ISDIR(info.st_mode)) {
    why = cannot_open(path, input < 0 ? errno : EISDIR) + ". Check the path";
    return false;
  }
  if (S_ISREG(info.st_mode))
    input_bytes = static_cast<uint64_t>(info.st_size);
  return true;
}

bool import_files::open(const import_arguments& opts, std::string& why) {
  if (!open_input(opts.file, why))
    return false;
  struct stat read {};
  ::fstat(input, &read);
  for (const auto* written : {&opts.ack_log, &opts.rejects})
    if (!written->empty() && is_file(*written, read)) {
      why = "'" + *written + "' is the input file and was left unchanged. Give "
            + (written == &opts.rejects ? "--rejects" : "--ack-log")
            + " a different file";
      return false;
    }
  if (!opts.skip_acked.empty() && !begins_log(opts)
      && !acked.load(opts.skip_acked, why)) {
    why += ". Check --skip-acked";
    return false;
  }
  if (!opts.ack_log.empty() && !log.open(opts.ack_log, why)) {
    why += ". Check --ack-log";
    return false;
  }
  if (opts.rejects.empty())
    return true;
  for (const auto& other : {opts.ack_log, opts.skip_acked})
    if (!other.empty() && is_file(opts.rejects, other)) {
      why = "'" + opts.rejects
            + "' is the acknowledgement log. Give --rejects a different file";
      return false;
    }
  rejects.reset(std::fopen(opts.rejects.c_str(), "we"));
  if (rejects == nullptr)
    why = cannot_open(opts.rejects, errno) + ". Check --rejects";
  return rejects != nullptr;
}

} // namespace covey::client
