#include "covey/client/backup/object_store.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <random>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

namespace covey::client {

namespace {

class directory_store final : public object_store {
public:
  using object_store::object_store;

  std::string read(const std::string& name, uint64_t offset,
                   size_t bytes) override {
    file_ptr file{std::fopen(path_of(name).c_str(), "rbe")};
    struct stat info {};
    if (!file || ::fstat(::fileno(file.get()), &info) != 0
        || ::fseeko(file.get(), static_cast<off_t>(offset), SEEK_SET) != 0)
      fail("read", name,
           errno == ENOENT ? kind::missing
           : errno == EMFILE || errno == ENFILE || errno == ENOMEM
             ? kind::failed
             : kind::damaged);
    auto size = static_cast<uint64_t>(info.st_size);
    std::string result(std::min<uint64_t>(bytes, size - std::min(size, offset)),
                       '\0');
    result.resize(std::fread(result.data(), 1, result.size(), file.get()));
    if (std::ferror(file.get()) != 0)
      fail("read", name, kind::damaged);
    return result;
  }

  std::vector<std::string> list(const std::string& folder) override {
    std::vector<std::string> result;
    std::error_code error;
    for (std::filesystem::directory_iterator i{path_of(folder), error}, end;
         i != end; i.increment(error))
      result.push_back(i->path().filename());
    errno = error.value();
    if (error && (folder.empty() || (errno != ENOENT && errno != ENOTDIR)))
      fail("read", folder, folder.empty() ? kind::missing : kind::failed);
    std::sort(result.begin(), result.end());
    return result;
  }

  void write(const std::string& name, const std::string& bytes,
             bool replaces) override {
    // An archiver and `covey backup` can try to write the same point.
    auto draft
      = name + (replaces ? "" : '.' + std::to_string(std::random_device{}()))
        + ".new";
    ::unlink(path_of(draft).c_str());
    auto file = create(draft);
    std::fwrite(bytes.data(), 1, bytes.size(), file.get());
    sync(draft, file.get());
    if (replaces)
      rename(draft, name);
    else
      rename_unless_taken(draft, name);
  }

  file_ptr create(const std::string& name) override {
    make_folders(parent_of(name));
    file_ptr result{std::fopen(path_of(name).c_str(), "wbxe")};
    if (!result)
      fail("write", name);
    ::fchmod(::fileno(result.get()), S_IRUSR | S_IWUSR);
    return result;
  }

  void commit(const std::string& name, std::FILE* file) override {
    sync(name, file);
    sync_folder(parent_of(name));
  }

  void remove(const std::string& name) override {
    if (std::remove(path_of(name).c_str()) != 0 && errno != ENOENT
        && errno != ENOTEMPTY)
      fail("delete", name);
  }

  bool lock(const std::string& folder) override {
    if (::mkdir(path_of().c_str(), S_IRWXU) != 0 && errno != EEXIST)
      fail("create", {}, kind::usage);
    make_folders(folder);
    lock_.reset(std::fopen((path_of(folder) + '/').c_str(), "re"));
    if (!lock_)
      fail("open", folder, kind::usage);
    if (::flock(::fileno(lock_.get()), LOCK_EX | LOCK_NB) != 0)
      throw tool_error{"another 'covey backup' or export is writing to '"
                       + path_of() + "'"};
    return true;
  }

  std::string stage(const std::string& folder) override {
    return folder + unfinished_suffix;
  }
  void publish(const std::string& folder) override {
    rename(folder + unfinished_suffix, folder);
  }

private:
  using kind = tool_error::kind;

  static std::string parent_of(const std::string& name) {
    return std::filesystem::path{name}.parent_path();
  }

  [[noreturn]] void fail(const char* action, const std::string& name,
                         kind why = kind::failed) const {
    std::string cause = std::strerror(errno);
    throw tool_error{std::string{"cannot "} + action + " '" + path_of(name)
                       + "': " + cause,
                     why};
  }

  /// Does not create the root, which may be a volume that is no longer mounted.
  void make_folders(const std::string& folder) const {
    if (folder.empty())
      return;
    make_folders(parent_of(folder));
    if (::mkdir(path_of(folder).c_str(), S_IRWXU) == 0)
      sync_folder(parent_of(folder));
    else if (errno != EEXIST)
      fail("create", folder);
  }

  void sync(const std::string& name, std::FILE* file) const {
    if (file == nullptr || std::fflush(file) != 0 || std::ferror(file) != 0
        || ::fsync(::fileno(file)) != 0)
      fail("write", name);
  }
  void sync_folder(const std::string& folder) const {
    sync(folder, file_ptr{std::fopen(path_of(folder).c_str(), "re")}.get());
  }
  void rename(const std::string& from, const std::string& to) const {
    if (::rename(path_of(from).c_str(), path_of(to).c_str()) != 0)
      fail("write", to);
    sync_folder(parent_of(to));
  }

  void rename_unless_taken(const std::string& from,
                           const std::string& to) const {
    auto is_linked = ::link(path_of(from).c_str(), path_of(to).c_str()) == 0;
    // Some file systems have no links.
    if (!is_linked && ::access(path_of(to).c_str(), F_OK) != 0)
      return rename(from, to);
    ::unlink(path_of(from).c_str());
    if (!is_linked)
      throw tool_error{"'" + path_of(to) + "' exists already", kind::conflict};
    sync_folder(parent_of(to));
  }

  file_ptr lock_;
};

} // namespace

void object_store::remove_all(const std::string& folder,
                              const std::string& prefix) {
  // A link may lead to files that are not ours.
  std::error_code ignored;
  if (std::filesystem::is_symlink(path_of(folder), ignored))
    return;
  for (const auto& name : list(folder))
    if (name.rfind(prefix, 0) == 0)
      remove((folder + '/').append(name));
  if (prefix.empty())
    remove(folder);
}

std::unique_ptr<object_store> open_directory(const std::string& path) {
  return std::make_unique<directory_store>(path);
}

} // namespace covey::client
