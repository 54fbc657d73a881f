/* Counts the work of a node for bench/counted_nodes.py, with LD_PRELOAD. It
   also slows the node's clocks, and replaces or delays the syncs of its log.
   The node shares an array of 64-bit words with the script, in the file
   COUNTS_FILE. */

#define _GNU_SOURCE
#include <wiredtiger.h>

#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* DO NOT REORDER: bench/counted_nodes.py has the same list. */
enum {
  syscalls,
  peer_sends,
  syncs,
  commits,
  messages,
  clock_reads,
  peer_bytes,
  log_bytes,
  /* Not 0: the monotonic time since which the clocks run slowly. */
  slow_since,
  /* A sync waits for a byte from the pipe COUNTS_GATE. */
  holds_syncs,
  awaits_sync,
  /* While the clocks run normally, each sync of the log is this much longer. */
  sync_delay_us,
  word_count
};
enum { unknown_file, peer_socket, log_file, other_file };
enum { giga = 1000000000, max_files = 1 << 16, max_ports = 1 << 16 };
enum { usual_slowdown = 2000, ramp_slowdown = 100, stopped_slowdown = 200000 };

static volatile long before_start[word_count];
static volatile long* shared = before_start;
static int gate;
static char is_client_port[max_ports];
/* With COUNTS_RAMP_SECONDS, the clocks run `ramp_slowdown` times slower for
   that long, and then almost stop, so that no timer fires. */
static long ramp_ns;
static long slowdown = usual_slowdown;
static char file_kinds[max_files];

#define ADD(word, n) __atomic_add_fetch(shared + (word), n, __ATOMIC_RELAXED)
#define FIND_NEXT(name)                                                        \
  static long (*next)();                                                       \
  if (next == NULL)                                                            \
  next = (long (*)())dlsym(RTLD_NEXT, name)
/* Defines a function of the C library without clashing with its declaration. */
#define WRAP(name)                                                             \
  long wrap_##name(long, long, long, long, long, long) __asm__(#name);         \
  long wrap_##name(long a, long b, long c, long d, long e, long f)
#define FORWARD next(a, b, c, d, e, f)

__attribute__((constructor)) static void start(void) {
  int file = open(getenv("COUNTS_FILE"), O_RDWR | O_CLOEXEC);
  void* words = mmap(NULL, sizeof before_start, PROT_READ | PROT_WRITE,
                     MAP_SHARED, file, 0);
  if (words == MAP_FAILED)
    abort();
  shared = words;
  gate = open(getenv("COUNTS_GATE"), O_RDWR | O_CLOEXEC);
  for (char* rest = getenv("COUNTS_CLIENT_PORTS"); *rest != 0;)
    is_client_port[strtol(rest, &rest, 10)] = 1;
  ramp_ns = atol(getenv("COUNTS_RAMP_SECONDS")) * giga;
  if (ramp_ns != 0)
    slowdown = stopped_slowdown;
}

static int kind_of(long fd) {
  char* kind = &file_kinds[fd & (max_files - 1)];
  if (*kind != unknown_file)
    return *kind;
  int saved = errno;
  struct sockaddr_in6 own;
  socklen_t size = sizeof own;
  char link[40];
  char path[512] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", (int)fd);
  if (getsockname((int)fd, (struct sockaddr*)&own, &size) == 0)
    *kind = is_client_port[ntohs(own.sin6_port)] ? other_file : peer_socket;
  else if (readlink(link, path, sizeof path - 1) > 0
           && strstr(path, "WiredTigerLog") != NULL)
    *kind = log_file;
  else
    *kind = other_file;
  errno = saved;
  return *kind;
}

#define OPENS(name)                                                            \
  WRAP(name) {                                                                 \
    FIND_NEXT(#name);                                                          \
    long fd = FORWARD;                                                         \
    file_kinds[fd & (max_files - 1)] = unknown_file;                           \
    return fd;                                                                 \
  }
OPENS(open)
OPENS(open64)
OPENS(socket)
OPENS(accept)
OPENS(accept4)

#define COUNTED(name)                                                          \
  WRAP(name) {                                                                 \
    FIND_NEXT(#name);                                                          \
    ADD(syscalls, 1);                                                          \
    return FORWARD;                                                            \
  }
COUNTED(recv)
COUNTED(recvmsg)
COUNTED(read)
COUNTED(pread)
COUNTED(pread64)
COUNTED(epoll_ctl)
COUNTED(sched_yield)

static long count_write(long fd, long bytes) {
  ADD(syscalls, 1);
  if (bytes > 0 && kind_of(fd) == peer_socket) {
    ADD(peer_sends, 1);
    ADD(peer_bytes, bytes);
  }
  if (bytes > 0 && kind_of(fd) == log_file)
    ADD(log_bytes, bytes);
  return bytes;
}

#define WRITES(name)                                                           \
  WRAP(name) {                                                                 \
    FIND_NEXT(#name);                                                          \
    return count_write(a, FORWARD);                                            \
  }
WRITES(send)
WRITES(sendmsg)
WRITES(write)
WRITES(writev)
WRITES(pwrite)
WRITES(pwrite64)

static long replace_sync(void) {
  ADD(syncs, 1);
  if (shared[holds_syncs]) {
    char byte;
    shared[awaits_sync] = 1;
    syscall(SYS_read, gate, &byte, 1);
  }
  return 0;
}

#define SYNCS(name)                                                            \
  WRAP(name) {                                                                 \
    FIND_NEXT(#name);                                                          \
    ADD(syscalls, 1);                                                          \
    if (shared[sync_delay_us] && kind_of(a) == log_file)                       \
      usleep((useconds_t)shared[sync_delay_us]);                               \
    return kind_of(a) == log_file && shared[slow_since] ? replace_sync()       \
                                                        : FORWARD;             \
  }
SYNCS(fsync)
SYNCS(fdatasync)

static long real_ns(long clock) {
  FIND_NEXT("clock_gettime");
  struct timespec now;
  next(clock, &now);
  return now.tv_sec * giga + now.tv_nsec;
}

static struct timespec to_timespec(long ns) {
  return (struct timespec){ns / giga, ns % giga};
}

/* How far the slow clocks advance in the first `ns` after `slow_since`. */
static long slowed(long ns) {
  if (ns < ramp_ns)
    return ns / ramp_slowdown;
  return ramp_ns / ramp_slowdown + (ns - ramp_ns) / slowdown;
}

/* The real time in which the slow clocks advance by `wait`, if `elapsed` has
   passed since `slow_since`. */
static long real_wait(long elapsed, long wait) {
  if (wait <= 0)
    return 0;
  long end = slowed(elapsed) + wait;
  if (end < slowed(ramp_ns))
    return end * ramp_slowdown - elapsed;
  return ramp_ns + (end - slowed(ramp_ns)) * slowdown - elapsed;
}

int clock_gettime(clockid_t clock, struct timespec* out) {
  static long offsets[CLOCK_BOOTTIME + 1];
  if (ramp_ns != 0 && clock == CLOCK_MONOTONIC_COARSE)
    clock = CLOCK_MONOTONIC;
  /* A script must not run out of CPU time under Valgrind. */
  if (ramp_ns != 0 && clock == CLOCK_THREAD_CPUTIME_ID && shared[slow_since]) {
    ADD(syscalls, 1);
    *out = to_timespec(real_ns(clock) / slowdown);
    return 0;
  }
  if (clock != CLOCK_REALTIME && clock != CLOCK_MONOTONIC
      && clock != CLOCK_BOOTTIME)
    return (int)syscall(SYS_clock_gettime, clock, out);
  ADD(clock_reads, 1);
  if (clock != CLOCK_MONOTONIC && offsets[clock] == 0)
    offsets[clock] = (real_ns(clock) - real_ns(CLOCK_MONOTONIC)) | 1;
  long now = real_ns(CLOCK_MONOTONIC);
  long since = shared[slow_since];
  if (since != 0 && now > since)
    now = since + slowed(now - since);
  *out = to_timespec(offsets[clock] + now);
  return 0;
}

/* The real time at which the slow clock reaches `deadline`. */
static struct timespec real_deadline(const struct timespec* deadline) {
  long since = shared[slow_since];
  if (since == 0 || deadline->tv_sec > 4L * giga)
    return *deadline;
  long now
    = real_ns(deadline->tv_sec > giga ? CLOCK_REALTIME : CLOCK_MONOTONIC);
  long elapsed = real_ns(CLOCK_MONOTONIC) - since;
  long lag = elapsed - slowed(elapsed);
  long wait = deadline->tv_sec * giga + deadline->tv_nsec - (now - lag);
  return to_timespec(now
                     + (wait < 3600L * giga ? real_wait(elapsed, wait) : wait));
}

WRAP(pthread_cond_timedwait) {
  FIND_NEXT("pthread_cond_timedwait");
  struct timespec deadline = real_deadline((void*)c);
  return next(a, b, &deadline, d, e, f);
}

WRAP(pthread_cond_clockwait) {
  FIND_NEXT("pthread_cond_clockwait");
  struct timespec deadline = real_deadline((void*)d);
  return next(a, b, c, &deadline, e, f);
}

WRAP(epoll_wait) {
  FIND_NEXT("epoll_wait");
  ADD(syscalls, 1);
  if ((int)d > 0 && shared[slow_since])
    d = (int)d * (long)slowdown;
  return FORWARD;
}

/* caf::scheduled_actor::enqueue */
WRAP(
  _ZN3caf15scheduled_actor7enqueueESt10unique_ptrINS_15mailbox_elementENS_6detail8disposerEEPNS_14execution_unitE) {
  FIND_NEXT(&__func__[strlen("wrap_")]);
  ADD(messages, 1);
  return FORWARD;
}

static int (*real_commit)(WT_SESSION*, const char*);
static int (*real_open_session)(WT_CONNECTION*, WT_EVENT_HANDLER*, const char*,
                                WT_SESSION**);

static int commit(WT_SESSION* session, const char* config) {
  ADD(commits, 1);
  return real_commit(session, config);
}

static int open_session(WT_CONNECTION* engine, WT_EVENT_HANDLER* events,
                        const char* config, WT_SESSION** out) {
  int code = real_open_session(engine, events, config, out);
  if (code == 0) {
    real_commit = (*out)->commit_transaction;
    (*out)->commit_transaction = commit;
  }
  return code;
}

int wiredtiger_open(const char* home, WT_EVENT_HANDLER* events,
                    const char* config, WT_CONNECTION** out) {
  FIND_NEXT("wiredtiger_open");
  int code = (int)next(home, events, config, out);
  if (code == 0) {
    real_open_session = (*out)->open_session;
    (*out)->open_session = open_session;
  }
  return code;
}
