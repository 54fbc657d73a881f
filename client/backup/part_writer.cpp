#include "covey/client/backup/part_writer.hpp"

#include "covey/messages/network/password.hpp"

namespace covey::client {

namespace {

/// Small enough for one upload, and for reading one table alone.
constexpr uint64_t max_row_file_bytes = 64 << 20;
constexpr size_t file_key_bytes = 32;

} // namespace

row_writer& part_writer::open() {
  if (file_)
    return *file_;
  backup_part part{
    to_.stem + '-' + std::to_string(number_)
    + (finished_.empty() ? "" : '.' + std::to_string(finished_.size()))
    + ".rows"};
  if (to_.encrypts)
    part.key = network::secret_random_bytes(file_key_bytes);
  return file_.emplace(to_.store, to_.folder, std::move(part), to_.format);
}

void part_writer::add(const backup_row& row) {
  auto& file = open();
  file.add(row);
  if (file.bytes() >= max_row_file_bytes)
    close();
}

void part_writer::close() {
  if (file_)
    finished_.push_back(file_->finish());
  file_.reset();
}

std::vector<backup_part> part_writer::finish() {
  close();
  return std::move(finished_);
}

} // namespace covey::client
