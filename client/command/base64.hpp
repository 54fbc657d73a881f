// The names under which earlier releases installed the Base64 functions.

#pragma once

#include "covey/core/base/base64.hpp"

namespace covey::client {

using core::base64_decode;
using core::base64_encode;

} // namespace covey::client
