#include "covey/core/redis/migration/batch_builder.hpp"

#include "covey/core/base/text.hpp"

#include <utility>

namespace covey::core::migration {

namespace {

constexpr size_t max_title_bytes = 128;
/// What a word costs beside its bytes.
constexpr size_t word_overhead = 32;

std::string title_of(const command& x) {
  auto name = x.front().substr(0, max_title_bytes);
  for (auto& c : name)
    if (c >= 'a' && c <= 'z')
      c = static_cast<char>(c - ('a' - 'A'));
  size_t key = name == "BITOP" || name == "XGROUP" ? 2 : 1;
  return key < x.size() ? name + " '" + x[key].substr(0, max_title_bytes) + "'"
                        : name;
}

std::optional<uint64_t> database_number(const std::string& word) {
  auto number = to_integer(word);
  if (!number || *number < 0)
    return std::nullopt;
  return static_cast<uint64_t>(*number);
}

} // namespace

bool batch_builder::plan_transfer(const command& x, const std::string& name,
                                  replayed_write& write) {
  auto is_move = name == "move" && x.size() == 3;
  auto to = is_move ? database_number(x[2]) : std::nullopt;
  for (size_t i = 3; name == "copy" && i + 1 < x.size(); ++i)
    if (lower(x[i]) == "db")
      to = database_number(x[i + 1]);
  if (!to)
    return false;
  auto arrival = write;
  arrival.copy = {position_.database, x[1], x[is_move ? 1 : 2]};
  // If the import stops between the two steps, it reads the command again.
  pending_.push_back({*to, std::move(arrival), position_});
  write.is_second_part = true;
  if (is_move)
    write.effect.commands.push_back({"DEL", x[1]});
  return true;
}

void batch_builder::plan(source_command& x, const std::string& name,
                         uint64_t now_ms) {
  replayed_write write{x.end, title_of(x.words), {}};
  write.is_deletion = name == "del" || name == "unlink" || name == "hdel";
  auto database = position_.database;
  for (const auto& word : x.words)
    pending_bytes_ += word.size() + word_overhead;
  if (x.is_too_large) {
    write.effect.loss = "it is too large for covey";
  } else if (name == "flushall") {
    database = write_batch::all_databases;
    write.effect.commands.push_back({"FLUSHDB"});
  } else if (name == "swapdb") {
    database = write_batch::all_databases;
    write.effect.loss = "covey cannot swap databases, so the copy is now wrong";
  } else if (name == "function") {
    database = write_batch::all_databases;
    write.effect = translate(std::move(x.words), now_ms);
  } else if (!plan_transfer(x.words, name, write)) {
    write.effect = translate(std::move(x.words), now_ms);
  }
  if (!write.effect.commands.empty() || !write.effect.loss.empty())
    pending_.push_back(
      {database, std::move(write), {x.end, position_.database}});
}

void batch_builder::add(source_command x, uint64_t now_ms) {
  auto name = lower(x.words.front());
  auto selected = name == "select" && x.words.size() == 2
                    ? database_number(x.words[1])
                    : std::nullopt;
  if (selected)
    position_.database = *selected;
  else if (name == "multi" || name == "exec")
    is_in_transaction_ = name == "multi";
  else
    plan(x, name, now_ms);
  position_.offset = x.end;
  if (!is_in_transaction_ || pending_bytes_ > max_transaction_bytes)
    commit();
}

void batch_builder::commit() {
  for (auto& x : pending_) {
    auto stands_alone = x.write.copy || x.write.is_flush()
                        || x.database == write_batch::all_databases;
    if (stands_alone)
      flush();
    open_.writes[x.database].push_back(std::move(x.write));
    open_.end = x.after;
    if (stands_alone)
      flush();
  }
  open_.end = position_;
  open_writes_ += pending_.size();
  open_bytes_ += std::exchange(pending_bytes_, 0);
  pending_.clear();
  if (open_writes_ >= max_writes || open_bytes_ >= max_bytes)
    flush();
}

void batch_builder::flush() {
  if (!open_.writes.empty() || open_.end.offset != open_.start.offset)
    ended_.push_back(std::exchange(open_, {open_.end, open_.end}));
  open_writes_ = 0;
  open_bytes_ = 0;
}

std::optional<write_batch> batch_builder::take() {
  if (ended_.empty())
    return std::nullopt;
  auto result = std::move(ended_.front());
  ended_.pop_front();
  return result;
}

} // namespace covey::core::migration
