#include "covey/storage/upkeep/upkeep_record.hpp"

#include "covey/storage/file_system.hpp"

#include <algorithm>
#include <ctime>
#include <sstream>

namespace covey::storage {

namespace {

constexpr const char* upkeep_file = "/UPKEEP";
constexpr uint64_t upkeep_format = 1;

} // namespace

uint64_t upkeep_now_s() {
  return static_cast<uint64_t>(std::max<std::time_t>(std::time(nullptr), 0));
}

upkeep_record upkeep_record::load(const std::string& directory) {
  auto now_s = upkeep_now_s();
  failure ignored;
  std::istringstream in{
    read_file(directory + upkeep_file, ignored).value_or("")};
  uint64_t format = 0;
  upkeep_record x;
  if (!(in >> format >> x.scrubbed_s >> x.next_segment >> x.erased_s)
      || format != upkeep_format)
    return {now_s, 0, now_s};
  return x;
}

void upkeep_record::save(const std::string& directory) const {
  std::ostringstream out;
  out << upkeep_format << ' ' << scrubbed_s << ' ' << next_segment << ' '
      << erased_s << '\n';
  failure ignored;
  replace_file(directory + upkeep_file, out.str(), ignored);
}

} // namespace covey::storage
