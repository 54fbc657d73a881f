#include "covey/client/dynamodb/export_writer.hpp"

#include "covey/client/backup/backup_time.hpp"
#include "covey/client/common/tool_error.hpp"
#include "covey/core/base/base64.hpp"
#include "covey/core/base/sha256.hpp"
#include "covey/messages/network/digest.hpp"

#include <absl/strings/escaping.h>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <zlib.h>

namespace covey::client {

namespace {

constexpr const char* exports_folder = "AWSDynamoDB";
/// Before compression. ImportTable reads up to 50,000 files.
constexpr uint64_t max_export_file_bytes = 512 << 20;
constexpr size_t export_chunk_bytes = 256 << 10;

uint64_t export_clock_ms() {
  using namespace std::chrono;
  return static_cast<uint64_t>(
    duration_cast<milliseconds>(system_clock::now().time_since_epoch())
      .count());
}

z_stream* new_gzip_stream() {
  constexpr int gzip_window_bits = 15 + 16;
  constexpr int memory_level = 8;
  auto result = std::make_unique<z_stream>();
  if (deflateInit2(result.get(), Z_BEST_SPEED, Z_DEFLATED, gzip_window_bits,
                   memory_level, Z_DEFAULT_STRATEGY)
      != Z_OK)
    throw std::bad_alloc{};
  return result.release();
}

void delete_gzip_stream(z_stream* x) {
  deflateEnd(x);
  std::default_delete<z_stream>{}(x);
}

[[noreturn]] void fail_export_file(const char* action,
                                   const std::string& path) {
  std::string cause = std::strerror(errno);
  throw tool_error{std::string{"cannot "} + action + " '" + path
                   + "': " + cause};
}

} // namespace

export_writer::export_writer(const std::string& directory)
  : store_(open_directory(directory)), started_ms_(export_clock_ms()),
    deflater_(new_gzip_stream(), delete_gzip_stream),
    staged_(store_->stage(exports_folder)),
    id_('0' + std::to_string(started_ms_) + '-'
        + core::sha256_hex(directory).substr(0, 8)) {
  std::error_code reported_by_lock;
  std::filesystem::create_directories(
    std::filesystem::path{directory + '/'}.parent_path().parent_path(),
    reported_by_lock);
  store_->lock({});
  for (const auto& name : store_->list({}))
    if (name != staged_ && name != "lost+found")
      throw tool_error{"'" + directory + "' is not empty; give a new directory",
                       tool_error::kind::usage};
  std::error_code error;
  if (std::filesystem::remove_all(store_->path_of(staged_), error); error)
    throw tool_error{"cannot delete '" + store_->path_of(staged_)
                     + "': " + error.message()};
  store_->write(staged_path("_started"), {}, true);
  open_file();
}

export_writer::~export_writer() {
  file_.reset();
  std::error_code ignored;
  std::filesystem::remove_all(store_->path_of(staged_), ignored);
}

std::string export_writer::staged_path(const std::string& name) const {
  return staged_ + '/' + id_ + '/' + name;
}

std::string export_writer::final_path(const std::string& name) const {
  return exports_folder + ('/' + id_ + '/' + name);
}

void export_writer::open_file() {
  constexpr size_t name_characters = 26;
  // As on AWS, the files of two exports never have the same name.
  name_ = "data/"
          + core::sha256_hex(store_->path_of(std::to_string(started_ms_)) + '/'
                             + std::to_string(files_++))
              .substr(0, name_characters)
          + ".json.gz";
  file_ = store_->create(staged_path(name_));
  file_items_ = 0;
  file_bytes_ = 0;
  deflateReset(deflater_.get());
}

void export_writer::add(std::string_view item) {
  if (file_bytes_ >= max_export_file_bytes) {
    close_file();
    open_file();
  }
  auto before = pending_.size();
  pending_.append("{\"Item\":").append(item).append("}\n");
  file_bytes_ += pending_.size() - before;
  ++file_items_;
  ++items_;
  if (pending_.size() >= export_chunk_bytes)
    compress(false);
}

void export_writer::compress(bool ends_file) {
  auto& stream = *deflater_;
  stream.next_in = reinterpret_cast<Bytef*>(pending_.data());
  stream.avail_in = static_cast<uInt>(pending_.size());
  std::array<Bytef, 64 << 10> output{};
  do {
    stream.next_out = output.data();
    stream.avail_out = static_cast<uInt>(output.size());
    deflate(&stream, ends_file ? Z_FINISH : Z_NO_FLUSH);
    auto size = output.size() - stream.avail_out;
    if (std::fwrite(output.data(), 1, size, file_.get()) != size)
      fail_export_file("write", store_->path_of(staged_path(name_)));
  } while (stream.avail_out == 0);
  pending_.clear();
}

void export_writer::close_file() {
  compress(true);
  store_->commit(staged_path(name_), file_.get());
  file_.reset();
  bytes_ += file_bytes_;
  auto md5 = md5_of(name_);
  listing_ += nlohmann::ordered_json{{"itemCount", file_items_},
                                     {"md5Checksum", core::base64_encode(md5)},
                                     {"etag", absl::BytesToHexString(md5)},
                                     {"dataFileS3Key", final_path(name_)}}
                .dump()
              + '\n';
}

std::string export_writer::md5_of(const std::string& name) const {
  auto path = store_->path_of(staged_path(name));
  file_ptr file{std::fopen(path.c_str(), "rbe")};
  auto result = file ? network::md5_and_sha256(file.get()).first : "";
  if (!file || std::ferror(file.get()) != 0)
    fail_export_file("read", path);
  if (result.empty())
    throw tool_error{"the manifests need MD5, which this system's OpenSSL "
                     "forbids; run the export on another machine"};
  return result;
}

void export_writer::write_manifest(const std::string& stem,
                                   const std::string& text) {
  store_->write(staged_path(stem + ".json"), text, true);
  // AWS's guide names these files ".checksum", but its exports have ".md5".
  store_->write(staged_path(stem + ".md5"),
                core::base64_encode(md5_of(stem + ".json")), true);
}

void export_writer::finish(const export_source& source) {
  close_file();
  write_manifest("manifest-files", listing_);
  nlohmann::ordered_json summary{
    {"version", "2020-06-30"},
    {"exportArn", source.table_arn + "/export/" + id_},
    {"startTime", time_text(started_ms_)},
    {"endTime", time_text(export_clock_ms())},
    {"tableArn", source.table_arn},
    {"tableId", source.table_id},
    {"exportTime", time_text(source.time_ms)},
    {"s3Bucket", nullptr},
    {"s3Prefix", nullptr},
    {"s3SseAlgorithm", nullptr},
    {"s3SseKmsKeyId", nullptr},
    {"manifestFilesS3Key", final_path("manifest-files.json")},
    {"billedSizeBytes", bytes_},
    {"itemCount", items_},
    {"outputFormat", "DYNAMODB_JSON"},
    {"exportType", "FULL_EXPORT"}};
  write_manifest("manifest-summary", summary.dump() + '\n');
  store_->publish(exports_folder);
}

} // namespace covey::client
