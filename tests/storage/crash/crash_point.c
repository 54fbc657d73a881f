#define _GNU_SOURCE
#include "crash_point.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

enum { call_count = 6, kind_count = 8 };

static const char* const calls[call_count]
  = {"create", "write", "sync", "rename", "unlink", "truncate"};
/* Prefixes of file names. */
static const char* const kinds[kind_count]
  = {"run", "log", "data", "LAYOUT", "MARKERS", "WiredTigerLog",
     "WiredTiger.", "system"};
static __thread unsigned passed[call_count][kind_count];

static int index_of(const char* name, const char* const* prefixes, int count) {
  for (int i = 0; i < count; ++i)
    if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
      return i;
  return -1;
}

static void trace(const char* point) {
  const char* path = getenv(CRASH_POINT_TRACE);
  if (path == NULL)
    return;
  int file
    = openat(AT_FDCWD, path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (file < 0 || dprintf(file, "%s\n", point) < 0)
    abort();
  close(file);
}

void pass_crash_point(const char* call, const char* path) {
  const char* slash = strrchr(path, '/');
  int kind = index_of(slash != NULL ? slash + 1 : path, kinds, kind_count);
  if (kind < 0)
    return;
  char thread[16] = "main";
  if (gettid() != getpid())
    prctl(PR_GET_NAME, thread);
  char point[80];
  snprintf(point, sizeof(point), "%s %s %s %u", thread, call, kinds[kind],
           ++passed[index_of(call, calls, call_count)][kind]);
  trace(point);
  const char* fatal = getenv(CRASH_POINT);
  if (fatal != NULL && strcmp(fatal, point) == 0)
    kill(getpid(), SIGKILL);
}
