// Spreads a thread's small allocations over the sets of the processor's cache.

#pragma once

namespace covey::runtime {

/// mimalloc starts every size class of every thread at a multiple of 64 KB. The
/// objects that are allocated first, such as actors, would therefore compete
/// for a few cache sets wherever the heap lies in huge pages. This skips a
/// different number of blocks in each class, about 1 MB in all.
///
/// Call it once when a thread starts. Does nothing without mimalloc.
void offset_thread_heap();

} // namespace covey::runtime
