#include "covey/storage/failure.hpp"

#include <cerrno>
#include <system_error>

namespace covey::storage {

namespace {

failure judge(int code) {
  switch (code) {
    case EACCES:
    case EPERM:
      return {failure_kind::mend, "make the user that runs coveyd the owner of "
                                  "this path and its contents"};
    case EROFS:
      return {failure_kind::mend, "check the disk and remount it read-write"};
    case EMFILE:
      return {failure_kind::mend,
              "raise the open file limit for this process (ulimit -n)"};
    case EISDIR:
    case ENOTDIR:
    case ELOOP:
    case ENAMETOOLONG:
    case EEXIST:
    case EINVAL:
      return {failure_kind::mend,
              "check that the path is valid and has the expected file type"};
    case ENOSPC:
    case EDQUOT:
      return {failure_kind::passing,
              "free some disk space, then restart the node"};
    case ENFILE:
    case ENOMEM:
    case EAGAIN:
      return {failure_kind::passing, "free system resources or raise the "
                                     "process limits, then restart the node"};
    default:
      return {failure_kind::passing,
              "restart the node, and check the disk if the error persists"};
  }
}

} // namespace

const char* to_string(failure_kind x) {
  switch (x) {
    case failure_kind::old_layout:
      return "old_layout";
    case failure_kind::mend:
      return "mend";
    case failure_kind::passing:
      return "passing";
    case failure_kind::damage:
      return "damage";
  }
  return "invalid";
}

bool is_io_error(int code) {
  // File systems report a bad checksum or structure with the next two, and the
  // block layer a bad medium or integrity tag with the last two.
  return code == EIO || code == EBADMSG || code == EUCLEAN || code == ENODATA
         || code == EILSEQ;
}

std::string advise(const failure& x) {
  return x.kind == failure_kind::damage ? x.text + ": " + refill_advice
                                        : x.text;
}

failure unreadable_row(const std::string& row) {
  return {failure_kind::passing, "the system row " + row
                                   + " cannot be read: restart the node, and "
                                     "check the disk if the error persists"};
}

failure unknown_row(const std::string& row) {
  // Pages have checksums: it was written so.
  return {
    failure_kind::mend,
    "the system row " + row
      + " has an unsupported format: run the coveyd version that wrote it"};
}

failure unwritable_store() {
  return {failure_kind::passing,
          "cannot write to the store: check the disk, then restart the node"};
}

failure refused(const std::string& what, int code, const std::string& reason) {
  auto result = judge(code);
  result.text = what + " (" + reason + "): " + result.text;
  result.code = code;
  return result;
}

failure refused(const std::string& what, int code) {
  return refused(what, code, std::generic_category().message(code));
}

} // namespace covey::storage
