#include "covey/core/linearizable/watch_tokens.hpp"

namespace covey::core {

namespace {

std::string make_token(bool exists, uint64_t first, uint64_t second) {
  return row_key::numbered(row_key::numbered(exists ? "v" : "a", first),
                           second);
}

} // namespace

std::string watch_token(database& db, uint64_t term, std::string_view key) {
  std::string_view unused;
  if (auto head = db.find(key, unused))
    return make_token(true, head->version.era, head->version.counter);
  db.notes().watches.watch(key, db.totals().counter);
  return make_token(false, term, db.totals().counter);
}

bool is_unchanged(database& db, uint64_t term, const watched_key& x) {
  std::string_view unused;
  if (auto head = db.find(x.key, unused))
    return x.token
           == make_token(true, head->version.era, head->version.counter);
  byte_reader token{x.token};
  return x.token == absent_key_token
         || (token.u8() == 'a' && token.u64() == term
             && db.notes().watches.is_unchanged_since(x.key, token.u64()));
}

} // namespace covey::core
