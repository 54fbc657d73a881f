/* Counts allocations and large copies, with LD_PRELOAD. All processes add to
   the three 64-bit numbers in the file COVEY_COUNTS: allocations, allocated
   bytes and copied bytes. */

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>

enum { allocations, allocated_bytes, copied_bytes, min_copy_bytes = 4000 };

typedef void* (*allocate_function)(size_t);
typedef void* (*copy_function)(void*, const void*, size_t);

static uint64_t before_start[3];
static uint64_t* counts = before_start;

__attribute__((constructor)) static void start(void) {
  const char* path = getenv("COVEY_COUNTS");
  int file = path != NULL ? open(path, O_RDWR | O_CLOEXEC) : -1;
  void* shared = mmap(NULL, sizeof(before_start), PROT_READ | PROT_WRITE,
                      MAP_SHARED, file, 0);
  if (shared == MAP_FAILED)
    abort();
  counts = shared;
}

static void add(int counter, size_t amount) {
  __atomic_add_fetch(&counts[counter], amount, __ATOMIC_RELAXED);
}

#define COUNT_ALLOCATIONS(name)                                                \
  void* name(size_t bytes) {                                                   \
    static allocate_function next;                                             \
    if (next == NULL)                                                          \
      next = (allocate_function)dlsym(RTLD_NEXT, #name);                       \
    add(allocations, 1);                                                       \
    add(allocated_bytes, bytes);                                               \
    return next(bytes);                                                        \
  }

#define COUNT_COPIES(name)                                                     \
  void* name(void* to, const void* from, size_t bytes) {                       \
    static copy_function next;                                                 \
    if (next == NULL)                                                          \
      next = (copy_function)dlsym(RTLD_NEXT, "memmove");                       \
    if (bytes >= min_copy_bytes)                                               \
      add(copied_bytes, bytes);                                                \
    return next(to, from, bytes);                                              \
  }

/* The first two are operator new and operator new[]. */
COUNT_ALLOCATIONS(_Znwm)
COUNT_ALLOCATIONS(_Znam)
COUNT_ALLOCATIONS(malloc)
COUNT_COPIES(memcpy)
COUNT_COPIES(memmove)
