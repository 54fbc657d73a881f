#include "covey/storage/engine.hpp"

namespace covey::storage {

const char* to_string(status x) {
  switch (x) {
    case status::ok:
      return "ok";
    case status::not_found:
      return "not_found";
    case status::disk_full:
      return "disk_full";
    case status::failed:
      return "failed";
    case status::damaged:
      return "damaged";
    case status::lost:
      return "lost";
  }
  return "invalid";
}

} // namespace covey::storage
