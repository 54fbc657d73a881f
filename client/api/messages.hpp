// For programs that are CAF actors themselves: handles of a node's actors, the
// messages between them, and the configuration that makes CAF know both.

#pragma once

#include "covey/core/cluster/ring/level.hpp"
#include "covey/messages/errors.hpp"
#include "covey/messages/registration.hpp"
#include "covey/messages/wire_handles.hpp"
