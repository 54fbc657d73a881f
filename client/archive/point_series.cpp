#include "covey/client/archive/point_series.hpp"

#include "covey/client/common/interrupt.hpp"
#include "covey/core/base/parsing.hpp"
#include "covey/messages/network/password.hpp"

#include <algorithm>

namespace covey::client {

namespace {

// DO NOT CHANGE: the names of objects depend on these.
constexpr std::string_view keyspace_series_prefix = "keyspace-";
constexpr size_t point_digits = 10;
/// Finding the newest point lists one such folder.
constexpr uint64_t points_per_folder = 200;

std::string padded_number(uint64_t number) {
  auto digits = std::to_string(number);
  return digits.insert(0, point_digits - std::min(point_digits, digits.size()),
                       '0');
}

std::optional<uint64_t> leading_number(std::string_view name) {
  return name.size() < point_digits
           ? std::nullopt
           : core::to_number<uint64_t>(name.substr(0, point_digits));
}

} // namespace

point_series::point_series(backup_location& location, std::string keyspace)
  : location_(location), keyspace_(std::move(keyspace)),
    root_("points/"
          + (keyspace_.empty()
               ? "cluster"
               : std::string{keyspace_series_prefix} + keyspace_)) {}

std::vector<std::string>
point_series::keyspaces_in(const backup_location& location) {
  std::vector<std::string> result;
  for (const auto& name : location.store().list("points"))
    if (name.rfind(keyspace_series_prefix, 0) == 0
        && name != keyspace_series_prefix)
      result.push_back(name.substr(keyspace_series_prefix.size()));
  return result;
}

std::string point_series::folder_of(uint64_t number, point_form form) const {
  return root_ + '/'
         + (form == point_form::full
              ? "full"
              : padded_number(number - number % points_per_folder));
}

std::string point_series::id_of(uint64_t number, point_form form) const {
  return folder_of(number, form) + '/' + padded_number(number)
         + (form == point_form::merged ? ".merged" : "");
}

std::vector<uint64_t>
point_series::numbers_in(const std::string& folder,
                         const std::string& suffix) const {
  std::vector<uint64_t> result;
  for (const auto& name : store().list(folder))
    if (auto number = leading_number(name);
        number && name.substr(point_digits) == suffix)
      result.push_back(*number);
  return result;
}

uint64_t point_series::outermost(bool is_newest) const {
  auto folders = numbers_in(root_, {});
  if (is_newest)
    std::reverse(folders.begin(), folders.end());
  for (auto first : folders)
    if (auto all = numbers_in(folder_of(first, point_form::original), ".json");
        !all.empty())
      return is_newest ? all.back() : all.front();
  return 0;
}

uint64_t point_series::newest() const {
  return outermost(true);
}

uint64_t point_series::oldest() const {
  auto first = outermost(false);
  if (first <= 1)
    return first;
  auto fulls = numbers_in(folder_of(0, point_form::full), ".json");
  auto full = std::lower_bound(fulls.begin(), fulls.end(), first);
  return full != fulls.end() ? *full : first;
}

uint64_t point_series::full_up_to(uint64_t number) const {
  auto fulls = numbers_in(folder_of(0, point_form::full), ".json");
  auto later = std::upper_bound(fulls.begin(), fulls.end(), number);
  return later != fulls.begin() ? *std::prev(later) : 0;
}

backup_manifest point_series::read(uint64_t number, point_form form) const {
  auto id = id_of(number, form);
  auto result = location_.read(id + ".json", id);
  if (result.point.number != number || result.point.base >= number
      || (!keyspace_.empty() && result.find(keyspace_) == nullptr))
    throw tool_error{"'" + store().path_of(id) + ".json' is damaged",
                     tool_error::kind::damaged};
  return result;
}

std::optional<backup_manifest> point_series::find(uint64_t number,
                                                  point_form form) const {
  try {
    return read(number, form);
  } catch (const tool_error& error) {
    if (error.cause != tool_error::kind::missing)
      throw;
    return std::nullopt;
  }
}

backup_manifest point_series::readable_up_to(uint64_t number) const {
  constexpr uint64_t max_attempts = 100;
  for (auto last = number - std::min(number, max_attempts); number > last;
       --number)
    try {
      return read(number);
    } catch (const tool_error& error) {
      if (!error.is_data_loss())
        throw;
    }
  return {};
}

void point_series::check_files(const backup_chain& chain) const {
  std::map<std::string, std::vector<std::string>> folders;
  for (const auto& x : chain)
    for (const auto& part : x.keyspaces.front().parts) {
      auto [names, is_new] = folders.try_emplace(x.folder);
      if (is_new)
        names->second = store().list(x.folder);
      if (!std::binary_search(names->second.begin(), names->second.end(),
                              part.file))
        throw tool_error{"'" + store().path_of(x.folder + '/' + part.file)
                           + "' is missing",
                         tool_error::kind::missing};
    }
}

bool point_series::write(backup_manifest& x, point_form form,
                         const file_writer& write_files) const {
  x.id = id_of(x.point.number, form);
  x.folder = folder_of(x.point.number, form);
  // Another attempt at this point, or another archiver, writes other files.
  auto stem = padded_number(x.point.number) + '.'
              + network::generate_password().substr(0, 12);
  auto may_be_stored = false;
  try {
    if (write_files) {
      auto written = write_files(location_.target(x, x.folder, stem));
      if (!written)
        return false;
      x.keyspaces = {std::move(*written)};
    }
    may_be_stored = true;
    location_.write(x.id + ".json", x);
    return true;
  } catch (const tool_error& error) {
    try {
      if (!may_be_stored || error.cause == tool_error::kind::conflict)
        store().remove_all(x.folder, stem);
    } catch (const tool_error&) {
      // The files expire with their number.
    }
    throw;
  }
}

void point_series::remove_before(uint64_t number) const {
  // A manifest goes before its files, and a full point before its increments.
  auto clear = [&](const std::string& folder) {
    auto names = store().list(folder);
    std::stable_partition(names.begin(), names.end(), [](const auto& name) {
      return name.find(".json") != std::string::npos;
    });
    for (const auto& name : names)
      if (leading_number(name).value_or(number) < number && !was_interrupted())
        store().remove((folder + '/').append(name));
  };
  clear(folder_of(0, point_form::full));
  for (auto first : numbers_in(root_, {})) {
    if (first >= number || was_interrupted())
      return;
    clear(folder_of(first, point_form::original));
    if (first + points_per_folder <= number)
      store().remove(folder_of(first, point_form::original));
  }
}

} // namespace covey::client
