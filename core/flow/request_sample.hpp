// The description of a sampled request, on its way from a worker to the node's
// `top_window`.

#pragma once

#include "covey/core/flow/request_sampler.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace covey::core {

class top_table;

/// Some of the keys of one request. It keeps its memory for the next request.
class accessed_keys {
public:
  /// A longer key is cut, and ends with a hash of the whole key.
  static constexpr size_t max_key_bytes = 256;

  /// Announces up to `count` keys. Of many keys, only a few evenly spaced ones
  /// are then kept, and `random` chooses which.
  void expect(size_t count, uint64_t random);
  /// `table` is empty outside DynamoDB, and `key` is empty for a whole table.
  void add(std::string_view key, std::string_view table = {});
  void clear();

  /// The encoded keys, and the number of keys that each stands for.
  std::string_view bytes() const {
    return bytes_;
  }
  size_t stride() const {
    return stride_;
  }

private:
  std::string bytes_;
  size_t stride_ = 1;
  size_t to_skip_ = 0;
};

/// Any of the texts may be empty, and may have any bytes.
struct request_labels {
  std::string_view protocol{};
  std::string_view user{};
  /// What the application calls itself, and the "host:port" of its connection.
  std::string_view client{};
  std::string_view address{};
  std::string_view command{};
  /// The SHA-1 of a script.
  std::string_view script{};
  std::string_view keyspace{};
};

/// `weight` is from `request_sampler::weigh`.
void append_sample(const request_labels& labels, const accessed_keys& keys,
                   const request_cost& cost, double weight, std::string& out);

/// Adds the samples that `append_sample` has written to their rows.
void add_samples(std::string_view samples, top_table& out);

} // namespace covey::core
