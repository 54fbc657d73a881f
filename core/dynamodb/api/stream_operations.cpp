// The operations of DynamoDB Streams.

#include "covey/core/dynamodb/api/operations.hpp"
#include "covey/core/dynamodb/api/stream_positions.hpp"
#include "covey/core/dynamodb/api/tables/resource_names.hpp"
#include "covey/core/dynamodb/api/tables/table_description.hpp"
#include "covey/core/dynamodb/api/tables/table_parameters.hpp"
#include "covey/core/dynamodb/api/tables/table_rights.hpp"
#include "covey/core/dynamodb/gateway/catalog.hpp"
#include "covey/core/dynamodb/gateway/catalog_access.hpp"
#include "covey/core/dynamodb/gateway/store.hpp"
#include "covey/core/dynamodb/gateway/stream_access.hpp"
#include "covey/core/dynamodb/values/attribute_json.hpp"

#include <algorithm>
#include <cmath>
#include <tuple>

namespace covey::core::dynamodb {

namespace {

constexpr uint32_t max_listed = 100;
constexpr uint32_t max_records = 1000;
/// GetRecords reads the catalog only once in this time for each reader. An
/// iterator is dated by that read.
constexpr uint64_t stream_trust_ms = 1000;

/// A stream as the catalog had it before any of its shards was read. If it is
/// closed, later reads therefore see its last records.
struct table_stream {
  table_ptr table;
  stream_history history;
  std::string label;

  bool is_closed() const {
    return history.closed_ms != 0;
  }
  shard_address address(uint32_t shard) const {
    return {table->schema.id, history.schema.part, shard};
  }
};

using stream_list = std::vector<table_stream>;

stream_list readable_streams(const api_exchange& x,
                             const std::vector<table_ptr>& tables) {
  auto now = x.parts().data.date_ms();
  stream_list result;
  for (const auto& table : tables)
    for (const auto& stream : table->streams)
      if (stream.closed_ms == 0 || now < stream.closed_ms + stream_retention_ms)
        result.push_back({table, stream, stream_label(stream.created_ms)});
  return result;
}

/// Finds the readable streams of all tables that have or had the name, or with
/// an empty name of all tables. Newer tables come later.
void find_streams(api_exchange& x, const std::string& name,
                  std::function<void(stream_list)> done) {
  list_stream_tables(
    x, name,
    [&x, done = std::move(done)](const std::vector<table_ptr>& tables) {
      done(readable_streams(x, tables));
    });
}

/// Selects among the streams of one name, whose rights were checked. A forged
/// iterator therefore reaches no other table.
struct stream_query {
  std::string table;
  std::function<bool(const table_stream&)> matches;
  /// How the error names the stream if there is none.
  std::string missing;

  std::optional<table_stream> find_in(const stream_list& streams) const {
    auto i = std::find_if(streams.rbegin(), streams.rend(), matches);
    return i != streams.rend() ? std::optional{*i} : std::nullopt;
  }
};

using stream_handler = std::function<void(const table_stream&)>;

/// Asks a nearby replica, which may not know yet that the stream is closed. The
/// leader knows new streams, and those of deleted tables.
void find_stream(api_exchange& x, const stream_query& query,
                 const stream_handler& done) {
  auto on_listed = [query, done](const stream_list& streams) {
    auto found = query.find_in(streams);
    if (!found)
      throw api_error{not_found_error,
                      "Requested resource not found: " + query.missing};
    done(*found);
  };
  find_table_nearby(
    x, query.table, [&x, query, done, on_listed](const table_ptr& table) {
      if (auto found
          = table ? query.find_in(readable_streams(x, {table})) : std::nullopt)
        return done(*found);
      find_streams(x, query.table, on_listed);
    });
}

stream_query query_of(const api_exchange& x, const resource_name& name) {
  return {name.table,
          [label = name.stream](const table_stream& stream) {
            return stream.label == label;
          },
          "Stream: " + stream_arn(x.who().region, name.table, name.stream)
            + " not found"};
}

resource_name read_stream_arn(const constraints::parameter& x) {
  auto result = x ? parse_arn(x->as_string()) : std::nullopt;
  if (!result || result->stream.empty())
    refuse("Invalid StreamArn");
  return *result;
}

/// `excess` is the start of the error for a limit above `max`.
uint32_t read_limit(json_value request, uint32_t max, const char* excess) {
  constraints check;
  auto limit = check.integer(request.find("Limit"), "limit", 1).value_or(max);
  check.finish();
  if (limit > max)
    refuse_parameter(excess + std::to_string(max));
  return static_cast<uint32_t>(limit);
}

std::string read_shard_id(constraints& check, const constraints::parameter& x,
                          std::string_view path) {
  return check.text(x, path, 28, 65);
}

void write_names(json_writer& out, const table_stream& stream,
                 std::string_view region) {
  const auto& table = stream.table->name;
  out.name("StreamArn").string(stream_arn(region, table, stream.label));
  out.name("StreamLabel").string(stream.label).name("TableName").string(table);
}

/// Lists by table and label, so that a page can follow a stream that has
/// expired.
void respond_with_streams(api_exchange& x, stream_list streams,
                          const resource_name& after, size_t limit) {
  auto is_hidden = [&x, &after](const table_stream& stream) {
    return std::tie(stream.table->name, stream.label)
             <= std::tie(after.table, after.stream)
           || !may_describe(x.who(), stream.table->name);
  };
  streams.erase(std::remove_if(streams.begin(), streams.end(), is_hidden),
                streams.end());
  std::sort(streams.begin(), streams.end(), [](const auto& a, const auto& b) {
    return std::tie(a.table->name, a.label) < std::tie(b.table->name, b.label);
  });
  json_writer out;
  out.begin_object().name("Streams").begin_array();
  for (size_t i = 0; i < std::min(limit, streams.size()); ++i) {
    write_names(out.begin_object(), streams[i], x.who().region);
    out.end_object();
  }
  out.end_array();
  if (streams.size() > limit) {
    const auto& last = streams[limit - 1];
    out.name("LastEvaluatedStreamArn")
      .string(stream_arn(x.who().region, last.table->name, last.label));
  }
  out.end_object();
  x.respond(std::move(out));
}

void handle_list_streams(api_exchange& x, json_value request) {
  constraints check;
  auto name = check.table_name(request.find("TableName"), "tableName");
  check.finish();
  auto limit
    = read_limit(request, max_listed,
                 "Limit cannot be greater than the maximum allowed size: ");
  resource_name after;
  if (auto arn = request.find("ExclusiveStartStreamArn"))
    after = read_stream_arn(arn);
  if (!name.empty())
    require_any_right(x, name);
  find_streams(x, name, [&x, name, after, limit](stream_list streams) {
    if (name.empty() || !streams.empty()) {
      respond_with_streams(x, std::move(streams), after, limit);
      return;
    }
    find_table(x, name, [&x, name](const table_ptr& table) {
      if (!table)
        throw no_such_table(name);
      respond_with_streams(x, {}, {}, max_listed);
    });
  });
}

/// One page of DescribeStream.
struct shard_page {
  table_stream stream;
  std::vector<uint32_t> shards{};
  bool has_more = false;
  /// Set if the request asks for it.
  std::optional<bool> has_pending_records{};
  /// The last sequence of each of the `shards`, if the page `needs_ends`.
  std::vector<uint64_t> ends{};

  bool needs_ends() const {
    return stream.is_closed() || has_pending_records.has_value();
  }
};

std::string_view status_of(const table_stream& x) {
  if (x.is_closed())
    return "DISABLED";
  const auto& schema = x.table->schema;
  auto is_current = !schema.is_deleted && schema.stream
                    && schema.stream->part == x.history.schema.part;
  return is_current ? "ENABLED" : "DISABLING";
}

void respond_with_shards(api_exchange& x, const shard_page& page) {
  const auto& history = page.stream.history;
  json_writer out;
  out.begin_object().name("StreamDescription").begin_object();
  write_names(out, page.stream, x.who().region);
  out.name("StreamStatus").string(status_of(page.stream));
  out.name("StreamViewType").string(name_of(history.schema.view));
  out.name("CreationRequestDateTime").timestamp(history.created_ms);
  write_key_schema(out, page.stream.table->schema.keys);
  if (page.has_pending_records)
    out.name("HasPendingRecords").boolean(*page.has_pending_records);
  out.name("Shards").begin_array();
  for (size_t i = 0; i < page.shards.size(); ++i) {
    auto shard = page.shards[i];
    out.begin_object().name("ShardId").string(shard_id(history, shard));
    out.name("SequenceNumberRange").begin_object();
    out.name("StartingSequenceNumber")
      .string(sequence_number(history, shard, 0));
    if (page.stream.is_closed())
      out.name("EndingSequenceNumber")
        .string(sequence_number(history, shard, page.ends[i]));
    out.end_object();
    if (page.has_pending_records)
      out.name("LatestSequenceNumber")
        .string(sequence_number(history, shard, page.ends[i]));
    out.end_object();
  }
  out.end_array();
  if (page.has_more)
    out.name("LastEvaluatedShardId")
      .string(shard_id(history, page.shards.back()));
  out.end_object().end_object();
  x.respond(std::move(out));
}

void describe_shards(api_exchange& x, const std::shared_ptr<shard_page>& page) {
  if (!page->needs_ends() || page->ends.size() == page->shards.size()) {
    respond_with_shards(x, *page);
    return;
  }
  auto next = page->stream.address(page->shards[page->ends.size()]);
  read_shard(x, {next}, [&x, page](const shard_slice& slice) {
    page->ends.push_back(slice.last);
    describe_shards(x, page);
  });
}

void handle_describe_stream(api_exchange& x, json_value request) {
  auto name = read_stream_arn(request.find("StreamArn"));
  auto limit = read_limit(request, max_listed,
                          "Limit cannot be greater than the maximum: ");
  constraints check;
  auto after = read_shard_id(check, request.find("ExclusiveStartShardId"),
                             "exclusiveStartShardId");
  auto filter = request.find("ShardFilter");
  if (filter)
    check.one_of(filter->find("Type"), "shardFilter.type", {"CHILD_SHARDS"});
  check.finish();
  require_any_right(x, name.table);
  auto wants_children = filter.has_value();
  auto extension = request.find("CheckPendingRecords");
  auto checks_pending = extension && extension->as_bool();
  auto on_found = [&x, after, limit, wants_children,
                   checks_pending](const table_stream& stream) {
    auto page = std::make_shared<shard_page>(shard_page{stream});
    // Shards never split, so none has children.
    auto count = wants_children ? 0 : stream.history.schema.shards;
    for (uint32_t shard = 0; shard < count; ++shard)
      if (shard_id(stream.history, shard) > after)
        page->shards.push_back(shard);
    page->has_more = page->shards.size() > limit;
    if (page->has_more)
      page->shards.resize(limit);
    if (!checks_pending)
      return describe_shards(x, page);
    has_pending_records(x, stream.table->schema.id, [&x, page](bool found) {
      page->has_pending_records = found;
      describe_shards(x, page);
    });
  };
  find_stream(x, query_of(x, name), on_found);
}

/// A position in a shard, as in `shard_iterator`.
struct shard_position {
  table_stream stream;
  uint32_t shard = 0;
  std::optional<uint64_t> after{};
  /// When the catalog was last read for the reader. 0: for this request.
  uint64_t checked_ms = 0;
};

std::string iterator_at(const api_exchange& x, const shard_position& at) {
  const auto& table = *at.stream.table;
  auto issued_ms
    = at.checked_ms != 0 ? at.checked_ms : x.parts().data.date_ms();
  // The cache of the next worker may not have the stream's end yet.
  if (at.stream.is_closed())
    issued_ms -= stream_trust_ms;
  return encode(shard_iterator{table.name, table.schema.id,
                               at.stream.history.created_ms, at.shard, at.after,
                               issued_ms});
}

/// Reads the records that follow the position, and fails if the first has been
/// trimmed. `gone` is the error for a position beyond the shard's end.
void read_from(api_exchange& x, const shard_position& at, uint32_t limit,
               const char* gone, std::function<void(const shard_slice&)> done) {
  // Only the leader knows where a closed shard ends.
  shard_read read{at.stream.address(at.shard), at.after.value_or(0), limit,
                  !at.stream.is_closed()};
  read_shard(
    x, read,
    [after = at.after, gone, done = std::move(done)](const shard_slice& slice) {
      if (after && *after > slice.last)
        refuse(gone);
      if (after && *after != slice.start())
        throw trimmed_data_error();
      done(slice);
    });
}

void respond_with_iterator(api_exchange& x, const shard_position& at) {
  json_writer out;
  out.begin_object()
    .name("ShardIterator")
    .string(iterator_at(x, at))
    .end_object();
  x.respond(std::move(out));
}

uint32_t find_shard(const stream_history& stream, const std::string& id) {
  for (uint32_t shard = 0; shard < stream.schema.shards; ++shard)
    if (shard_id(stream, shard) == id)
      return shard;
  throw api_error{not_found_error,
                  "Requested resource not found: Shard does not exist"};
}

constexpr const char* sequence_is_gone
  = "Invalid SequenceNumber for the shard: a restore or recovery has removed it"
    "; continue with the table's LatestStreamArn";

/// The iterator names the oldest record, so that its reader notices a trim.
void seek_oldest(api_exchange& x, const shard_position& start) {
  read_from(x, start, 1, sequence_is_gone,
            [&x, at = start](const shard_slice& slice) mutable {
              at.after = slice.start();
              // The records of release 0.5 expire one by one, so the oldest one
              // of a busy shard would always be gone before it is read.
              if (!slice.records.empty() && slice.start() != 0
                  && slice.records.front().latest_earlier_ms == 0
                  && slice.records.front().time_ms + stream_retention_ms
                       < x.parts().data.date_ms() + iterator_lifetime_ms)
                at.after.reset();
              respond_with_iterator(x, at);
            });
}

void seek_latest(api_exchange& x, const shard_position& start) {
  read_shard(x, {start.stream.address(start.shard)},
             [&x, at = start](const shard_slice& slice) mutable {
               at.after = slice.last;
               respond_with_iterator(x, at);
             });
}

void seek_time(api_exchange& x, const shard_position& start, uint64_t time_ms) {
  find_time_in_shard(x, start.stream.address(start.shard), time_ms,
                     [&x, at = start](uint64_t after) mutable {
                       at.after = after;
                       respond_with_iterator(x, at);
                     });
}

void seek_sequence(api_exchange& x, shard_position at,
                   const std::string& number, bool is_included) {
  auto sequence = parse_sequence_number(at.stream.history, at.shard, number);
  if (!sequence)
    refuse("Invalid SequenceNumber for the shard");
  // A shard outlives its records, so its StartingSequenceNumber stands for the
  // oldest record that it still has.
  if (*sequence == 0 && is_included)
    return seek_oldest(x, at);
  at.after = *sequence - (is_included ? 1 : 0);
  read_from(x, at, 1, sequence_is_gone,
            [&x, at, is_included](const shard_slice& slice) {
              if (is_included && slice.records.empty())
                refuse(sequence_is_gone);
              respond_with_iterator(x, at);
            });
}

/// Refuses a parameter that the iterator's type needs and lacks, or has no use
/// for.
void check_presence(const std::string& name, bool is_needed, bool is_given) {
  if (is_needed && !is_given)
    refuse_parameter(name + " cannot be null");
  if (!is_needed && is_given)
    refuse_parameter(name + " should not be passed for this iterator type");
}

uint64_t read_timestamp_ms(json_value x) {
  constexpr double max_seconds = 1e12;
  auto seconds = x.as_double();
  if (seconds < 0 || seconds > max_seconds)
    refuse_parameter("Timestamp must be a number of seconds since 1970");
  return static_cast<uint64_t>(std::llround(seconds * 1000));
}

void handle_get_shard_iterator(api_exchange& x, json_value request) {
  auto name = read_stream_arn(request.find("StreamArn"));
  constraints check;
  auto id = read_shard_id(
    check, check.required(request.find("ShardId"), "shardId"), "shardId");
  auto type = check.one_of(
    check.required(request.find("ShardIteratorType"), "shardIteratorType"),
    "shardIteratorType",
    {"AFTER_SEQUENCE_NUMBER", "LATEST", "AT_SEQUENCE_NUMBER", "TRIM_HORIZON",
     "AT_TIMESTAMP"});
  auto number
    = check.text(request.find("SequenceNumber"), "sequenceNumber", 21, 40);
  check.finish();
  auto timestamp = request.find("Timestamp");
  check_presence("SequenceNumber",
                 type == "AT_SEQUENCE_NUMBER"
                   || type == "AFTER_SEQUENCE_NUMBER",
                 !number.empty());
  check_presence("Timestamp", type == "AT_TIMESTAMP", timestamp.has_value());
  auto time_ms = timestamp ? read_timestamp_ms(*timestamp) : 0;
  x.require(name.table, table_right::read);
  find_stream(x, query_of(x, name),
              [&x, id, type, number, time_ms](const table_stream& stream) {
                shard_position start{stream, find_shard(stream.history, id)};
                if (type == "TRIM_HORIZON")
                  seek_oldest(x, start);
                else if (type == "LATEST")
                  seek_latest(x, start);
                else if (type == "AT_TIMESTAMP")
                  seek_time(x, start, time_ms);
                else
                  seek_sequence(x, start, number, type == "AT_SEQUENCE_NUMBER");
              });
}

void write_record(json_writer& out, const shard_position& at,
                  const stream_record& x, std::string_view region) {
  constexpr std::array<std::string_view, 4> events{"INSERT", "MODIFY", "REMOVE",
                                                   "REMOVE"};
  const auto& history = at.stream.history;
  auto number = sequence_number(history, at.shard, x.sequence);
  out.begin_object().name("eventID").string(hex_id(
    std::to_string(at.stream.table->schema.id) + at.stream.label + number));
  out.name("eventName").string(events.at(static_cast<size_t>(x.what)));
  out.name("eventVersion")
    .string("1.1")
    .name("eventSource")
    .string("aws:dynamodb");
  out.name("awsRegion").string(region);
  if (x.what == stream_record::kind::expiry) {
    out.name("userIdentity").begin_object().name("Type").string("Service");
    out.name("PrincipalId").string("dynamodb.amazonaws.com").end_object();
  }
  out.name("dynamodb").begin_object();
  out.name("ApproximateCreationDateTime")
    .timestamp(x.time_ms - x.time_ms % 1000);
  size_t bytes = 0;
  auto write = [&out, &bytes](std::string_view name, const item& attributes) {
    write_json(out.name(name), attributes);
    bytes += size_of(attributes);
  };
  write("Keys", x.key);
  if (x.next)
    write("NewImage", *x.next);
  if (x.old)
    write("OldImage", *x.old);
  out.name("SequenceNumber").string(number);
  out.name("SizeBytes").integer(static_cast<int64_t>(bytes));
  out.name("StreamViewType").string(name_of(history.schema.view));
  out.end_object().end_object();
}

void respond_with_records(api_exchange& x, shard_position at,
                          const shard_slice& slice) {
  json_writer out;
  out.begin_object().name("Records").begin_array();
  for (const auto& record : slice.records)
    write_record(out, at, record, x.who().region);
  out.end_array();
  auto after = slice.start() + slice.records.size();
  at.after = after;
  if (!at.stream.is_closed() || after < slice.last)
    out.name("NextShardIterator").string(iterator_at(x, at));
  out.end_object();
  x.respond(std::move(out));
}

stream_query query_of(const shard_iterator& iterator) {
  return {iterator.table,
          [iterator](const table_stream& stream) {
            return stream.table->schema.id == iterator.table_id
                   && stream.history.created_ms == iterator.stream_created_ms
                   && iterator.shard < stream.history.schema.shards;
          },
          "Stream does not exist"};
}

void get_records_at(api_exchange& x, const shard_position& at, uint32_t limit) {
  read_from(x, at, limit,
            "Invalid ShardIterator: a restore or recovery has removed its "
            "position; continue with the table's LatestStreamArn",
            [&x, at](const shard_slice& slice) {
              respond_with_records(x, at, slice);
            });
}

void handle_get_records(api_exchange& x, json_value request) {
  constraints check;
  auto text = check.required(request.find("ShardIterator"), "shardIterator");
  check.finish();
  auto limit = read_limit(request, max_records,
                          "Limit should be less than or equal to ");
  auto iterator = decode_shard_iterator(text ? text->as_string() : "");
  x.require(iterator.table, table_right::read);
  auto now = x.parts().data.date_ms();
  if (now > iterator.issued_ms
      && now - iterator.issued_ms > iterator_lifetime_ms)
    throw api_error{
      "ExpiredIteratorException",
      "The shard iterator has expired: it is valid for 15 minutes"};
  auto query = query_of(iterator);
  if (auto table = x.parts().tables.cached(iterator.table);
      table && x.sees(*table) && now - iterator.issued_ms < stream_trust_ms)
    if (auto stream = query.find_in(readable_streams(x, {table})))
      return get_records_at(
        x, {*stream, iterator.shard, iterator.after, iterator.issued_ms},
        limit);
  find_stream(x, query, [&x, iterator, limit](const table_stream& stream) {
    get_records_at(x, {stream, iterator.shard, iterator.after}, limit);
  });
}

} // namespace

std::vector<named_operation> stream_operations() {
  return {
    {"ListStreams", handle_list_streams},
    {"DescribeStream", handle_describe_stream},
    {"GetShardIterator", handle_get_shard_iterator},
    {"GetRecords", handle_get_records},
  };
}

} // namespace covey::core::dynamodb
