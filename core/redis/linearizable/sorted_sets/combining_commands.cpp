// The union, intersection and difference of sorted sets and sets.

#include "covey/core/linearizable/rows/sorted_sets/scores.hpp"
#include "covey/core/redis/linearizable/multi_pop.hpp"
#include "covey/core/redis/linearizable/sorted_sets/commands.hpp"
#include "covey/core/redis/linearizable/sorted_sets/with_set.hpp"

#include <algorithm>
#include <cmath>
#include <memory>
#include <tuple>

namespace covey::core::sorted_sets {

namespace {

enum class output : uint8_t { elements, stored, count };
enum class aggregation : uint8_t { sum, min, max };

/// Infinity minus infinity, and infinity times 0, count as 0.
double zero_if_nan(double x) {
  return std::isnan(x) ? 0 : x;
}

class combination {
public:
  combination(database& db, set_operation how, output result)
    : db_(db), how_(how), output_(result) {}

  reply run(const command_line& line) {
    size_t first = output_ == output::stored ? 3 : 2;
    auto error = open_sources(line, first);
    if (!error.is_error())
      error = parse_options(line, first + sources_.size());
    if (error.is_error())
      return error;
    order_sources();
    auto elements = how_ == set_operation::union_of ? unite() : filter();
    if (output_ == output::count)
      return count_reply(elements.size());
    std::sort(elements.begin(), elements.end(), [](auto& x, auto& y) {
      return std::tie(x.score, x.member) < std::tie(y.score, y.member);
    });
    return output_ == output::stored ? store_elements(db_, line[1], elements)
                                     : to_reply(elements, with_scores_);
  }

private:
  struct source {
    std::unique_ptr<row_collection> members;
    double weight = 1;
  };

  reply open_sources(const command_line& line, size_t first) {
    auto count = to_integer(line[first - 1]);
    if (!count)
      return reply::error(not_an_integer);
    if (*count < 1)
      return reply::error("ERR at least 1 input key is needed for '"
                          + lower(line[0]) + "' command");
    if (static_cast<uint64_t>(*count) > line.size() - first)
      return reply::error(syntax_error);
    for (auto i = first; i < first + static_cast<size_t>(*count); ++i) {
      auto head = db_.find(line[i]);
      auto kind = head ? head->kind : value_kind::set;
      if (kind != value_kind::set && kind != value_kind::sorted_set)
        return reply::error(wrong_kind);
      sources_.push_back({std::make_unique<row_collection>(db_, kind, head)});
    }
    return {};
  }

  reply parse_options(const command_line& line, size_t first) {
    auto weighs = how_ != set_operation::difference && output_ != output::count;
    for (auto i = first; i < line.size(); ++i) {
      auto option = lower(line[i]);
      auto rest = line.size() - i - 1;
      if (option == "weights" && weighs && rest >= sources_.size()) {
        for (auto& x : sources_) {
          auto weight = to_score(line[++i]);
          if (!weight)
            return reply::error("ERR weight value is not a float");
          x.weight = *weight;
        }
      } else if (option == "aggregate" && weighs && rest > 0) {
        auto name = lower(line[++i]);
        if (name != "sum" && name != "min" && name != "max")
          return reply::error(syntax_error);
        aggregation_ = name == "sum"   ? aggregation::sum
                       : name == "min" ? aggregation::min
                                       : aggregation::max;
      } else if (option == "withscores" && output_ == output::elements) {
        with_scores_ = true;
      } else if (option == "limit" && output_ == output::count && rest > 0) {
        auto limit = to_integer(line[++i]).value_or(-1);
        if (limit < 0)
          return reply::error("ERR LIMIT can't be negative");
        limit_ = limit > 0 ? static_cast<size_t>(limit) : SIZE_MAX;
      } else {
        return reply::error(syntax_error);
      }
    }
    return {};
  }

  /// Redis also adds up scores from the smallest source on, so sums are rounded
  /// alike. Empty sources subtract nothing, and would cost a step per member.
  void order_sources() {
    if (how_ == set_operation::difference)
      sources_.erase(std::remove_if(sources_.begin() + 1, sources_.end(),
                                    [](const source& x) {
                                      return x.members->size() == 0;
                                    }),
                     sources_.end());
    else
      std::stable_sort(sources_.begin(), sources_.end(),
                       [](const source& x, const source& y) {
                         return x.members->size() < y.members->size();
                       });
  }

  /// May be NaN. The members of a plain set have the score 1.
  double weighted(const source& from, std::string_view value) {
    if (from.members->head().kind == value_kind::set)
      return from.weight;
    auto score = decode_score(value);
    if (!score)
      db_.fail_damaged();
    return score.value_or(0) * from.weight;
  }

  /// `total` is not NaN, and neither is the result.
  double aggregated(double total, double x) const {
    return aggregation_ == aggregation::sum   ? zero_if_nan(total + x)
           : aggregation_ == aggregation::min ? std::min(total, x)
                                              : std::max(total, x);
  }

  std::vector<element> unite() {
    std::vector<element> result;
    std::unordered_map<std::string_view, size_t> positions;
    for (const auto& from : sources_) {
      collection_items items;
      from.members->page(0, SIZE_MAX, items);
      for (const auto& [member, value] : items) {
        auto score = zero_if_nan(weighted(from, value));
        auto [at, is_new] = positions.try_emplace(member, result.size());
        if (is_new)
          result.push_back({std::string{member}, score});
        else
          result[at->second].score
            = aggregated(result[at->second].score, score);
      }
    }
    return result;
  }

  /// The score in the result of an element of the first source, if it has one.
  std::optional<double> probe(std::string_view member, std::string_view value) {
    auto intersects = how_ == set_operation::intersection;
    auto score = zero_if_nan(weighted(sources_.front(), value));
    for (size_t i = 1; i < sources_.size(); ++i) {
      auto other = sources_[i].members->find(member);
      if (other.has_value() != intersects
          || db_.status() != operation_status::ok)
        return std::nullopt;
      if (other)
        score = aggregated(score, weighted(sources_[i], *other));
    }
    return score;
  }

  /// Reads only the first source whole, so the others may be of any size.
  std::vector<element> filter() {
    constexpr size_t max_page_size = 256;
    auto page_size = std::min(limit_, max_page_size);
    std::vector<element> result;
    uint64_t cursor = 0;
    do {
      collection_items items;
      cursor = sources_.front().members->page(cursor, page_size, items);
      page_size = std::min(2 * page_size, max_page_size);
      for (const auto& [member, value] : items) {
        if (auto score = probe(member, value))
          result.push_back({std::string{member}, *score});
        if (result.size() == limit_)
          return result;
      }
    } while (cursor != 0);
    return result;
  }

  database& db_;
  set_operation how_;
  output output_;
  std::vector<source> sources_;
  aggregation aggregation_ = aggregation::sum;
  bool with_scores_ = false;
  size_t limit_ = SIZE_MAX;
};

template <set_operation How, output Result>
command_spec combining(std::string_view name) {
  command_spec::row_function* run = [](database& db, const command_line& line) {
    return combination{db, How, Result}.run(line);
  };
  if (Result != output::stored)
    return {name, -3, command_flag::read, run, on_rows::counted_keys};
  return {name, -4,      command_flag::write | command_flag::replaces_first,
          run,  one_key, on_rows::destination_and_counted_keys};
}

} // namespace

void add_combining_commands(std::vector<command_spec>& out) {
  using op = set_operation;
  out.insert(out.end(),
             {combining<op::union_of, output::elements>("zunion"),
              combining<op::union_of, output::stored>("zunionstore"),
              combining<op::intersection, output::elements>("zinter"),
              combining<op::intersection, output::stored>("zinterstore"),
              combining<op::intersection, output::count>("zintercard"),
              combining<op::difference, output::elements>("zdiff"),
              combining<op::difference, output::stored>("zdiffstore")});
}

} // namespace covey::core::sorted_sets
