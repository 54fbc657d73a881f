#include "covey/core/flow/request_sample.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/flow/top_table.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace covey::core {

namespace {

constexpr size_t max_sampled_keys = 16;
/// Of the keys of a request that has not announced their number.
constexpr size_t max_accessed_bytes = 8 << 10;
constexpr size_t max_sample_label_bytes = 128;
/// Weights travel as multiples of this fraction.
constexpr double sample_weight_unit = 1.0 / 1024;

/// The connections of a named application count as one client on each host.
std::string_view address_of_client(const request_labels& x) {
  return x.client.empty() ? x.address
                          : x.address.substr(0, x.address.rfind(':'));
}

/// Adds samples to the rows of all groups. Successive samples reuse its memory.
class sample_reader {
public:
  explicit sample_reader(top_table& out) : out_(out) {}

  void add_next(byte_reader& in) {
    auto weight = static_cast<double>(in.u64()) * sample_weight_unit;
    top_figures request;
    request.samples = 1;
    request.requests = weight;
    request.execution_us = weight * static_cast<double>(in.u64()) / 1000;
    request.waiting_us = weight * static_cast<double>(in.u64()) / 1000;
    request.errors = weight * in.u8();
    for (auto* x : {&client_.protocol, &client_.user, &client_.name,
                    &client_.address, &command_.name, &script_.name})
      update(*x, in.bytes());
    auto keyspace = in.bytes();
    auto stride = static_cast<double>(in.varint());
    auto keys = in.bytes();
    update(user_.name, client_.user);
    update(command_.protocol, client_.protocol);
    out_.add(top_group::users, user_, request);
    out_.add(top_group::clients, client_, request);
    out_.add(top_group::commands, command_, request);
    if (keyspace.empty())
      return;
    for (auto* x : {&script_, &table_, &key_})
      update(x->keyspace, keyspace);
    if (!script_.name.empty())
      out_.add(top_group::scripts, script_, request);
    add_keys(keys, stride, request);
  }

private:
  static void update(std::string& x, std::string_view text) {
    if (x != text)
      x = text;
  }

  /// The tables and keys of a request share its time equally.
  void add_keys(std::string_view keys, double stride,
                const top_figures& request) {
    used_.clear();
    for (byte_reader in{keys}; in.ok() && !in.done();) {
      auto table = in.bytes();
      used_.emplace_back(table, in.bytes());
    }
    if (used_.empty())
      used_.emplace_back();
    std::sort(used_.begin(), used_.end());
    auto share = 1 / static_cast<double>(used_.size());
    auto has_key = false;
    // A repeated table or key gets more of the time, but is one request.
    auto add = [&](top_group group, const top_label& label, double requests) {
      auto x = request.scaled(requests, share);
      x.samples = requests > 0 ? 1 : 0;
      out_.add(group, label, x);
    };
    for (size_t i = 0; i < used_.size(); ++i) {
      auto [table, key] = used_[i];
      update(table_.table, table);
      add(top_group::tables, table_,
          i > 0 && used_[i - 1].first == table ? 0 : 1);
      if (key.empty())
        continue;
      has_key = true;
      update(key_.table, table);
      key_.name = key;
      add(top_group::keys, key_,
          i > 0 && used_[i - 1] == used_[i] ? 0 : stride);
    }
    out_.requests_with_keys += has_key ? request.requests : 0;
  }

  top_table& out_;
  top_label user_;
  top_label client_;
  top_label command_;
  top_label script_;
  top_label table_;
  top_label key_;
  /// The tables and keys of one request.
  std::vector<std::pair<std::string_view, std::string_view>> used_;
};

} // namespace

void accessed_keys::expect(size_t count, uint64_t random) {
  if (count <= max_sampled_keys)
    return;
  stride_ = (count + max_sampled_keys - 1) / max_sampled_keys;
  to_skip_ = hash64({}, random) % stride_;
}

void accessed_keys::add(std::string_view key, std::string_view table) {
  if (to_skip_ > 0) {
    --to_skip_;
    return;
  }
  to_skip_ = stride_ - 1;
  if (bytes_.size() >= max_accessed_bytes)
    return;
  byte_writer out{bytes_};
  out.bytes(table);
  if (key.size() <= max_key_bytes)
    return out.bytes(key);
  out.bytes(std::string{key.substr(0, max_key_bytes)} + "...#"
            + std::to_string(static_cast<uint32_t>(hash64(key))));
}

void accessed_keys::clear() {
  constexpr size_t max_kept_bytes = 1 << 10;
  if (bytes_.capacity() > max_kept_bytes)
    std::string{}.swap(bytes_);
  bytes_.clear();
  stride_ = 1;
  to_skip_ = 0;
}

void append_sample(const request_labels& labels, const accessed_keys& keys,
                   const request_cost& cost, double weight, std::string& out) {
  byte_writer to{out};
  to.u64(static_cast<uint64_t>(weight / sample_weight_unit));
  to.u64(cost.execution_ns);
  to.u64(cost.waiting_ns);
  to.u8(cost.has_failed ? 1 : 0);
  for (auto x : {labels.protocol, labels.user, labels.client,
                 address_of_client(labels), labels.command, labels.script})
    to.bytes(x.substr(0, max_sample_label_bytes));
  to.bytes(labels.keyspace);
  to.varint(keys.stride());
  to.bytes(keys.bytes());
}

void add_samples(std::string_view samples, top_table& out) {
  sample_reader reader{out};
  for (byte_reader in{samples}; in.ok() && !in.done();)
    reader.add_next(in);
}

} // namespace covey::core
