#include "covey/tests/storage/crash/model_disk.hpp"

#include "covey/tests/storage/crash/disk_model.h"

#include <cinttypes>
#include <cstdio>
#include <fstream>

namespace covey::storage::crash {

namespace {

uint64_t announce_seed() {
  const char* given = std::getenv("COVEY_SEED");
  uint64_t seed
    = given != nullptr ? std::stoull(given) : std::random_device{}();
  std::printf("COVEY_SEED=%" PRIu64 "\n", seed);
  std::fflush(stdout);
  return seed;
}

} // namespace

model_disk::model_disk(model_programs programs)
  : programs_(std::move(programs)),
    root_(std::filesystem::canonical(place_.path()) / "disk"),
    random_(announce_seed()) {
  std::filesystem::create_directory(root_);
}

std::string model_disk::operator/(const std::string& name) const {
  return root_ + "/" + name;
}

uint64_t model_disk::random() {
  return random_();
}

void model_disk::reset() const {
  std::filesystem::remove_all(root_ + "/.pins");
  std::filesystem::remove_all(root_ + ".model");
}

void model_disk::kill_at(uint64_t count) const {
  write_control("kill-at", "* * " + std::to_string(count));
}

void model_disk::ignore_syncs() const {
  write_control("ignore-syncs", "");
}

void model_disk::preload() const {
  ::setenv("LD_PRELOAD", programs_.library.c_str(), 1);
  ::setenv(DISK_MODEL_ROOT, root_.c_str(), 1);
}

uint64_t model_disk::cut_power() {
  auto command = "exec '" + programs_.script + "' '" + root_ + "' "
                 + std::to_string(random());
  auto* output = ::popen(command.c_str(), "r");
  if (output == nullptr)
    throw std::runtime_error("cannot run " + command);
  uint64_t unsynced = 0;
  auto fields = std::fscanf(output, "%" SCNu64, &unsynced);
  if (::pclose(output) != 0 || fields != 1)
    throw std::runtime_error("the power cut failed: " + command);
  return unsynced;
}

void model_disk::write_control(const char* name,
                               const std::string& text) const {
  std::filesystem::create_directory(root_ + ".model");
  if (!(std::ofstream{root_ + ".model/" + name} << text << std::flush))
    throw std::runtime_error(std::string{"cannot write "} + name);
}

} // namespace covey::storage::crash
