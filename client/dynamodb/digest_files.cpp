#include "covey/client/dynamodb/digest_files.hpp"

#include "covey/client/archive/temporary_file.hpp"

#include <unordered_map>

namespace covey::client {

namespace {

namespace ddb = core::dynamodb;

/// A larger file is spread over further files.
constexpr long max_compared_file_bytes = 4 << 20;
constexpr size_t digests_per_tick = 10'000;

struct digest_head {
  uint32_t key_bytes = 0;
  uint32_t side = 0;
  std::array<char, ddb::item_digest_bytes> digest{};
};

void for_each_digest(
  std::FILE* file,
  const std::function<void(digest_files::side, ddb::item_digest&)>& f) {
  std::rewind(file);
  for (digest_head head; std::fread(&head, sizeof head, 1, file) == 1;) {
    ddb::item_digest x{std::string(head.key_bytes, '\0'),
                       {head.digest.data(), head.digest.size()}};
    if (std::fread(x.key.data(), 1, x.key.size(), file) != x.key.size())
      break;
    f(static_cast<digest_files::side>(head.side), x);
  }
  // This also reports errors of the reads.
  flush_temporary_file(file);
}

void compare_in_memory(std::FILE* file,
                       const std::function<void(std::string)>& differs) {
  std::unordered_map<std::string, std::array<std::string, 2>> digests;
  for_each_digest(file,
                  [&digests](digest_files::side from, ddb::item_digest& x) {
                    digests[std::move(x.key)].at(static_cast<size_t>(from))
                      = std::move(x.digest);
                  });
  for (const auto& [key, both] : digests)
    if (both[0] != both[1])
      differs(key);
}

} // namespace

void digest_files::add(side from, const ddb::item_digest& x) {
  auto& file
    = files_[(std::hash<std::string>{}(x.key) >> (8 * depth_)) % file_count];
  if (!file)
    file = create_temporary_file();
  digest_head head{static_cast<uint32_t>(x.key.size()),
                   static_cast<uint32_t>(from)};
  x.digest.copy(head.digest.data(), head.digest.size());
  if (std::fwrite(&head, sizeof head, 1, file.get()) != 1
      || std::fwrite(x.key.data(), 1, x.key.size(), file.get()) != x.key.size())
    flush_temporary_file(file.get());
}

void digest_files::compare(const std::function<void(std::string)>& differs,
                           const std::function<void()>& tick) {
  for (auto& slot : files_) {
    auto file = std::move(slot);
    if (!file)
      continue;
    tick();
    flush_temporary_file(file.get());
    if (std::ftell(file.get()) <= max_compared_file_bytes
        || depth_ + 1 == sizeof(size_t)) {
      compare_in_memory(file.get(), differs);
      continue;
    }
    digest_files parts;
    parts.depth_ = depth_ + 1;
    size_t count = 0;
    for_each_digest(file.get(), [&](side from, const ddb::item_digest& x) {
      parts.add(from, x);
      if (++count % digests_per_tick == 0)
        tick();
    });
    file.reset();
    parts.compare(differs, tick);
  }
}

} // namespace covey::client
