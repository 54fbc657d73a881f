// ExecuteStatement, and the list of the PartiQL operations.

#include "covey/core/dynamodb/api/operations.hpp"
#include "covey/core/dynamodb/api/partiql_handlers.hpp"
#include "covey/core/dynamodb/api/partiql_request.hpp"
#include "covey/core/dynamodb/expressions/evaluation.hpp"
#include "covey/core/dynamodb/gateway/table_access.hpp"
#include "covey/core/dynamodb/partiql/next_token.hpp"
#include "covey/core/dynamodb/rows/item_keys.hpp"
#include "covey/core/dynamodb/values/attribute_json.hpp"

namespace covey::core::dynamodb::partiql {

namespace {

/// No further range begins once a page has read this much.
constexpr uint64_t full_page_bytes = 1 << 20;

struct single_statement {
  statement_request request;
  consumed_capacity capacity;
  /// 0: none.
  uint64_t limit;
  std::string token;
};

using statement_ptr = std::shared_ptr<const single_statement>;

/// Reads one page of a SELECT, range after range.
class page_reader : public std::enable_shared_from_this<page_reader> {
public:
  page_reader(api_exchange& x, statement_ptr wanted, table_ptr table)
    : exchange_(x), wanted_(std::move(wanted)), table_(std::move(table)),
      plan_(plan_select(select(), *table_,
                        wanted_->request.mode() == access_mode::consistent)),
      tokens_(wanted_->request.fingerprint(), table_->schema, plan_.index,
              plan_.ranges.size()),
      capacity_(wanted_->capacity) {
    if (!wanted_->token.empty())
      position_ = tokens_.decode(wanted_->token);
    out_.begin_object().name("Items").begin_array();
  }

  void read_next_range() {
    const auto& range = plan_.ranges[position_.range];
    auto key = plan_.index == nullptr ? sole_key(range, table_->schema.keys)
                                      : std::nullopt;
    if (key)
      return get_item(exchange_, table_, *key, wanted_->request.mode(),
                      [self = shared_from_this()](std::optional<item> found) {
                        self->add_item(std::move(found));
                      });
    auto& read = plan_.read;
    read.partition = range.partition;
    read.sort = range.sort;
    read.after = position_.after;
    read.mode = wanted_->request.mode();
    read.limit = wanted_->limit == 0 ? 0 : wanted_->limit - scanned_;
    read_range(
      exchange_, table_, read,
      [self = shared_from_this()](item found) {
        self->add_match(std::move(found));
      },
      [self = shared_from_this()](range_page page) {
        self->add_page(std::move(page));
      });
  }

private:
  const statement& select() const {
    return wanted_->request.parsed();
  }

  void add_item(std::optional<item> found) {
    capacity_.add_read(*table_, found, wanted_->request.mode());
    if (found) {
      ++scanned_;
      bytes_ += size_of(*found);
      last_key_ = key_of(table_->schema, nullptr, *found);
      if (const auto& filter = plan_.read.filter;
          !filter || holds(*filter, *found))
        write_json(out_, select_columns(select(), std::move(*found)));
    }
    finish_range();
  }

  void add_match(item found) {
    if (plan_.read.fetches_items)
      bytes_ += size_of(found);
    write_json(out_, select_columns(select(), std::move(found)));
  }

  void add_page(range_page page) {
    capacity_.add_page(*table_, plan_.read.index, page,
                       wanted_->request.mode());
    scanned_ += page.scanned;
    bytes_ += page.bytes;
    last_key_ = std::move(page.last_key);
    if (!last_key_ || ends_range(*last_key_))
      return finish_range();
    position_.after = last_key_;
    respond();
  }

  /// Whether the key is the range's closed bound. An index may have further
  /// entries with the same sort key.
  bool ends_range(const item& key) const {
    using op = expression::kind;
    const auto& read = plan_.read;
    if (plan_.index != nullptr || read.sort.empty())
      return false;
    const auto& x = read.sort[0];
    auto is_between = x.what == op::between;
    auto closed = read.is_reverse ? op::greater_or_equal : op::less_or_equal;
    const auto* last = find_attribute(key, table_->schema.keys.sort[0].name);
    return (is_between || x.what == closed) && last != nullptr
           && *last == (is_between && !read.is_reverse ? x.high : x.value);
  }

  void finish_range() {
    position_ = {position_.range + 1};
    if (position_.range == plan_.ranges.size() || bytes_ >= full_page_bytes
        || (wanted_->limit != 0 && scanned_ >= wanted_->limit))
      respond();
    else
      read_next_range();
  }

  void respond() {
    out_.end_array();
    if (position_.range < plan_.ranges.size()) {
      out_.name("NextToken").string(tokens_.encode(position_));
      if (last_key_)
        write_json(out_.name("LastEvaluatedKey"), *last_key_);
    }
    capacity_.write(out_);
    exchange_.respond(std::move(out_.end_object()));
  }

  api_exchange& exchange_;
  statement_ptr wanted_;
  table_ptr table_;
  select_plan plan_;
  token_format tokens_;
  consumed_capacity capacity_;
  read_position position_;
  std::optional<item> last_key_;
  uint64_t scanned_ = 0;
  uint64_t bytes_ = 0;
  json_writer out_;
};

json_writer write_response(const single_statement& x, const table_record& table,
                           write_outcome outcome) {
  if (outcome.what != write_outcome::kind::done)
    throw x.request.error_of(outcome);
  auto capacity = x.capacity;
  capacity.add_write(table, outcome);
  json_writer out;
  out.begin_object().name("Items").begin_array();
  if (auto image = returned_item(x.request.parsed(), std::move(outcome)))
    write_json(out, *image);
  capacity.write(out.end_array());
  out.end_object();
  return out;
}

void run_statement(api_exchange& x, const statement_ptr& wanted,
                   const table_ptr& table) {
  if (wanted->request.is_select()) {
    wanted->request.check_paths(table->schema);
    return std::make_shared<page_reader>(x, wanted, table)->read_next_range();
  }
  write_item(x, table, wanted->request.write_for(table->schema), 0,
             [&x, wanted, table](write_outcome outcome) {
               x.respond(write_response(*wanted, *table, std::move(outcome)));
             });
}

void serve_statement(api_exchange& x, json_value request) {
  constraints checks;
  consumed_capacity capacity{checks, request};
  auto limit = checks.integer(request.find("Limit"), "limit", 1).value_or(0);
  auto token = checks.text(request.find("NextToken"), "nextToken", 1,
                           max_token_characters);
  statement_request given{checks, request, ""};
  given.parse();
  check_outside_transaction(given.parsed());
  if (!given.is_select() && !token.empty())
    refuse("NextToken does not match request");
  given.require_rights(x);
  auto wanted = std::make_shared<const single_statement>(
    single_statement{std::move(given), std::move(capacity),
                     static_cast<uint64_t>(limit), std::move(token)});
  x.with_tables({wanted->request.parsed().table},
                [&x, wanted](const std::vector<table_ptr>& tables) {
                  require_tables(tables);
                  run_statement(x, wanted, tables[0]);
                });
}

} // namespace

} // namespace covey::core::dynamodb::partiql

namespace covey::core::dynamodb {

std::vector<named_operation> partiql_operations() {
  return {{"ExecuteStatement", partiql::serve_statement, true},
          {"BatchExecuteStatement", partiql::serve_batch, true},
          {"ExecuteTransaction", partiql::serve_transaction, true}};
}

} // namespace covey::core::dynamodb
