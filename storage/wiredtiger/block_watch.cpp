#include "covey/storage/wiredtiger/block_watch.hpp"

#include "covey/storage/wiredtiger/blocks.hpp"
#include "covey/storage/wiredtiger/metadata.hpp"

#include <atomic>
#include <cstring>
#include <utility>

namespace covey::storage {

namespace {

// WT_SESSION_IGNORE_CACHE_SIZE and WT_SESSION_QUIET_CORRUPT_FILE, from
// src/include/session.h of WiredTiger 3.2.1.
constexpr uint32_t session_ignores_cache_size = 0x10;
constexpr uint32_t session_tolerates_corruption = 0x1000000;
/// The private structure that begins with a WT_SESSION is larger than this.
constexpr size_t max_session_flags_at = 1024;

/// The offset of the flags from a WT_SESSION. 0 if it is unknown.
std::atomic<size_t> session_flags_at{0};
thread_local block_watch* current_block_watch = nullptr;

uint32_t session_word(const WT_SESSION* session, size_t offset) {
  uint32_t result = 0;
  std::memcpy(&result, reinterpret_cast<const char*>(session) + offset,
              sizeof(result));
  return result;
}

size_t find_session_flags(WT_SESSION* session) {
  auto word_with = [session](const char* option, size_t offset) {
    session->reconfigure(session, option);
    return session_word(session, offset);
  };
  for (auto at = sizeof(WT_SESSION); at < max_session_flags_at;
       at += sizeof(uint32_t)) {
    auto off = word_with("ignore_cache_size=false", at);
    auto on = word_with("ignore_cache_size=true", at);
    if (on != off && on == (off | session_ignores_cache_size)
        && word_with("ignore_cache_size=false", at) == off)
      return at;
  }
  return 0;
}

void tolerate_corruption(WT_SESSION* session, bool tolerates) {
  auto at = session_flags_at.load(std::memory_order_relaxed);
  if (at == 0 || session == nullptr)
    return;
  auto flags = session_word(session, at) & ~session_tolerates_corruption;
  flags |= tolerates ? session_tolerates_corruption : 0;
  std::memcpy(reinterpret_cast<char*>(session) + at, &flags, sizeof(flags));
}

} // namespace

bool block_watch::prepare(WT_CONNECTION* connection) {
  int major = 0;
  int minor = 0;
  int patch = 0;
  wiredtiger_version(&major, &minor, &patch);
  WT_SESSION* session = nullptr;
  if (session_flags_at == 0 && major == 3 && minor == 2 && patch == 1
      && connection->open_session(connection, nullptr, nullptr, &session)
           == 0) {
    session_flags_at = find_session_flags(session);
    session->close(session, nullptr);
  }
  return session_flags_at != 0;
}

block_watch::block_watch(const std::string& uri, size_t max_block_bytes)
  : uri_(uri), max_block_bytes_(max_block_bytes),
    outer_(std::exchange(current_block_watch, this)) {}

block_watch::~block_watch() {
  restore_panic();
  current_block_watch = outer_;
}

void block_watch::restore_panic() {
  tolerate_corruption(std::exchange(session_, nullptr), false);
}

bool block_watch::admit_read(WT_SESSION* session, uint64_t offset, size_t size,
                             const reporter& report) {
  auto* watch = current_block_watch;
  if (watch == nullptr)
    return true;
  watch->session_ = session;
  watch->report_ = &report;
  watch->offset_ = offset;
  tolerate_corruption(session, true);
  return size <= watch->max_block_bytes_;
}

void block_watch::note_other_read() {
  if (current_block_watch != nullptr)
    current_block_watch->restore_panic();
}

const block_watch* block_watch::reading() {
  const auto* watch = current_block_watch;
  return watch != nullptr && watch->session_ != nullptr ? watch : nullptr;
}

int block_watch::translate(int code) {
  return code == WT_ERROR && reading() != nullptr ? bad_block_error : code;
}

std::string block_watch::file_name() const {
  return uri_.substr(file_scheme.size());
}

void block_watch::report_damage() const {
  if (report_ != nullptr)
    (*report_)(bad_block_error, file_name() + " has a damaged block at offset "
                                  + std::to_string(offset_));
}

} // namespace covey::storage
