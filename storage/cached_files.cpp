#include "covey/storage/cached_files.hpp"

#include <fcntl.h>
#include <filesystem>
#include <sys/mman.h>
#include <unistd.h>
#include <utility>

namespace covey::storage {

namespace {

constexpr int checks_between_loads = 10;
/// The kernel may shorten a larger request to read ahead.
constexpr size_t load_bytes = 128 << 10;

/// The offsets of the parts of `load_bytes` that the page cache lacks pages of.
std::vector<size_t> missing_parts(int file, size_t size) {
  auto page_bytes = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  // If a call fails, all pages count as missing.
  std::vector<unsigned char> pages((size + page_bytes - 1) / page_bytes);
  auto* map = ::mmap(nullptr, size, PROT_NONE, MAP_SHARED, file, 0);
  if (map != MAP_FAILED) {
    ::mincore(map, size, pages.data());
    ::munmap(map, size);
  }
  std::vector<size_t> result;
  for (size_t i = 0; i < pages.size(); ++i) {
    auto part = i * page_bytes / load_bytes * load_bytes;
    if ((pages[i] & 1U) == 0 && (result.empty() || result.back() != part))
      result.push_back(part);
  }
  return result;
}

uint64_t size_or_zero(const std::string& path) {
  std::error_code code;
  auto size = std::filesystem::file_size(path, code);
  return code ? 0 : size;
}

} // namespace

cached_files::cached_files(std::string directory,
                           std::vector<std::string> prefixes,
                           uint64_t max_bytes)
  : directory_(std::move(directory)), prefixes_(std::move(prefixes)),
    max_bytes_(max_bytes) {
  check(false);
  worker_.start("covey.cache", [this] {
    auto may_load = checks_before_load_ == 0;
    if (check(may_load) && may_load)
      checks_before_load_ = checks_between_loads;
    else if (!may_load)
      --checks_before_load_;
    return false;
  });
}

std::vector<std::string> cached_files::list_paths() const {
  std::vector<std::string> result;
  std::error_code code;
  for (std::filesystem::directory_iterator i{directory_, code}, end; i != end;
       i.increment(code))
    for (const auto& prefix : prefixes_)
      if (i->path().filename().native().rfind(prefix, 0) == 0)
        result.push_back(i->path().string());
  return result;
}

bool cached_files::check(bool may_load) {
  auto paths = list_paths();
  uint64_t total = 0;
  for (const auto& path : paths)
    total += size_or_zero(path);
  if (total > max_bytes_) {
    are_cached_ = false;
    return false;
  }
  auto lacks_parts = false;
  for (const auto& path : paths) {
    int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0)
      continue;
    for (auto offset : missing_parts(file, size_or_zero(path))) {
      lacks_parts = true;
      are_cached_ = false;
      if (may_load && !worker_.stopping())
        ::readahead(file, static_cast<off_t>(offset), load_bytes);
    }
    ::close(file);
  }
  are_cached_ = !lacks_parts;
  return lacks_parts;
}

} // namespace covey::storage
