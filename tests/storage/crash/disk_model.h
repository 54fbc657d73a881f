/* A disk with a volatile cache, for LD_PRELOAD.

   The process works on its real files, which play the page cache. The library
   keeps a copy of what syncs have made durable, and tests/harness/disk_model.py
   turns the two into a state that a power loss could leave. Whatever the disk
   holds when the first process starts is durable. Names that start with a dot
   are outside the model.

   ROOT/.pins/INODE         a hard link, so that a removed file can come back
   ROOT.model/data/INODE    the durable bytes of a file
   ROOT.model/dirty/INODE   the ranges written since its last sync
   ROOT.model/names/INODE   the durable entries of a directory, as lines of
                            "INODE IS_DIRECTORY NAME"
   ROOT.model/ready         exists once the initial contents are copied

   A test controls the disk with two more files, at any time:

   ROOT.model/ignore-syncs  syncs succeed and do nothing
   ROOT.model/kill-at       "CALL NAME N": the process dies before the N-th call
                            that matches both shell patterns. CALL is create,
                            write, sync, truncate, rename or unlink. */

#pragma once

/* The variable that names ROOT, an absolute path without symbolic links. */
#define DISK_MODEL_ROOT "COVEY_DISK_MODEL"
