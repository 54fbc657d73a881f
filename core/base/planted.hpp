// The switch for bugs that tests plant to prove that they can find them.
//
// A source file that calls `is_planted` is compiled twice (CMakeLists.txt):
// without the bugs for the programs, and with them for the tests that search
// for the bugs. Headers must not call it, because an inline function would then
// have two definitions.

#pragma once

namespace covey {

/// Whether `selected` is `bug`. This is the constant false in the programs, so
/// the compiler removes the bug's code.
template <class Bug>
static constexpr bool is_planted([[maybe_unused]] Bug selected,
                                 [[maybe_unused]] Bug bug) {
#ifdef COVEY_PLANTED_BUGS
  return selected == bug;
#else
  return false;
#endif
}

} // namespace covey
