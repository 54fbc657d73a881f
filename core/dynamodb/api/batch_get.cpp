// BatchGetItem.

#include "covey/core/dynamodb/api/batch.hpp"
#include "covey/core/dynamodb/api/item_handlers.hpp"
#include "covey/core/dynamodb/expressions/evaluation.hpp"
#include "covey/core/dynamodb/expressions/legacy_parameters.hpp"
#include "covey/core/dynamodb/gateway/store.hpp"
#include "covey/core/dynamodb/gateway/table_access.hpp"
#include "covey/core/dynamodb/rows/item_keys.hpp"
#include "covey/core/dynamodb/values/attribute_json.hpp"

namespace covey::core::dynamodb {

namespace {

constexpr size_t max_batch_reads = 100;
/// DynamoDB documents that 52 items of 300 KB fit, so its megabytes are
/// decimal.
constexpr size_t max_batch_read_bytes = 16'000'000;
/// A node that is short of memory leaves the keys beyond this unprocessed.
constexpr size_t min_batch_read_bytes = 1 << 20;
/// Bounds what is read in vain once a response is full.
constexpr size_t max_batch_reads_in_flight = 32;

struct table_reads {
  std::optional<projection> paths;
  access_mode mode = access_mode::eventual;
  /// The names and JSON values that UnprocessedKeys repeats.
  std::vector<std::pair<std::string_view, std::string>> parameters;
};

struct read_batch {
  struct entry {
    /// The position in `tables` and `reads`.
    size_t table = 0;
    item key{};
  };

  batch_tables tables{"BatchGetItem", max_batch_reads};
  std::vector<table_reads> reads;
  std::vector<entry> entries;
  consumed_capacity capacity;
  /// Of the tables so far. A request must keep to one style.
  bool has_legacy_projection = false;
  bool has_expression = false;
};

void parse_table_reads(std::string_view label, json_value request,
                       read_batch& result) {
  constraints checks;
  auto keys = request.find("Keys");
  auto count = keys ? keys->size() : 0;
  auto path = std::string{label} + ".member.";
  checks.required(keys, "requestItems." + path + "keys");
  checks.length(keys, "requestItems." + path + "keys", 1);
  if (count > max_batch_reads)
    checks.add("", "RequestItems." + path + "Keys",
               "Member must have length less than or equal to 100");
  result.capacity.label(result.tables.add(checks, label, count).name, label);
  check_parameter_style(request);
  result.has_legacy_projection |= request.find("AttributesToGet").has_value();
  result.has_expression |= request.find("ProjectionExpression").has_value();
  if (result.has_legacy_projection && result.has_expression)
    refuse_mixed_styles("AttributesToGet", "ProjectionExpression");
  table_reads reads;
  reads.paths = parse_any_projection(request);
  reads.mode = read_access_mode(request);
  for (const auto* name : {"AttributesToGet", "ConsistentRead",
                           "ProjectionExpression", "ExpressionAttributeNames"})
    if (auto value = request.find(name))
      reads.parameters.emplace_back(name, value->text());
  keys.value().for_each_element([&result](json_value key) {
    result.entries.push_back({result.reads.size(), parse_item(key)});
  });
  result.reads.push_back(std::move(reads));
}

/// One attempt of a BatchGetItem.
class batch_reader : public std::enable_shared_from_this<batch_reader> {
public:
  batch_reader(api_exchange& x, std::shared_ptr<const read_batch> reads,
               std::vector<table_ptr> tables)
    : exchange_(x), batch_(std::move(reads)), tables_(std::move(tables)),
      progress_(batch_->entries.size()), capacity_(batch_->capacity),
      found_(batch_->entries.size()), charge_(x.parts().data.charge_memory()) {}

  void start() {
    for (size_t i = 0; i < tables_.size(); ++i)
      check_scalar_keys(tables_[i]->schema, batch_->reads[i].paths);
    distinct_items seen;
    for (const auto& [table, key] : batch_->entries) {
      check_key(tables_[table]->schema.keys, key);
      add_distinct(seen, *tables_[table], key);
    }
    // A read may end this attempt before it returns.
    auto read = exchange_.guard([this] {
      read_next();
    });
    for (size_t i = 0; i < max_batch_reads_in_flight; ++i)
      read();
  }

private:
  void read_next() {
    if (is_stopped_ || next_ == found_.size())
      return;
    auto i = next_++;
    const auto& entry = batch_->entries[i];
    ++in_flight_;
    get_item(
      exchange_, tables_[entry.table], entry.key,
      batch_->reads[entry.table].mode,
      [self = shared_from_this(), i](std::optional<item> found) {
        self->accept(i, std::move(found));
        self->finish_read();
      },
      [self = shared_from_this()](const api_error& error) {
        self->progress_.fail(error);
        // Each further round could take as long as a timeout.
        if (error.cause != errc::throttled)
          self->is_stopped_ = self->progress_.has_processed_any();
        self->finish_read();
      });
  }

  void accept(size_t entry, std::optional<item> found) {
    auto table = batch_->entries[entry].table;
    const auto& wanted = batch_->reads[table];
    capacity_.add_read(*tables_[table], found, wanted.mode);
    if (found) {
      if (wanted.paths)
        found = project(*found, *wanted.paths);
      bytes_ += size_of(*found);
      if (bytes_ > max_batch_read_bytes
          || (json_bytes_ > min_batch_read_bytes && !charge_(json_bytes_))) {
        is_stopped_ = true;
        return;
      }
      json_writer out;
      write_json(out, *found);
      found_[entry] = out.take();
      json_bytes_ += found_[entry].size();
    }
    progress_.succeed(entry);
  }

  void finish_read() {
    if (--in_flight_ == 0 && (is_stopped_ || next_ == found_.size()))
      respond();
    else
      read_next();
  }

  void respond() {
    progress_.require_any();
    json_writer out;
    out.begin_object().name("Responses").begin_object();
    for (const auto& table : batch_->tables.list()) {
      out.name(table.label).begin_array();
      for (auto i = table.first; i < table.first + table.count; ++i)
        if (!found_[i].empty())
          out.raw(found_[i]);
      out.end_array();
    }
    out.end_object().name("UnprocessedKeys").begin_object();
    for (size_t table = 0; table < tables_.size(); ++table)
      write_unprocessed(out, table);
    capacity_.write_list(out.end_object());
    // The session counts the response.
    charge_ = nullptr;
    exchange_.respond(std::move(out.end_object()));
  }

  void write_unprocessed(json_writer& out, size_t table) const {
    const auto& named = batch_->tables.list()[table];
    auto entries = progress_.unprocessed(named);
    if (entries.empty())
      return;
    out.name(named.label).begin_object();
    for (const auto& [name, value] : batch_->reads[table].parameters)
      out.name(name).raw(value);
    out.name("Keys").begin_array();
    for (auto i : entries)
      write_json(out, batch_->entries[i].key);
    out.end_array().end_object();
  }

  api_exchange& exchange_;
  std::shared_ptr<const read_batch> batch_;
  std::vector<table_ptr> tables_;
  batch_progress progress_;
  consumed_capacity capacity_;
  /// The JSON of each entry's item, or nothing.
  std::vector<std::string> found_;
  size_t json_bytes_ = 0;
  store::memory_charge charge_;
  size_t bytes_ = 0;
  size_t next_ = 0;
  size_t in_flight_ = 0;
  bool is_stopped_ = false;
};

} // namespace

void serve_batch_get(api_exchange& x, json_value request) {
  auto reads = std::make_shared<read_batch>();
  constraints checks;
  reads->capacity = consumed_capacity{checks, request};
  checks.finish();
  reads->tables.read_request_items(request).for_each_member(
    [&reads](std::string_view label, json_value value) {
      parse_table_reads(label, value, *reads);
    });
  reads->tables.open(
    x, table_right::read, [&x, reads](const std::vector<table_ptr>& tables) {
      std::make_shared<batch_reader>(x, reads, tables)->start();
    });
}

} // namespace covey::core::dynamodb
