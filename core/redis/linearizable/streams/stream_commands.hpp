// What the stream commands share.

#pragma once

#include "covey/core/linearizable/rows/streams/consumer_group.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/core/redis/linearizable/streams/id_arguments.hpp"

namespace covey::core::streams {

/// The key of a command, with its stream and at most one group.
class stream_key {
public:
  /// `name` outlives the object.
  stream_key(database& db, std::string_view name);
  stream_key(const stream_key&) = delete;
  stream_key& operator=(const stream_key&) = delete;

  std::string_view name() const {
    return name_;
  }
  bool has_wrong_type() const {
    return old_ && !stream_;
  }
  bool has_stream() const {
    return stream_.has_value();
  }
  /// The key must have a stream.
  stream& operator*() {
    return *stream_;
  }
  stream* operator->() {
    return &*stream_;
  }
  /// The key must not have the wrong type.
  void create_if_missing();
  /// Null if there is no such stream or group.
  consumer_group* open_group(std::string_view name);
  /// WRONGTYPE if the key has another type, else `otherwise`.
  reply wrong_type_or(reply otherwise) const;
  /// For a read or claim that has found nothing: creates the consumer in the
  /// open group, unless it exists or the keyspace has no room for it. Returns
  /// true if the caller must `store`. An existing consumer is left as it is, so
  /// that polling an idle stream costs no write.
  bool add_idle_consumer(std::string_view name);
  /// Writes all changes and the head, which wakes blocked clients.
  void store();

private:
  database& db_;
  std::string_view name_;
  std::optional<key_head> old_;
  std::optional<stream> stream_;
  std::optional<consumer_group> group_;
};

/// Handles a command line whose second word selects it.
struct subcommand {
  /// A literal such as "xgroup|create". The change feed refers to it.
  std::string_view name;
  /// As `command_spec::arity`.
  int arity;
  command_spec::row_function* run;
  /// What HELP says about it.
  std::string_view usage;
};

/// Also answers HELP. `command` is in capitals.
reply run_subcommand(std::string_view command,
                     const std::vector<subcommand>& table, database& db,
                     const command_line& line);
reply subcommand_syntax_error(std::string_view command,
                              const command_line& line);
/// For XGROUP and XINFO, whose third and fourth words are the key and group.
reply no_such_group(const command_line& line);

reply count_reply(uint64_t x);
/// Zero if the clock has gone back since `since_ms`.
uint64_t idle_ms(const database& db, uint64_t since_ms);

void add_entry_commands(std::vector<command_spec>& out);
void add_read_commands(std::vector<command_spec>& out);
void add_pending_commands(std::vector<command_spec>& out);
reply xgroup(database& db, const command_line& line);
reply xinfo(database& db, const command_line& line);

} // namespace covey::core::streams
