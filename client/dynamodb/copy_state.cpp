#include "covey/client/dynamodb/copy_state.hpp"

#include "covey/client/common/replaced_file.hpp"
#include "covey/client/common/report.hpp"

#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <unistd.h>

namespace covey::client {

namespace {

constexpr int copy_state_format = 1;
/// Enough for 100,000 shards.
constexpr uintmax_t max_copy_state_bytes = 256 << 20;
constexpr size_t max_saved_segments = 256;

/// The bytes of the lock file that are locked.
constexpr off_t owner_byte = 0;
constexpr off_t handover_byte = 1;

tool_error state_file_error(const std::string& verb, const std::string& path) {
  return tool_error{"cannot " + verb + " '" + path
                    + "': " + std::strerror(errno)
                    + "; choose another file with --state"};
}

struct flock lock_of(off_t byte) {
  struct flock result {};
  result.l_type = F_WRLCK;
  result.l_whence = SEEK_SET;
  result.l_start = byte;
  result.l_len = 1;
  return result;
}

bool is_locked_by_another(int file, off_t byte) {
  auto lock = lock_of(byte);
  return ::fcntl(file, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

nlohmann::json json_of(const copy_state& x) {
  auto segments = nlohmann::json::array();
  for (const auto& segment : x.segments)
    segments.push_back(
      {{"last_key", segment.last_key}, {"is_finished", segment.is_finished}});
  auto shards = nlohmann::json::object();
  for (const auto& [id, shard] : x.position.shards)
    shards[id] = {{"sequence", shard.sequence},
                  {"since_ms", shard.since_ms},
                  {"read_ms", shard.read_ms},
                  {"is_finished", shard.is_finished},
                  {"iterator", shard.iterator}};
  return {{"format", copy_state_format},
          {"source", x.source},
          {"target", x.target},
          {"stream_arn", x.stream_arn},
          {"target_stream_arn", x.target_stream_arn},
          {"step", static_cast<int>(x.reached)},
          {"items", x.items},
          {"changes", x.changes},
          {"segments", segments},
          {"export_time", x.export_time},
          {"export_files", x.export_files},
          {"since_ms", x.position.since_ms},
          {"shards", shards}};
}

/// Nothing if the values are not those of a state.
std::optional<copy_state> state_of(const nlohmann::json& json) {
  copy_state x;
  json.at("source").get_to(x.source);
  json.at("target").get_to(x.target);
  json.at("stream_arn").get_to(x.stream_arn);
  json.at("target_stream_arn").get_to(x.target_stream_arn);
  json.at("items").get_to(x.items);
  json.at("changes").get_to(x.changes);
  json.at("export_time").get_to(x.export_time);
  json.at("export_files").get_to(x.export_files);
  json.at("since_ms").get_to(x.position.since_ms);
  for (const auto& segment : json.at("segments"))
    x.segments.push_back({segment.at("last_key").get<std::string>(),
                          segment.at("is_finished").get<bool>()});
  for (const auto& [id, shard] : json.at("shards").items())
    x.position.shards[id] = {shard.at("sequence").get<std::string>(),
                             shard.at("since_ms").get<uint64_t>(),
                             shard.at("read_ms").get<uint64_t>(),
                             shard.at("is_finished").get<bool>(),
                             shard.at("iterator").get<std::string>()};
  auto step = json.at("step").get<uint64_t>();
  if (json.at("format") != copy_state_format
      || step > static_cast<uint64_t>(copy_state::step::finished)
      || x.segments.size() > max_saved_segments)
    return std::nullopt;
  x.reached = static_cast<copy_state::step>(step);
  return x;
}

} // namespace

copy_state_file::copy_state_file(std::string path) : path_(std::move(path)) {
  constexpr mode_t mode = 0666;
  auto lock_path = path_ + ".lock";
  lock_file_ = ::open(lock_path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, mode);
  if (lock_file_ < 0)
    throw state_file_error("create", lock_path);
}

copy_state_file::~copy_state_file() {
  ::close(lock_file_);
}

bool copy_state_file::try_own() {
  auto lock = lock_of(owner_byte);
  if (::fcntl(lock_file_, F_OFD_SETLK, &lock) == 0)
    return true;
  if (errno != EAGAIN && errno != EACCES)
    throw state_file_error("lock", path_ + ".lock");
  return false;
}

bool copy_state_file::has_other_owner() const {
  return is_locked_by_another(lock_file_, owner_byte);
}

void copy_state_file::request_handover() {
  auto lock = lock_of(handover_byte);
  if (::fcntl(lock_file_, F_OFD_SETLK, &lock) != 0)
    throw tool_error{"another --finish uses '" + path_
                       + "'; wait for its result",
                     tool_error::kind::rejected};
}

bool copy_state_file::is_handover_requested() const {
  return is_locked_by_another(lock_file_, handover_byte);
}

std::optional<copy_state> copy_state_file::read() const {
  std::error_code failed;
  auto bytes = std::filesystem::file_size(path_, failed);
  if (failed == std::errc::no_such_file_or_directory || (!failed && bytes == 0))
    return std::nullopt;
  std::optional<copy_state> result;
  if (!failed && bytes <= max_copy_state_bytes) {
    std::ifstream in{path_, std::ios::binary};
    if (!in.is_open())
      throw state_file_error("read", path_);
    try {
      result = state_of(nlohmann::json::parse(in));
    } catch (const nlohmann::json::exception&) {
      result.reset();
    }
  }
  if (!result)
    throw tool_error{"'" + path_
                       + "' is not a state file of this release, or is "
                         "damaged; check --state, or copy again into a new "
                         "table, with --as and a new state file",
                     tool_error::kind::rejected};
  return result;
}

void copy_state_file::write(const copy_state& x) const {
  if (!replace_file(path_, json_of(x).dump(1) + '\n'))
    throw state_file_error("write", path_);
}

std::map<std::string, copy_state> copy_states_beside(const std::string& path) {
  namespace fs = std::filesystem;
  std::map<std::string, copy_state> result;
  std::error_code failed;
  for (const auto& entry :
       fs::directory_iterator{fs::path{path}.parent_path() / ".", failed}) {
    auto other = entry.path().lexically_normal();
    if (other.filename().string().rfind("copy-", 0) != 0
        || other.extension() != ".json")
      continue;
    try {
      if (auto state = copy_state_file{other}.read())
        result.emplace(other, std::move(*state));
    } catch (const tool_error&) {
      continue;
    }
  }
  return result;
}

} // namespace covey::client
