#define _GNU_SOURCE
#include "disk_model.h"

#include "crash_point.h"

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <ftw.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The model's own calls use this or the *at functions, which are not replaced.
 */
#define REAL(name)                                                             \
  ({                                                                           \
    static __typeof__(&name) found;                                            \
    found != NULL ? found : (found = dlsym(RTLD_NEXT, #name));                 \
  })

enum { lock_count = 64, sync_us = 500 };

struct range {
  off_t from;
  off_t to;
};

struct name {
  char text[32];
};

/* Null if the process runs only with crash points. */
static const char* root;
/* Directories; see disk_model.h. */
static int model, pins, data, dirty, names;
/* Never taken while a file lock is held. */
static pthread_mutex_t names_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_mutex_t file_locks[lock_count];

static void require(int holds, const char* what) {
  if (holds)
    return;
  fprintf(stderr, "the disk model cannot %s: %s\n", what, strerror(errno));
  abort();
}

static struct name name_of(ino_t inode) {
  struct name result;
  snprintf(result.text, sizeof(result.text), "%llu", (unsigned long long)inode);
  return result;
}

static struct name link_to(int file) {
  struct name result;
  snprintf(result.text, sizeof(result.text), "/proc/self/fd/%d", file);
  return result;
}

static int open_in(int directory, const char* name, int flags) {
  return openat(directory, name, flags | O_CLOEXEC, 0600);
}

static pthread_mutex_t* lock_file(ino_t inode) {
  pthread_mutex_t* result = &file_locks[inode % lock_count];
  pthread_mutex_lock(result);
  return result;
}

/* Also keeps the inode number from being reused. False if the file is gone. */
static int pin(int directory, const char* path, ino_t inode) {
  if (linkat(directory, path, pins, name_of(inode).text, AT_SYMLINK_FOLLOW) == 0
      || errno == EEXIST)
    return 1;
  require(errno == ENOENT, "link a file");
  return 0;
}

/* The caller holds the file's lock until it has made the change. */
static void mark_dirty(int file, ino_t inode, struct range changed) {
  if (!pin(AT_FDCWD, link_to(file).text, inode))
    return;
  int out = open_in(dirty, name_of(inode).text, O_WRONLY | O_CREAT | O_APPEND);
  require(write(out, &changed, sizeof(changed)) == sizeof(changed),
          "record a write");
  close(out);
}

static void copy_range(int from, int to, struct range x) {
  char bytes[32 << 10];
  while (x.from < x.to) {
    size_t left = (size_t)(x.to - x.from);
    ssize_t size
      = pread(from, bytes, left < sizeof(bytes) ? left : sizeof(bytes), x.from);
    if (size == 0)
      return;
    require(size > 0 && REAL(pwrite)(to, bytes, (size_t)size, x.from) == size,
            "copy a file");
    x.from += size;
  }
}

/* Makes the size durable, and either the dirty ranges or all bytes. */
static void sync_file(const char* path, ino_t inode, int whole) {
  pthread_mutex_t* lock = lock_file(inode);
  if (pin(AT_FDCWD, path, inode)) {
    struct name name = name_of(inode);
    int from = open_in(pins, name.text, O_RDONLY);
    int to = open_in(data, name.text, O_WRONLY | O_CREAT);
    int ranges = open_in(dirty, name.text, O_RDWR | O_CREAT);
    struct stat info;
    require(ranges >= 0 && fstat(from, &info) == 0, "open a file");
    struct range x = {0, whole ? info.st_size : 0};
    do
      copy_range(from, to, x);
    while (read(ranges, &x, sizeof(x)) == sizeof(x));
    require(REAL(ftruncate)(to, info.st_size) == 0
              && REAL(ftruncate)(ranges, 0) == 0,
            "resize a file");
    close(from);
    close(to);
    close(ranges);
  }
  pthread_mutex_unlock(lock);
}

static int is_listed(ino_t directory, ino_t file) {
  FILE* in = fdopen(open_in(names, name_of(directory).text, O_RDONLY), "r");
  require(in != NULL, "read a listing");
  int found = 0;
  for (unsigned long long x; !found && fscanf(in, "%llu %*[^\n]", &x) == 1;)
    found = x == file;
  fclose(in);
  return found;
}

/* Frees the files of a replaced listing that have been removed. Closes it. A file
   that another thread has removed during the sync is still in the new listing. */
static void release_removed_files(int listing, ino_t directory) {
  FILE* in = fdopen(listing, "r");
  require(in != NULL, "read a listing");
  for (unsigned long long inode; fscanf(in, "%llu %*[^\n]", &inode) == 1;) {
    struct name name = name_of(inode);
    pthread_mutex_t* lock = lock_file(inode);
    struct stat info;
    if (fstatat(pins, name.text, &info, 0) == 0 && info.st_nlink == 1
        && !is_listed(directory, inode)) {
      unlinkat(data, name.text, 0);
      unlinkat(dirty, name.text, 0);
      unlinkat(pins, name.text, 0);
    }
    pthread_mutex_unlock(lock);
  }
  fclose(in);
}

static void sync_directory(const char* path, ino_t inode) {
  pthread_mutex_lock(&names_lock);
  DIR* in = opendir(path);
  FILE* out = fdopen(open_in(model, "next", O_WRONLY | O_CREAT | O_TRUNC), "w");
  require(in != NULL && out != NULL, "list a directory");
  for (const struct dirent* x; (x = readdir(in)) != NULL;) {
    struct stat info;
    if (x->d_name[0] == '.' || fstatat(dirfd(in), x->d_name, &info, 0) != 0)
      continue;
    if (S_ISDIR(info.st_mode) || pin(dirfd(in), x->d_name, info.st_ino))
      fprintf(out, "%s %d %s\n", name_of(info.st_ino).text,
              S_ISDIR(info.st_mode), x->d_name);
  }
  closedir(in);
  int replaced = open_in(names, name_of(inode).text, O_RDONLY);
  require(fclose(out) == 0
            && renameat(model, "next", names, name_of(inode).text) == 0,
          "write a listing");
  if (replaced >= 0)
    release_removed_files(replaced, inode);
  pthread_mutex_unlock(&names_lock);
}

static int adopt(const char* path, const struct stat* info, int kind,
                 struct FTW* place) {
  if (path[place->base] == '.')
    return FTW_SKIP_SUBTREE;
  if (kind == FTW_D)
    sync_directory(path, info->st_ino);
  else
    sync_file(path, info->st_ino, 1);
  return FTW_CONTINUE;
}

static int make_directory(const char* suffix) {
  char path[PATH_MAX];
  snprintf(path, sizeof(path), "%s%s", root, suffix);
  mkdir(path, 0700);
  int result = open_in(AT_FDCWD, path, O_RDONLY | O_DIRECTORY);
  require(result >= 0, "create a directory");
  return result;
}

__attribute__((constructor)) static void start(void) {
  root = getenv(DISK_MODEL_ROOT);
  if (root == NULL)
    return;
  for (int i = 0; i < lock_count; ++i)
    pthread_mutex_init(&file_locks[i], NULL);
  pins = make_directory("/.pins");
  model = make_directory(".model");
  data = make_directory(".model/data");
  dirty = make_directory(".model/dirty");
  names = make_directory(".model/names");
  if (faccessat(model, "ready", F_OK, 0) == 0)
    return;
  require(nftw(root, adopt, 8, FTW_PHYS | FTW_ACTIONRETVAL) == 0
            && close(open_in(model, "ready", O_WRONLY | O_CREAT)) == 0,
          "copy the initial contents");
}

static void die_if_due(const char* call, const char* name) {
  static unsigned matches;
  int file = open_in(model, "kill-at", O_RDONLY);
  if (file < 0)
    return;
  char line[128] = {0};
  char calls[sizeof(line)];
  char files[sizeof(line)];
  unsigned count = 0;
  int is_due = read(file, line, sizeof(line) - 1) > 0
               && sscanf(line, "%s %s %u", calls, files, &count) == 3
               && fnmatch(calls, call, 0) == 0 && fnmatch(files, name, 0) == 0
               && __atomic_add_fetch(&matches, 1, __ATOMIC_RELAXED) == count;
  close(file);
  if (is_due) {
    unlinkat(model, "kill-at", 0);
    kill(getpid(), SIGKILL);
  }
}

/* May kill the process. True if `path` is on the modelled disk. */
static int before_call(const char* call, const char* path) {
  pass_crash_point(call, path);
  if (root == NULL)
    return 0;
  size_t length = strlen(root);
  if (strncmp(path, root, length) != 0
      || (path[length] != '/' && path[length] != 0))
    return 0;
  die_if_due(call, strrchr(path, '/') + 1);
  return 1;
}

/* The same for an open file; fills in `info` if the result is true. */
static int before_file_call(const char* call, int file, struct stat* info) {
  char path[PATH_MAX];
  ssize_t length = readlink(link_to(file).text, path, sizeof(path) - 1);
  path[length > 0 ? length : 0] = 0;
  return before_call(call, path) && fstat(file, info) == 0;
}

ssize_t pwrite(int file, const void* bytes, size_t size, off_t offset) {
  struct stat info;
  if (!before_file_call("write", file, &info))
    return REAL(pwrite)(file, bytes, size, offset);
  pthread_mutex_t* lock = lock_file(info.st_ino);
  mark_dirty(file, info.st_ino, (struct range){offset, offset + (off_t)size});
  ssize_t result = REAL(pwrite)(file, bytes, size, offset);
  pthread_mutex_unlock(lock);
  return result;
}

ssize_t pwrite64(int file, const void* bytes, size_t size, off64_t offset) {
  return pwrite(file, bytes, size, offset);
}

int ftruncate(int file, off_t size) {
  struct stat info;
  if (!before_file_call("truncate", file, &info))
    return REAL(ftruncate)(file, size);
  pthread_mutex_t* lock = lock_file(info.st_ino);
  mark_dirty(file, info.st_ino, (struct range){size, info.st_size});
  int result = REAL(ftruncate)(file, size);
  pthread_mutex_unlock(lock);
  return result;
}

static int sync_with(int (*real)(int), int file) {
  struct stat info;
  if (!before_file_call("sync", file, &info))
    return real(file);
  if (faccessat(model, "ignore-syncs", F_OK, 0) == 0)
    return 0;
  if (S_ISDIR(info.st_mode))
    sync_directory(link_to(file).text, info.st_ino);
  else
    sync_file(link_to(file).text, info.st_ino, 0);
  /* A sync takes time, and does not cover what other threads write meanwhile.
   */
  usleep(sync_us);
  return 0;
}

int fsync(int file) {
  return sync_with(REAL(fsync), file);
}

int fdatasync(int file) {
  return sync_with(REAL(fdatasync), file);
}

int open(const char* path, int flags, ...) {
  mode_t mode = 0;
  if ((flags & O_CREAT) != 0) {
    va_list rest;
    va_start(rest, flags);
    mode = va_arg(rest, mode_t);
    va_end(rest);
    before_call("create", path);
  }
  return REAL(open)(path, flags, mode);
}

/* The lock keeps the sync of a directory from seeing half of a rename. */
int rename(const char* from, const char* to) {
  before_call("rename", to);
  pthread_mutex_lock(&names_lock);
  int result = REAL(rename)(from, to);
  pthread_mutex_unlock(&names_lock);
  return result;
}

int unlink(const char* path) {
  before_call("unlink", path);
  return REAL(unlink)(path);
}

int remove(const char* path) {
  before_call("unlink", path);
  return REAL(remove)(path);
}
