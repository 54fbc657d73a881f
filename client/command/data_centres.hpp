// What the command tells of data centres: who is in which, and what one has
// that another one lacks.

#pragma once

#include "covey/messages/status/data_centres.hpp"

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

namespace covey::client {

/// A table with an empty line before it; nothing if there is one data centre
/// only.
std::string data_centres_text(const std::vector<data_centre>& all);
nlohmann::ordered_json data_centres_json(const std::vector<data_centre>& all);

/// How far data centres are behind each other: hints that wait in one for
/// members of another, added up over the nodes that keep them.
class data_centre_lags {
public:
  /// `members`: of whom an answer is expected.
  explicit data_centre_lags(const wire::StatusReply& members);

  /// What one of them says of itself; nothing with a code.
  void add(const wire::StatusReply& answer);

  /// A line for each that is, or may be, behind another.
  std::string str() const;
  /// The fields `lags`, `unanswered` and `marked_slots`.
  void add_to(nlohmann::ordered_json& object) const;

private:
  struct lag {
    /// Misses what `behind` has.
    std::string name;
    std::string behind;
    backlog lacks;
  };

  std::vector<std::string> silent_in(const std::string& data_centre) const;

  std::vector<lag> lags_;
  /// Data centres of the members that have not answered.
  std::vector<std::pair<std::string, std::string>> silent_;
  uint64_t marked_slots_ = 0;
  bool has_lost_one_ = false;
};

} // namespace covey::client
