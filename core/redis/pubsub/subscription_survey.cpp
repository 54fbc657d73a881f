#include "covey/core/redis/pubsub/subscription_survey.hpp"

#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/glob.hpp"
#include "covey/core/redis/subcommands.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr const char* too_many_channels
  = "ERR too many channels for one reply: use a narrower pattern";

/// Returns the size of the new entry.
size_t append_count(reply& report, std::string name, int64_t count) {
  auto bytes = name.size() + 8;
  report.items.push_back(reply::bulk(std::move(name)));
  report.items.push_back(reply::integer(count));
  return bytes;
}

} // namespace

subscription_survey::subscription_survey(std::vector<std::string> line)
  : line_(std::move(line)) {
  line_.resize(std::max<size_t>(line_.size(), 2));
  auto part = lower(line_[1]);
  size_t bytes = 0;
  for (const auto& argument : line_)
    bytes += argument.size() + 1;
  if (part == "shardchannels" || part == "shardnumsub")
    kind_ = channel_kind::shard;
  if (part == "numsub" || part == "shardnumsub") {
    question_ = question::subscribers;
  } else if (part == "numpat") {
    question_ = question::patterns;
    kind_ = channel_kind::pattern;
    if (line_.size() != 2)
      error_ = wrong_arity("pubsub|numpat");
  } else if (part != "channels" && part != "shardchannels") {
    error_ = unknown_subcommand(line_);
  } else if (line_.size() > 3) {
    error_ = misused_subcommand(line_);
  }
  if (bytes > max_query_bytes)
    error_ = reply::error("ERR the arguments exceed 1 MB: split the request");
}

reply subscription_survey::report(const subscription_table& table,
                                  const client_filter& counts) const {
  if (error_.is_error())
    return error_;
  const auto& all = table.all(kind_);
  auto result = reply::array();
  size_t bytes = 0;
  auto collect = [&](const auto& entry) {
    const auto& clients = entry.second;
    auto count = counts ? std::count_if(clients.begin(), clients.end(), counts)
                        : static_cast<ptrdiff_t>(clients.size());
    if (count > 0)
      bytes += append_count(result, entry.first, count);
  };
  if (question_ == question::subscribers) {
    for (auto name : std::set<std::string_view>{line_.begin() + 2, line_.end()})
      if (auto i = all.find(name); i != all.end())
        collect(*i);
    return result;
  }
  auto pattern = line_.size() == 3 ? std::string_view{line_[2]} : "*";
  auto prefix = fixed_prefix(pattern);
  bounded_glob glob;
  for (auto i = all.lower_bound(prefix);
       i != all.end() && i->first.compare(0, prefix.size(), prefix) == 0; ++i) {
    if (glob.matches(pattern, i->first))
      collect(*i);
    if (glob.exhausted())
      return reply::error(bounded_glob::too_complex);
    if (bytes > max_report_bytes)
      return reply::error(too_many_channels);
  }
  return result;
}

reply subscription_survey::combine(std::vector<reply> reports) {
  if (reports.size() == 1)
    return std::move(reports.front());
  subscription_survey all{{"pubsub", "channels"}};
  for (auto& x : reports)
    all.add(std::move(x));
  if (all.error_.is_error())
    return all.error_;
  auto result = reply::array();
  size_t bytes = 0;
  for (const auto& [name, count] : all.counts_)
    bytes += append_count(result, name, count);
  return bytes > max_report_bytes ? reply::error(too_many_channels) : result;
}

void subscription_survey::add(reply report) {
  auto& items = report.items;
  for (size_t i = 0; i + 1 < items.size(); i += 2)
    counts_[std::move(items[i].text)] += items[i + 1].number;
  if (report.is_error())
    error_ = std::move(report);
}

reply subscription_survey::result() const {
  if (error_.is_error())
    return error_;
  if (question_ == question::patterns)
    return reply::integer(static_cast<int64_t>(counts_.size()));
  auto list = reply::array();
  if (question_ == question::channels) {
    for (const auto& entry : counts_)
      list.items.push_back(reply::bulk(entry.first));
    return list;
  }
  for (size_t i = 2; i < line_.size(); ++i) {
    auto found = counts_.find(line_[i]);
    list.items.push_back(reply::bulk(line_[i]));
    list.items.push_back(
      reply::integer(found == counts_.end() ? 0 : found->second));
  }
  return list;
}

} // namespace covey::core
