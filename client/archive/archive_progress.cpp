#include "covey/client/archive/archive_progress.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/base/parsing.hpp"

#include <sstream>

namespace covey::client {

namespace {

constexpr const char* progress_object = "points/progress";

} // namespace

uint64_t archive_progress::current_ms(const backup_manifest& point) const {
  auto i = keyspaces.find(point.keyspaces.front().settings.name());
  return i != keyspaces.end() && i->second.number <= point.point.number
             && cluster_id == point.point.cluster_id
           ? std::max(complete_ms(point), i->second.current_ms)
           : complete_ms(point);
}

archive_progress read_progress(backup_location& location) {
  auto text = location.read_text(progress_object);
  std::string_view rest = text;
  auto checksum = core::to_number<uint64_t>(core::take_until(rest, '\n'));
  archive_progress result;
  if (checksum != core::hash64(rest))
    return result;
  std::istringstream in{std::string{rest}};
  in >> result.cluster_id >> result.description;
  archive_progress::keyspace x;
  for (std::string name; in >> name >> x.number >> x.current_ms;)
    result.keyspaces[name] = x;
  return result;
}

void write_progress(backup_location& location, const archive_progress& x) {
  std::ostringstream out;
  out << x.cluster_id << ' ' << x.description << '\n';
  for (const auto& [name, keyspace] : x.keyspaces)
    out << name << ' ' << keyspace.number << ' ' << keyspace.current_ms << '\n';
  location.write_text(progress_object, std::to_string(core::hash64(out.str()))
                                         + '\n' + out.str());
}

} // namespace covey::client
