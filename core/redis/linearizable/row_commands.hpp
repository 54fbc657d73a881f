// Redis commands on the rows of a partition.

#pragma once

#include "covey/core/linearizable/rows/database.hpp"
#include "covey/core/redis/combination.hpp"
#include "covey/core/redis/command_table.hpp"

/// The handlers take a command line whose arity has been checked.
namespace covey::core::on_rows {

/// Runs a command for which `runs_on_rows` is true, after checking its arity.
/// With a `sink`, the result may be a `written_reply`.
reply run(const command_spec& spec, database& db, const command_line& line,
          reply_sink* sink = nullptr);
/// Appends the encoded reply of `run` to `out`.
void append_result(const command_spec& spec, database& db,
                   const command_line& line, std::string& out);
/// The commands that only linearizable keyspaces have.
const command_table& linearizable_commands();

/// Reads the timeout of BLPOP and similar commands, which is in seconds.
/// Returns an error, or nil.
reply parse_timeout(std::string_view text, uint64_t& timeout_ms);

reply mget(database& db, const command_line& line);
reply mset(database& db, const command_line& line);
reply msetnx(database& db, const command_line& line);
reply rename(database& db, const command_line& line);
reply renamenx(database& db, const command_line& line);
reply copy(database& db, const command_line& line);
reply object(database& db, const command_line& line);
reply dbsize(database& db, const command_line& line);
reply flushdb(database& db, const command_line& line);
reply scan(database& db, const command_line& line);
reply keys(database& db, const command_line& line);

/// SINTER, SUNION and SDIFF.
reply combine(set_operation how, database& db, const command_line& line);
/// SINTERSTORE, SUNIONSTORE and SDIFFSTORE.
reply combine_and_store(set_operation how, database& db,
                        const command_line& line);
reply sintercard(database& db, const command_line& line);
reply bitop(database& db, const command_line& line);

} // namespace covey::core::on_rows
