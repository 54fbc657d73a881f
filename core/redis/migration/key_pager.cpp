#include "covey/core/redis/migration/key_pager.hpp"

#include "covey/core/base/text.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/redis/migration/comparison.hpp"
#include "covey/core/redis/migration/page_size.hpp"
#include "covey/core/redis/migration/stream_pager.hpp"

#include <cstdlib>
#include <map>
#include <utility>

namespace covey::core::migration {

namespace {

constexpr std::string_view staging_prefix = "covey:import:copy:";

/// Reads a string or a list by position.
class range_pager final : public key_pager {
public:
  range_pager(std::string key, const key_measure& size, std::string copy)
    : key_(std::move(key)), copy_(std::move(copy)),
      is_list_(size.type == "list"), end_(size.length), size_(size) {}

  std::vector<command> request() const override {
    if (next_ >= end_)
      return {};
    auto count = is_list_ ? size_.count() : page_size::max_bytes;
    return {{is_list_ ? "LRANGE" : "GETRANGE", key_, std::to_string(next_),
             std::to_string(std::min(next_ + count, end_) - 1)}};
  }

  key_page take(std::vector<reply> replies) override {
    auto& found = replies.front();
    if (found.is_error()) {
      error = found.text;
      return {};
    }
    auto count = is_list_ ? found.items.size() : found.text.size();
    if (count == 0) {
      end_ = 0;
      return {};
    }
    key_page result{{}, request()};
    next_ += count;
    size_.note(found);
    auto& write = result.writes.emplace_back(
      command{is_list_ ? "RPUSH" : "APPEND", copy_});
    if (!is_list_)
      write.push_back(std::move(found.text));
    for (auto& x : found.items)
      write.push_back(std::move(x.text));
    return result;
  }

private:
  std::string key_;
  std::string copy_;
  bool is_list_;
  uint64_t next_ = 0;
  uint64_t end_;
  page_size size_;
};

/// Reads a hash, a set or a sorted set with a cursor. An element may come
/// twice, which the writes and the checks tolerate.
class cursor_pager final : public key_pager {
public:
  struct verbs {
    const char* scan;
    const char* write;
    /// Of one element, and of several.
    const char* check;
    const char* batch_check;
  };

  cursor_pager(std::string key, const key_measure& size, std::string copy,
               verbs names)
    : key_(std::move(key)), copy_(std::move(copy)), type_(size.type),
      names_(names), size_(size), has_batch_reads_(size.has_batch_reads),
      has_field_expiry_(size.has_field_expiry) {}

  std::vector<command> request() const override {
    if (!fields_.empty())
      return {expiry_request()};
    if (is_done_)
      return {};
    return {
      {names_.scan, key_, cursor_, "COUNT", std::to_string(size_.count())}};
  }

  key_page take(std::vector<reply> replies) override {
    auto& found = replies.front();
    if (!fields_.empty())
      return take_expiry_times(found);
    if (found.items.size() != 2) {
      error = found.is_error() ? found.text : "the reply to a scan is invalid";
      return {};
    }
    cursor_ = found.items[0].text;
    is_done_ = cursor_ == "0";
    size_.note(found);
    auto& items = found.items[1].items;
    key_page result;
    command write{names_.write, copy_};
    size_t step = type_ == "set" ? 1 : 2;
    for (size_t i = 0; i + step <= items.size(); i += step) {
      if (result.checks.empty() || !has_batch_reads_)
        result.checks.push_back(
          {has_batch_reads_ ? names_.batch_check : names_.check, key_});
      result.checks.back().push_back(items[i].text);
      if (has_field_expiry_)
        fields_.push_back(items[i].text);
      if (type_ == "zset")
        std::swap(items[i], items[i + 1]);
      for (size_t j = i; j < i + step; ++j)
        write.push_back(std::move(items[j].text));
    }
    if (!result.checks.empty())
      result.writes.push_back(std::move(write));
    return result;
  }

private:
  command expiry_request() const {
    return with_fields({"HPEXPIRETIME", key_}, fields_);
  }

  key_page take_expiry_times(const reply& found) {
    key_page result{{}, {expiry_request()}};
    auto fields = std::exchange(fields_, {});
    if (found.items.size() != fields.size()) {
      error = found.is_error() ? found.text
                               : "the reply to HPEXPIRETIME is invalid";
      return {};
    }
    std::map<int64_t, std::vector<std::string>> by_time;
    for (size_t i = 0; i < fields.size(); ++i)
      if (auto at_ms = found.items[i].number; at_ms != -1)
        by_time[at_ms].push_back(std::move(fields[i]));
    // A field that has expired since the scan gets a time in the past.
    for (const auto& [at_ms, names] : by_time)
      result.writes.push_back(field_expiry_command(
        copy_, static_cast<uint64_t>(std::max<int64_t>(at_ms, 1)), names));
    return result;
  }

  std::string key_;
  std::string copy_;
  std::string type_;
  verbs names_;
  page_size size_;
  std::string cursor_ = "0";
  bool is_done_ = false;
  bool has_batch_reads_;
  bool has_field_expiry_;
  /// Of the last page, until their expiry times have been read.
  std::vector<std::string> fields_;
};

bool same_reply(const reply& x, const reply& y) {
  return x.what == y.what && x.number == y.number && x.text == y.text
         && std::equal(x.items.begin(), x.items.end(), y.items.begin(),
                       y.items.end(), same_reply);
}

/// Versions of Redis differ in how many digits they print.
bool same_scores(const reply& x, const reply& y) {
  return x.what == y.what
         && std::strtod(x.text.c_str(), nullptr)
              == std::strtod(y.text.c_str(), nullptr)
         && std::equal(x.items.begin(), x.items.end(), y.items.begin(),
                       y.items.end(), same_scores);
}

bool same_field_expiry(const reply& source, const reply& copy) {
  if (source.number < 0 || copy.number < 0)
    return source.number == copy.number;
  return same_expiry(static_cast<uint64_t>(source.number),
                     static_cast<uint64_t>(copy.number));
}

} // namespace

uint64_t key_measure::estimate() const {
  constexpr uint64_t guessed_key_bytes = 64 << 10;
  constexpr uint64_t guessed_element_bytes = 1 << 10;
  if (type == "none" || bytes != 0)
    return bytes;
  return std::max(guessed_key_bytes,
                  type == "string" ? length : length * guessed_element_bytes);
}

bool key_measure::is_large() const {
  constexpr uint64_t max_dumped_bytes = 8 << 20;
  constexpr uint64_t max_dumped_elements = 100'000;
  return estimate() > max_dumped_bytes
         || (type != "string" && length > max_dumped_elements);
}

command length_command(const std::string& type, const std::string& key) {
  static const std::map<std::string_view, const char*> names{
    {"string", "STRLEN"}, {"list", "LLEN"},  {"hash", "HLEN"},
    {"set", "SCARD"},     {"zset", "ZCARD"}, {"stream", "XLEN"}};
  auto i = names.find(type);
  return i != names.end() ? command{i->second, key} : command{};
}

std::unique_ptr<key_pager> make_key_pager(const std::string& key,
                                          const key_measure& size,
                                          const std::string& copy) {
  static const std::map<std::string_view, cursor_pager::verbs> scanned{
    {"hash", {"HSCAN", "HSET", "HGET", "HMGET"}},
    {"set", {"SSCAN", "SADD", "SISMEMBER", "SMISMEMBER"}},
    {"zset", {"ZSCAN", "ZADD", "ZSCORE", "ZMSCORE"}}};
  if (auto i = scanned.find(size.type); i != scanned.end())
    return std::make_unique<cursor_pager>(key, size, copy, i->second);
  if (size.type == "string" || size.type == "list")
    return std::make_unique<range_pager>(key, size, copy);
  return size.type == "stream" ? make_stream_pager(key, size, copy) : nullptr;
}

bool same_replies(const command& check, const reply& source,
                  const reply& copy) {
  const auto& name = check.front();
  // A key that was deleted or replaced meanwhile gives an error on both sides.
  if (source.is_error() || copy.is_error())
    return source.is_error() && copy.is_error();
  if (name == "ZSCORE" || name == "ZMSCORE")
    return same_scores(source, copy);
  if (name == "HPEXPIRETIME")
    return std::equal(source.items.begin(), source.items.end(),
                      copy.items.begin(), copy.items.end(), same_field_expiry);
  if (name == "XINFO" || name == "XPENDING")
    return stream_facts(check, source) == stream_facts(check, copy);
  return same_reply(source, copy);
}

std::string staging_key(std::string_view key) {
  auto slot = slot_of(key, true);
  for (uint32_t i = 0;; ++i)
    if (auto name = std::string{staging_prefix} + std::to_string(i);
        slot_of(name, true) == slot)
      return name;
}

bool is_staging_key(std::string_view key) {
  return key.rfind(staging_prefix, 0) == 0 && key == staging_key(key);
}

} // namespace covey::core::migration
