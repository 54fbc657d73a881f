// The parts of a storage shard over an in-memory engine, without the actor.

#pragma once

#include "covey/actors/storage/durability_queue.hpp"
#include "covey/actors/storage/hint_keeper.hpp"
#include "covey/actors/storage/intake/arrivals.hpp"
#include "covey/actors/storage/record_store.hpp"
#include "covey/tests/actors/fixture.hpp"
#include "covey/tests/storage/memory_engine.hpp"

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace covey::test {

struct shard_parts_fixture : node_fixture {
  using status = storage::status;

  shard_context make_context() {
    shard_context result{{}, node, view};
    result.config.engine = &engine;
    result.config.count_pace = 1000;
    return result;
  }
  /// A record with one value, which must outlive it. Empty: a tombstone.
  core::record record_of(std::string_view value, core::dot id = {7, 1}) const {
    core::write change;
    change.fresh.id = id;
    change.fresh.stamp = now_us;
    change.fresh.value = value;
    change.fresh.tombstone = value.empty();
    core::record result;
    core::apply(result, change, core::conflict_policy::siblings);
    return result;
  }
  std::string encoded(std::string_view value, core::dot id = {7, 1}) {
    return records.encode(record_of(value, id));
  }
  shard_request make(replica_verb verb, const std::string& key,
                     const std::string& bytes = {}) {
    return {{}, operation(verb, key, bytes)};
  }
  located_op located(replica_op op) {
    return kept.keep({{}, std::move(op)});
  }
  located_op located(replica_verb verb, const std::string& key,
                     const std::string& bytes = {}) {
    return located(operation(verb, key, bytes));
  }
  std::string key_of(const std::string& key) {
    return storage_key_of(*view, operation(replica_verb::read, key));
  }
  /// Stores a record under a storage key that is not in use.
  status store(const std::string& key, const core::record& record) {
    return transaction.run([&] {
      return records.store(storage::with_hash(key), std::nullopt, record);
    });
  }
  /// The concatenated values of a key, or "none".
  std::string values_of(const std::string& key) {
    loaded_record loaded;
    CAF_REQUIRE(records.load(located(replica_verb::read, key), loaded)
                == status::ok);
    std::string result = loaded.bytes.empty() ? "none" : "";
    for (const auto& sibling : loaded.record.value().siblings)
      result += sibling.value;
    return result;
  }
  /// Calls a part's handler for `op` in a transaction.
  template <class Part, class Body>
  write_outcome execute(Part& part,
                        status (Part::*handler)(const located_op&, const Body&,
                                                write_outcome&),
                        const replica_op& op) {
    write_outcome out;
    transaction.run_counted([&] {
      return (part.*handler)(located(op), op.as<Body>(), out);
    });
    return out;
  }
  rows_page scan_table(const rows_query& query) {
    table_reader_state reader;
    reader.config.engine = &engine;
    return reader.read(query);
  }
  std::vector<replica_answer> take_ready() {
    std::vector<replica_answer> result;
    // All requests have the same sender.
    ready.take_all([&result](const auto&, auto answers) {
      result = std::move(answers);
    });
    return result;
  }

  std::shared_ptr<storage::memory_disk> disk
    = std::make_shared<storage::memory_disk>();
  storage::memory_engine engine{disk};
  shard_context context = make_context();
  arrivals kept{context};
  shard_transaction transaction{engine.open_session(), 0};
  shard_metadata metadata{context, transaction};
  record_store records{context, transaction, metadata};
  hint_keeper hints{context, transaction, metadata, records};
  std::vector<uint64_t> flush_requests;
  durability_queue durability{context, 0, [this](uint64_t sequence) {
                                flush_requests.push_back(sequence);
                              }};
  answer_groups ready;
};

} // namespace covey::test
