// GEOSEARCH, GEORADIUS and their variants.

#include "covey/core/linearizable/rows/sorted_sets/scores.hpp"
#include "covey/core/redis/linearizable/geo/commands.hpp"
#include "covey/core/redis/linearizable/sorted_sets/with_set.hpp"

#include <algorithm>

namespace covey::core::geo {

namespace {

/// Where a command expects the region: at fixed positions, or among options.
enum class syntax : uint8_t { radius, radius_by_member, search };

class search {
public:
  /// `stores`: the command has a destination, or accepts one as an option.
  search(const command_line& line, syntax form, bool stores,
         sorted_sets::sorted_set& set)
    : line_(line), form_(form), stores_(stores), set_(set) {}

  reply run(database& db) {
    parse_fixed_arguments();
    while (error_.empty() && next_ < line_.size())
      parse_option(lower(line_[next_++]));
    check_options();
    if (!error_.empty())
      return reply::error(error_);
    auto matches = find_matches(db);
    if (!destination_) {
      auto result = reply::array();
      for (auto& x : matches) {
        const auto& item = result.items.emplace_back(describe(std::move(x)));
        if (!hold_element(db, item.items.size() * sizeof(reply)))
          break;
      }
      return result;
    }
    std::vector<sorted_sets::element> elements;
    elements.reserve(matches.size());
    for (auto& x : matches)
      elements.push_back(
        {std::move(x.member), stores_distance_ ? x.metres / unit_ : x.score});
    return sorted_sets::store_elements(db, *destination_, elements);
  }

private:
  enum class order : uint8_t { none, ascending, descending };
  struct match {
    std::string member;
    double score;
    double metres;
  };

  /// Only the first error is kept.
  void fail(std::string_view text) {
    if (error_.empty())
      error_ = text;
  }
  bool has_more(size_t arguments) const {
    return line_.size() - next_ >= arguments;
  }

  void parse_coordinates() {
    fail(parse_position(line_, next_, region_.centre).text);
    next_ += 2;
    from_position_ = true;
  }
  void parse_member() {
    if (auto score = set_.score_of(line_[next_++]))
      region_.centre = from_score(*score);
    else if (set_.size() > 0)
      fail("ERR could not decode requested zset member");
    from_member_ = true;
  }
  double parse_length(const char* error) {
    auto result = sorted_sets::to_score(line_[next_++]);
    if (!result)
      fail(error);
    return result.value_or(0);
  }
  void parse_unit() {
    if (auto unit = metres_per_unit(line_[next_++]))
      unit_ = *unit;
    else
      fail(unknown_unit);
  }
  void parse_radius() {
    auto radius = parse_length("ERR need numeric radius");
    if (radius < 0)
      fail("ERR radius cannot be negative");
    parse_unit();
    region_.half_width = region_.half_height = radius * unit_;
    by_radius_ = true;
  }
  void parse_box() {
    auto width = parse_length("ERR need numeric width");
    auto height = parse_length("ERR need numeric height");
    if (width < 0 || height < 0)
      fail("ERR height or width cannot be negative");
    parse_unit();
    region_ = {region_.centre, true, width * unit_ / 2, height * unit_ / 2};
  }
  void parse_count() {
    auto count = to_integer(line_[next_++]);
    if (!count || *count < 1)
      fail(count ? "ERR COUNT must be > 0" : not_an_integer);
    else
      count_ = static_cast<size_t>(*count);
  }

  void parse_fixed_arguments() {
    if (form_ == syntax::radius) {
      parse_coordinates();
      parse_radius();
    } else if (form_ == syntax::radius_by_member) {
      parse_member();
      // Redis does not check the radius if the key is absent.
      if (set_.size() > 0)
        parse_radius();
      else
        next_ += 2;
    } else if (stores_) {
      destination_ = line_[1];
      ++next_;
    }
  }

  void parse_option(std::string_view name) {
    if (name == "withdist")
      with_distance_ = true;
    else if (name == "withhash")
      with_hash_ = true;
    else if (name == "withcoord")
      with_position_ = true;
    else if (name == "any")
      takes_any_ = true;
    else if (name == "asc" || name == "desc")
      order_ = name == "asc" ? order::ascending : order::descending;
    else if (name == "count" && has_more(1))
      parse_count();
    else if (form_ == syntax::search)
      parse_search_option(name);
    else
      parse_store_option(name);
  }
  void parse_search_option(std::string_view name) {
    if (name == "storedist" && stores_)
      stores_distance_ = true;
    else if (name == "frommember" && has_more(1) && !from_position_)
      parse_member();
    else if (name == "fromlonlat" && has_more(2) && !from_member_)
      parse_coordinates();
    else if (name == "byradius" && has_more(2) && !region_.is_box)
      parse_radius();
    else if (name == "bybox" && has_more(3) && !by_radius_)
      parse_box();
    else
      fail(syntax_error);
  }
  void parse_store_option(std::string_view name) {
    if ((name != "store" && name != "storedist") || !stores_ || !has_more(1))
      return fail(syntax_error);
    destination_ = line_[next_++];
    stores_distance_ = name == "storedist";
  }

  bool has_details() const {
    return with_distance_ || with_hash_ || with_position_;
  }
  void check_options() {
    auto is_search = form_ == syntax::search;
    if (destination_ && has_details())
      fail(
        std::string{is_search ? "ERR GEOSEARCHSTORE"
                              : "ERR STORE option in GEORADIUS"}
        + " is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
    if (!from_member_ && !from_position_)
      fail("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for "
           + std::string{line_[0]});
    if (is_search && !by_radius_ && !region_.is_box)
      fail("ERR exactly one of BYRADIUS and BYBOX can be specified for "
           + std::string{line_[0]});
    if (takes_any_ && !count_)
      fail("ERR the ANY argument requires COUNT argument");
  }

  std::vector<match> find_matches(database& db) {
    std::vector<match> result;
    auto enough = takes_any_ ? *count_ : SIZE_MAX;
    auto add = [&](std::string_view member, double score) {
      if (auto at = from_score(score);
          region_.contains(at) && hold_element(db, member.size()))
        result.push_back(
          {std::string{member}, score, distance(region_.centre, at)});
      return result.size() < enough;
    };
    for (auto cell : cells_around(region_))
      if (result.size() < enough)
        set_.visit({set_.rank(static_cast<double>(cell.first)),
                    set_.rank(static_cast<double>(cell.end))},
                   add);
    // Without ANY, COUNT asks for the nearest.
    if (order_ != order::none || (count_ && !takes_any_))
      std::stable_sort(
        result.begin(), result.end(), [this](const match& x, const match& y) {
          return order_ == order::descending ? x.metres > y.metres
                                             : x.metres < y.metres;
        });
    result.resize(std::min(result.size(), count_.value_or(SIZE_MAX)));
    return result;
  }

  reply describe(match x) const {
    auto member = reply::bulk(std::move(x.member));
    if (!has_details())
      return member;
    auto result = reply::array();
    result.items.push_back(std::move(member));
    if (with_distance_)
      result.items.push_back(distance_reply(x.metres / unit_));
    if (with_hash_)
      result.items.push_back(reply::integer(static_cast<int64_t>(x.score)));
    if (with_position_)
      result.items.push_back(position_reply(from_score(x.score)));
    return result;
  }

  const command_line& line_;
  syntax form_;
  bool stores_;
  sorted_sets::sorted_set& set_;
  /// The index of the next argument.
  size_t next_ = 2;
  std::string error_;

  region region_;
  /// In metres.
  double unit_ = 1;
  bool from_member_ = false;
  bool from_position_ = false;
  bool by_radius_ = false;
  order order_ = order::none;
  std::optional<size_t> count_;
  bool takes_any_ = false;
  bool with_distance_ = false;
  bool with_hash_ = false;
  bool with_position_ = false;
  std::optional<std::string_view> destination_;
  bool stores_distance_ = false;
};

template <syntax Form, bool Stores>
reply run_search(database& db, const command_line& line) {
  const auto& key = line[Form == syntax::search && Stores ? 2 : 1];
  return sorted_sets::with_set(db, key, [&](sorted_sets::sorted_set& set) {
    return search{line, Form, Stores, set}.run(db);
  });
}

/// The source, and the argument of each STORE or STOREDIST.
std::vector<std::string_view> radius_keys(const command_line& line) {
  constexpr size_t first_option = 5;
  std::vector<std::string_view> result;
  if (line.size() > 1)
    result.emplace_back(line[1]);
  for (auto i = first_option; i + 1 < line.size(); ++i)
    if (auto name = lower(line[i]); name == "store" || name == "storedist")
      result.emplace_back(line[++i]);
  return result;
}

} // namespace

void add_search_commands(std::vector<command_spec>& out) {
  namespace flag = command_flag;
  constexpr auto by_position = syntax::radius;
  constexpr auto by_member = syntax::radius_by_member;
  out.insert(
    out.end(),
    {{"geosearch", -7, flag::read, run_search<syntax::search, false>},
     {"geosearchstore",
      -8,
      flag::write | flag::replaces_first,
      run_search<syntax::search, true>,
      {1, 2, 1}},
     command_spec{"georadius", -6, flag::write | flag::replaces_last,
                  run_search<by_position, true>, one_key, radius_keys}
       .notifies("zgeoradiusstore"),
     {"georadius_ro", -6, flag::read, run_search<by_position, false>},
     command_spec{"georadiusbymember", -5, flag::write | flag::replaces_last,
                  run_search<by_member, true>, one_key, radius_keys}
       .notifies("zgeoradiusstore"),
     {"georadiusbymember_ro", -5, flag::read, run_search<by_member, false>}});
}

} // namespace covey::core::geo
