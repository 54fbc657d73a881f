#include "covey/client/backup/chain_reader.hpp"

#include <utility>

namespace covey::client {

chain_reader::source::source(std::string where, const backup_part& part,
                             bool skips_damage)
  : file(where, skips_damage), path(std::move(where)), rows(part.rows),
    bytes(part.bytes), reads_all(skips_damage) {
  advance();
}

void chain_reader::source::advance() {
  at_end = !file.next(head);
}

std::string chain_reader::source::problem() const {
  auto is_short = at_end && (file.rows() != rows || file.bytes() != bytes);
  if (file.why().empty() && file.damaged_blocks() == 0 && !is_short)
    return {};
  auto result = file.why();
  if (result.empty())
    result = "'" + path + "' is damaged";
  if (at_end && file.rows() < rows && (reads_all || file.why().empty()))
    result += " (" + std::to_string(rows - file.rows()) + " of its "
              + std::to_string(rows) + " rows are missing)";
  return result;
}

chain_reader::chain_reader(const std::string& directory,
                           const std::vector<backup_manifest>& chain,
                           const std::string& keyspace, uint32_t part,
                           bool skips_damage)
  : skips_damage_(skips_damage) {
  for (const auto& x : chain)
    if (const auto* ks = x.find(keyspace)) {
      const auto& file = ks->parts[part];
      sources_.emplace_back(directory + "/" + x.id + "/" + file.file, file,
                            skips_damage);
    }
}

bool chain_reader::next(backup_row& row) {
  for (;;) {
    source* first = nullptr;
    // Of the same key the newest backup, which comes last, knows best.
    for (auto& x : sources_)
      if (!x.at_end && (first == nullptr || !comes_before(first->head, x.head)))
        first = &x;
    if (first == nullptr || !why().empty())
      return false;
    row = std::move(first->head);
    first->advance();
    for (auto& x : sources_)
      if (!x.at_end && !comes_before(row, x.head))
        x.advance();
    if (!row.record.empty())
      return true;
  }
}

std::string chain_reader::why() const {
  if (!skips_damage_)
    for (const auto& x : sources_)
      if (auto problem = x.problem(); !problem.empty())
        return problem;
  return {};
}

std::vector<std::string> chain_reader::damage() const {
  std::vector<std::string> result;
  for (const auto& x : sources_)
    if (auto problem = x.problem(); !problem.empty())
      result.push_back(std::move(problem));
  return result;
}

uint64_t chain_reader::damaged_blocks() const {
  uint64_t result = 0;
  for (const auto& x : sources_)
    result += x.file.damaged_blocks();
  return result;
}

} // namespace covey::client
