#include "covey/client/migration/append_only_files.hpp"

#include "covey/core/redis/migration/aof_manifest.hpp"
#include "covey/messages/ini/text_file.hpp"

#include <cstring>
#include <fcntl.h>
#include <unistd.h>

namespace covey::client {

namespace {

namespace fs = std::filesystem;

/// Such as ".base.rdb".
std::string file_role(const fs::path& x) {
  return x.stem().extension().string() + x.extension().string();
}

std::vector<fs::path> find_manifests(const fs::path& path) {
  std::error_code error;
  if (!fs::is_directory(path, error))
    return {path};
  std::vector<fs::path> result;
  for (const auto& folder : {path, path / "appendonlydir"})
    for (fs::directory_iterator i{folder, error};
         !error && i != fs::directory_iterator{}; i.increment(error))
      if (i->path().extension() == ".manifest")
        result.push_back(i->path());
  return result;
}

} // namespace

append_only_files::~append_only_files() {
  for (const auto& [path, fd] : files)
    ::close(fd);
}

std::string append_only_files::open(const fs::path& path) {
  auto manifests = find_manifests(path);
  if (manifests.size() != 1)
    return "'" + path.string() + "' is a directory with "
           + (manifests.empty() ? "no append-only manifest"
                                : "several manifests")
           + "; give the path of a file";
  const auto& manifest = manifests.front();
  std::string why;
  auto text = ini::read_text_file(manifest.string(), why);
  if (!text)
    return why;
  auto names = core::migration::files_of_manifest(*text, why);
  if (names.empty())
    return "cannot use the manifest '" + manifest.string() + "': " + why;
  for (const auto& name : names) {
    auto file = (manifest.parent_path() / name).string();
    auto fd = ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0)
      return "cannot open '" + file + "': " + std::strerror(errno);
    files.emplace_back(file, fd);
  }
  return {};
}

bool is_part_of_directory(const fs::path& file) {
  return file_role(file) == ".base.aof" || file_role(file) == ".incr.aof";
}

bool has_only_empty_increments(const std::filesystem::path& file) {
  auto name_of = [](const fs::path& x) {
    return x.stem().stem().stem();
  };
  if (file_role(file) != ".base.rdb")
    return false;
  auto found = false;
  std::error_code error;
  for (fs::directory_iterator i{fs::absolute(file, error).parent_path(), error};
       !error && i != fs::directory_iterator{}; i.increment(error)) {
    const auto& other = i->path();
    if (name_of(other) != name_of(file) || other.filename() == file.filename())
      continue;
    // Another base file may be a later one.
    if (file_role(other) != ".incr.aof" || i->file_size(error) != 0)
      return false;
    found = true;
  }
  return found && !error;
}

} // namespace covey::client
