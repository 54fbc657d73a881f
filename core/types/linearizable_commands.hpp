// The sources of the commands that only linearizable keyspaces have.

#pragma once

#include "covey/core/redis/command_spec.hpp"

namespace covey::core {} // namespace covey::core
