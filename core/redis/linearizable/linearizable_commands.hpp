// The sources of the commands that only linearizable keyspaces have.

#pragma once

#include "covey/core/redis/command_spec.hpp"
#include "covey/core/redis/linearizable/geo/commands.hpp"
#include "covey/core/redis/linearizable/sorted_sets/commands.hpp"

namespace covey::core {

namespace lists {
void add_list_commands(std::vector<command_spec>& out);
void add_list_pops(std::vector<command_spec>& out);
} // namespace lists

namespace streams {
void add_stream_commands(std::vector<command_spec>& out);
} // namespace streams

namespace expiring_fields {
void add_field_expiry_commands(std::vector<command_spec>& out);
} // namespace expiring_fields

namespace sorting {
void add_sort_commands(std::vector<command_spec>& out);
} // namespace sorting

namespace two_keys {
void add_two_key_commands(std::vector<command_spec>& out);
} // namespace two_keys

namespace spanning {
void add_spanning_commands(std::vector<command_spec>& out);
} // namespace spanning

namespace sketches {
void add_hyperloglog_commands(std::vector<command_spec>& out);
} // namespace sketches

} // namespace covey::core
