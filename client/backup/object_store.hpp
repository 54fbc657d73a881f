// Where backups are stored: a directory, or a prefix in an S3 bucket.

#pragma once

#include "covey/client/common/tool_error.hpp"

#include <cstdint>
#include <cstdio>
#include <memory>
#include <vector>

namespace covey::client {

struct close_file {
  void operator()(std::FILE* file) const {
    std::fclose(file);
  }
};
using file_ptr = std::unique_ptr<std::FILE, close_file>;

/// While an entry with this suffix exists, the folder without it is incomplete.
inline constexpr const char* unfinished_suffix = ".unfinished";

/// Names are relative paths. Failures throw `tool_error`. Thread-safe.
class object_store {
public:
  explicit object_store(std::string root) : root_(std::move(root)) {}
  virtual ~object_store() = default;
  object_store(const object_store&) = delete;
  object_store& operator=(const object_store&) = delete;

  /// As the user would write it.
  std::string path_of(const std::string& name = {}) const {
    return name.empty() ? root_ : root_ + '/' + name;
  }

  /// Returns fewer bytes only at the end of the object.
  virtual std::string read(const std::string& name, uint64_t offset,
                           size_t bytes)
    = 0;
  /// The names of the folder's objects and subfolders, in order.
  virtual std::vector<std::string> list(const std::string& folder) = 0;
  /// Atomic and durable. Unless it `replaces`, an existing object is a
  /// conflict.
  virtual void write(const std::string& name, const std::string& bytes,
                     bool replaces)
    = 0;
  /// Begins a large object. It is durable once `commit` has returned.
  virtual file_ptr create(const std::string& name) = 0;
  virtual void commit(const std::string& name, std::FILE* file) = 0;
  /// Removes an object or an empty folder, if it exists.
  virtual void remove(const std::string& name) = 0;

  /// Creates the folder, and keeps other writers out of it. False if the store
  /// has no locks.
  virtual bool lock(const std::string& folder) = 0;
  /// Returns where to write the objects that `publish` shows in `folder`.
  virtual std::string stage(const std::string& folder) = 0;
  virtual void publish(const std::string& folder) = 0;

  /// Removes the folder's objects whose names begin with `prefix`, and without
  /// a prefix also the folder.
  void remove_all(const std::string& folder, const std::string& prefix = {});

private:
  std::string root_;
};

std::unique_ptr<object_store> open_directory(const std::string& path);

} // namespace covey::client
