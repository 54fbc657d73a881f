#include "covey/core/redis/migration/stream_pager.hpp"

#include "covey/core/redis/migration/page_size.hpp"

#include <charconv>
#include <map>

namespace covey::core::migration {

namespace {

using paged_id = std::pair<uint64_t, uint64_t>;

paged_id parse_paged_id(std::string_view text) {
  paged_id result;
  const auto* end = text.data() + text.size();
  const auto* dash = std::from_chars(text.data(), end, result.first).ptr;
  if (dash != end)
    std::from_chars(dash + 1, end, result.second);
  return result;
}

std::string text_of(const paged_id& x) {
  return std::to_string(x.first) + '-' + std::to_string(x.second);
}

std::string scalar_of(const reply& x) {
  return x.what == reply::kind::integer ? std::to_string(x.number) : x.text;
}

/// From the names and values of an XINFO reply. Empty if the value is nil, or
/// the source is too old to have it.
std::string info_value(const reply& info, std::string_view name) {
  for (size_t i = 0; i + 1 < info.items.size(); i += 2)
    if (info.items[i].text == name)
      return scalar_of(info.items[i + 1]);
  return {};
}

/// An item of a row in the reply to XRANGE or XPENDING.
std::string column(const reply& row, size_t index) {
  return index < row.items.size() ? scalar_of(row.items[index]) : "";
}

/// A page is a range of IDs, with its entries and the pending entries of all
/// groups. XCLAIM needs an entry, so a pending entry whose entry is gone gets a
/// placeholder, which is then removed.
class stream_pager final : public key_pager {
public:
  stream_pager(std::string key, const key_measure& size, std::string copy)
    : key_(std::move(key)), copy_(std::move(copy)), size_(size) {}

  std::vector<command> request() const override;
  key_page take(std::vector<reply> replies) override;

private:
  enum class phase : uint8_t { groups, consumers, entries, done };

  uint64_t pending_count() const {
    return page_size::max_elements / std::max<size_t>(groups_.size(), 1) + 1;
  }
  key_page take_groups(const reply& stream, const reply& groups);
  key_page take_consumers(const reply& consumers);
  /// The replies have everything from `next_` up to this ID.
  paged_id end_of_page(const std::vector<reply>& replies) const;
  key_page take_entries(std::vector<reply>& replies);
  void remove_placeholder(const paged_id& id, key_page& page) const;
  command closing_write() const;

  std::string key_;
  std::string copy_;
  page_size size_;
  phase phase_ = phase::groups;
  /// The counters of XINFO STREAM at the start of the pass.
  std::string entries_added_;
  std::string max_deleted_id_;
  paged_id last_id_;
  std::vector<std::string> groups_;
  size_t next_group_ = 0;
  paged_id next_;
  /// Of the entries that were copied.
  uint64_t length_ = 0;
  paged_id first_id_;
};

std::vector<command> stream_pager::request() const {
  if (phase_ == phase::groups)
    return {{"XINFO", "STREAM", key_}, {"XINFO", "GROUPS", key_}};
  if (phase_ == phase::consumers)
    return {{"XINFO", "CONSUMERS", key_, groups_[next_group_]}};
  if (phase_ == phase::done)
    return {};
  auto from = text_of(next_);
  auto to = text_of(last_id_);
  std::vector<command> result{
    {"XRANGE", key_, from, to, "COUNT", std::to_string(size_.count())}};
  for (const auto& group : groups_)
    result.push_back(
      {"XPENDING", key_, group, from, to, std::to_string(pending_count())});
  return result;
}

key_page stream_pager::take(std::vector<reply> replies) {
  for (const auto& x : replies)
    if (x.is_error()) {
      error = x.text;
      return {};
    }
  if (phase_ == phase::groups)
    return take_groups(replies[0], replies[1]);
  return phase_ == phase::consumers ? take_consumers(replies[0])
                                    : take_entries(replies);
}

key_page stream_pager::take_groups(const reply& stream, const reply& groups) {
  // The stream must exist even if all its entries are deleted meanwhile.
  key_page result{{{"XGROUP", "CREATE", copy_, "", "0", "MKSTREAM"},
                   {"XGROUP", "DESTROY", copy_, ""}},
                  request()};
  last_id_ = parse_paged_id(info_value(stream, "last-generated-id"));
  entries_added_ = info_value(stream, "entries-added");
  max_deleted_id_ = info_value(stream, "max-deleted-entry-id");
  for (const auto& group : groups.items) {
    auto& write = result.writes.emplace_back(
      command{"XGROUP", "CREATE", copy_,
              groups_.emplace_back(info_value(group, "name")),
              info_value(group, "last-delivered-id")});
    if (auto count = info_value(group, "entries-read"); !count.empty())
      write.insert(write.end(), {"ENTRIESREAD", count});
  }
  phase_ = groups_.empty() ? phase::entries : phase::consumers;
  return result;
}

key_page stream_pager::take_consumers(const reply& consumers) {
  key_page result;
  for (const auto& x : consumers.items)
    result.writes.push_back({"XGROUP", "CREATECONSUMER", copy_,
                             groups_[next_group_], info_value(x, "name")});
  if (++next_group_ == groups_.size())
    phase_ = phase::entries;
  return result;
}

paged_id stream_pager::end_of_page(const std::vector<reply>& replies) const {
  auto result = last_id_;
  for (size_t i = 0; i < replies.size(); ++i)
    if (const auto& rows = replies[i].items;
        rows.size() >= (i == 0 ? size_.count() : pending_count()))
      result = std::min(result, parse_paged_id(column(rows.back(), 0)));
  return result;
}

key_page stream_pager::take_entries(std::vector<reply>& replies) {
  auto end = end_of_page(replies);
  key_page result{{}, request()};
  size_.note(replies.front());
  // A placeholder has no fields.
  std::map<paged_id, std::vector<reply>> entries;
  for (auto& row : replies.front().items)
    if (auto id = parse_paged_id(column(row, 0));
        id <= end && row.items.size() == 2)
      entries[id] = std::move(row.items[1].items);
  std::vector<command> claims;
  for (size_t i = 0; i < groups_.size(); ++i)
    for (const auto& row : replies[i + 1].items)
      if (auto id = parse_paged_id(column(row, 0)); id <= end) {
        entries.try_emplace(id);
        claims.push_back({"XCLAIM", copy_, groups_[i], column(row, 1), "0",
                          text_of(id), "IDLE", column(row, 2), "RETRYCOUNT",
                          column(row, 3), "FORCE", "JUSTID"});
      }
  for (auto& [id, fields] : entries) {
    auto& write
      = result.writes.emplace_back(command{"XADD", copy_, text_of(id)});
    for (auto& x : fields)
      write.push_back(std::move(x.text));
    if (fields.empty())
      write.resize(write.size() + 2);
    else if (length_++ == 0)
      first_id_ = id;
  }
  std::move(claims.begin(), claims.end(), std::back_inserter(result.writes));
  for (const auto& [id, fields] : entries)
    if (fields.empty())
      remove_placeholder(id, result);
  next_ = {end.first + (end.second == UINT64_MAX ? 1 : 0), end.second + 1};
  if (end == last_id_) {
    phase_ = phase::done;
    result.writes.push_back(closing_write());
  }
  return result;
}

void stream_pager::remove_placeholder(const paged_id& id,
                                      key_page& page) const {
  // XDEL would raise the greatest deleted ID, which a trim on the source has
  // not done.
  if (length_ == 0)
    page.writes.push_back({"XTRIM", copy_, "MAXLEN", "0"});
  else if (id < first_id_)
    page.writes.push_back({"XTRIM", copy_, "MINID", text_of(first_id_)});
  else
    page.writes.push_back({"XDEL", copy_, text_of(id)});
}

command stream_pager::closing_write() const {
  command result{"XSETID", copy_, text_of(last_id_)};
  if (!entries_added_.empty() && !max_deleted_id_.empty())
    result.insert(result.end(), {"ENTRIESADDED", entries_added_, "MAXDELETEDID",
                                 max_deleted_id_});
  return result;
}

} // namespace

std::unique_ptr<key_pager> make_stream_pager(const std::string& key,
                                             const key_measure& size,
                                             const std::string& copy) {
  return std::make_unique<stream_pager>(key, size, copy);
}

std::vector<std::string> stream_facts(const command& check, const reply& x) {
  auto is_info = check.front() == "XINFO";
  if (is_info && check[1] == "STREAM")
    return {info_value(x, "last-generated-id")};
  std::vector<std::string> result;
  for (const auto& row : x.items)
    if (is_info)
      result.insert(result.end(), {info_value(row, "name"),
                                   info_value(row, "last-delivered-id"),
                                   info_value(row, "pending")});
    else
      result.insert(result.end(), {column(row, 0), column(row, 1)});
  return result;
}

} // namespace covey::core::migration
