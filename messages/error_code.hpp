// The error codes, under the path that releases have installed.

#pragma once

#include "covey/core/base/error_code.hpp"
