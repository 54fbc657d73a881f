/* Watches and holds reads of users' data, with LD_PRELOAD. Each read of a file
   named "run.*" or "rows.wt" appends the name of its thread to the file
   COVEY_READ_LOG, and then waits for as long as the file COVEY_READ_GATE
   exists. */

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

typedef ssize_t (*pread_function)(int, void*, size_t, off_t);

static int holds_data(int file) {
  char link[64];
  char path[512] = {0};
  snprintf(link, sizeof(link), "/proc/self/fd/%d", file);
  if (readlink(link, path, sizeof(path) - 1) <= 0)
    return 0;
  const char* name = strrchr(path, '/');
  return name != NULL
         && (strncmp(name, "/run.", 5) == 0 || strcmp(name, "/rows.wt") == 0);
}

static void log_thread(const char* path) {
  char name[17] = {0};
  prctl(PR_GET_NAME, name);
  int log = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (log < 0)
    abort();
  dprintf(log, "%s\n", name);
  close(log);
}

ssize_t pread(int file, void* bytes, size_t size, off_t offset) {
  const char* log = getenv("COVEY_READ_LOG");
  const char* gate = getenv("COVEY_READ_GATE");
  if (log != NULL && gate != NULL && holds_data(file)) {
    log_thread(log);
    while (access(gate, F_OK) == 0)
      usleep(1000);
  }
  pread_function real = __extension__(pread_function) dlsym(RTLD_NEXT, "pread");
  return real(file, bytes, size, offset);
}

ssize_t pread64(int file, void* bytes, size_t size, off64_t offset) {
  return pread(file, bytes, size, offset);
}
