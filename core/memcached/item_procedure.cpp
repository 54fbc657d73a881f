#include "covey/core/memcached/item_procedure.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/linearizable/rows/row_item.hpp"

namespace covey::core::memcached {

namespace {

constexpr std::string_view item_procedure_name = "memcached.item";

// These two list the fields that travel, for both directions. DO NOT REORDER.
template <class Operation, class Visit>
void visit_operation(Operation& x, Visit& visit) {
  visit(x.what, x.flags, x.cas, x.ttl, x.create_ttl, x.refill_ttl, x.delta,
        x.initial, x.invalidates, x.may_win, x.returns_value, x.is_peek);
}

template <class Outcome, class Visit>
void visit_outcome(Outcome& x, Visit& visit) {
  visit(x.what, x.size, x.flags, x.cas, x.ttl_s, x.previous_ttl_s, x.idle_s,
        x.was_read, x.is_stale, x.has_won, x.has_lost);
}

/// Each field is a varint. A signed one is at least -1, and travels plus 1. An
/// optional one follows a varint that says whether it is there.
struct field_writer {
  template <class... Fields>
  void operator()(const Fields&... xs) {
    (add(xs), ...);
  }
  template <class T>
  void add(const T& x) {
    out.varint(static_cast<uint64_t>(x) + (std::is_signed_v<T> ? 1 : 0));
  }
  template <class T>
  void add(const std::optional<T>& x) {
    add(x.has_value());
    if (x)
      add(*x);
  }

  byte_writer out;
};

struct field_reader {
  template <class... Fields>
  void operator()(Fields&... xs) {
    (take(xs), ...);
  }
  template <class T>
  void take(T& x) {
    x = static_cast<T>(in.varint() - (std::is_signed_v<T> ? 1 : 0));
  }
  template <class T>
  void take(std::optional<T>& x) {
    if (in.varint() != 0)
      take(x.emplace());
  }

  byte_reader in;
};

/// The arguments are the name, the key, the operation's fields and its value.
reply run_on_item(item_access& key, const argument_list& call) {
  operation x;
  field_reader fields{
    byte_reader{call.size() == 4 ? call[2] : std::string_view{}}};
  visit_operation(x, fields);
  if (!fields.in.done() || x.what > operation::kind::discard)
    return reply::error("ERR the Memcached operation is malformed");
  x.value = call[3];
  std::string buffer;
  auto result = execute(x, key, buffer);
  std::string encoded;
  field_writer writer{byte_writer{encoded}};
  visit_outcome(result, writer);
  return reply::bulk(std::move(encoded.append(result.value)));
}

} // namespace

const procedure& item_procedure() {
  static const auto result = [] {
    procedure x;
    x.name = item_procedure_name;
    x.on_item = run_on_item;
    x.on_rows = [](database& db, const argument_list& call, std::string& out) {
      row_item key{db, call.size() > 1 ? call[1] : std::string_view{}};
      append_encoded(run_on_item(key, call), out);
    };
    return x;
  }();
  return result;
}

const procedure& flush_procedure() {
  static const auto result = [] {
    procedure x;
    x.name = "memcached.flush";
    x.on_rows = [](database& db, const argument_list&, std::string& out) {
      db.clear();
      append_encoded(reply::ok(), out);
    };
    return x;
  }();
  return result;
}

argument_list call_of(std::string_view key, const operation& x) {
  argument_list result(4);
  result[0] = item_procedure_name;
  result[1] = key;
  field_writer fields{byte_writer{result[2]}};
  visit_operation(x, fields);
  result[3] = x.value;
  return result;
}

std::optional<outcome> outcome_of(const reply& x) {
  outcome result;
  field_reader fields{byte_reader{x.text}};
  visit_outcome(result, fields);
  result.value = fields.in.raw(fields.in.remaining());
  auto is_valid = x.what == reply::kind::bulk && fields.in.ok()
                  && result.what <= status::not_numeric;
  return is_valid ? std::optional{result} : std::nullopt;
}

} // namespace covey::core::memcached
