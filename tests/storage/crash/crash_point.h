/* Kills the process before a chosen file system call, with LD_PRELOAD.

   A crash point is written "<thread> <call> <kind of file> <n>": for example,
   "covey.flush sync run 2" is the flush thread's second sync of a segment. Each
   thread makes its calls in a fixed order, whatever the other threads do. */

#pragma once

/* The point at which the process dies. */
#define CRASH_POINT "COVEY_CRASH_POINT"
/* A file that receives every point that the process passes, one per line. */
#define CRASH_POINT_TRACE "COVEY_CRASH_POINT_TRACE"

/* disk_model.c calls this before `call` is made on the file at `path`. */
void pass_crash_point(const char* call, const char* path);
