#include "covey/actors/redis/redis_session.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/redis/arguments.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

using core::lower;
using core::reply;

/// In one line: what is in it may come from a client.
void write_line(char sign, std::string_view text, std::string& out) {
  out += sign;
  for (auto c : text)
    out += c == '\r' || c == '\n' ? ' ' : c;
  out += "\r\n";
}

void write_size(char sign, size_t n, std::string& out) {
  out += sign;
  out += std::to_string(n);
  out += "\r\n";
}

/// Commands that have to do with MULTI, or with who the client is.
bool is_for_strangers(const std::string& name) {
  return name == "auth" || name == "hello" || name == "quit" || name == "reset";
}

bool runs_alone(const std::string& name) {
  const auto& all = redis_commands();
  auto i = all.find(name);
  return name == "exec" || name == "watch"
         || (i != all.end() && i->second.alone);
}

bool is_script(const std::string& name) {
  return name.rfind("eval", 0) == 0;
}

/// The memory of the arguments from `first` on.
size_t argument_bytes(const std::vector<std::string>& xs, size_t first = 0) {
  size_t result = 0;
  for (auto i = first; i < xs.size(); ++i)
    result += xs[i].size() + sizeof(std::string);
  return result;
}

/// A lower bound on what `write_reply` writes.
size_t min_reply_bytes(const reply& x) {
  auto result = x.text.size() + 3;
  for (const auto& item : x.items)
    result += min_reply_bytes(item);
  return result;
}

} // namespace

void write_reply(const reply& x, int protocol, std::string& out) {
  switch (x.what) {
    case reply::kind::nil:
      out += protocol == 3 ? "_\r\n" : x.number == 0 ? "$-1\r\n" : "*-1\r\n";
      return;
    case reply::kind::status:
      write_line('+', x.text, out);
      return;
    case reply::kind::error:
      write_line('-', x.text, out);
      return;
    case reply::kind::integer:
      out += ':';
      out += std::to_string(x.number);
      out += "\r\n";
      return;
    case reply::kind::bulk:
      write_size('$', x.text.size(), out);
      out += x.text;
      out += "\r\n";
      return;
    case reply::kind::map:
      if (protocol == 3)
        write_size('%', x.items.size() / 2, out);
      else
        write_size('*', x.items.size(), out);
      break;
    case reply::kind::set:
      write_size(protocol == 3 ? '~' : '*', x.items.size(), out);
      break;
    case reply::kind::array:
      write_size('*', x.items.size(), out);
      break;
    case reply::kind::pairs:
      write_size('*', protocol == 3 ? x.items.size() / 2 : x.items.size(), out);
      for (size_t i = 0; i < x.items.size(); ++i) {
        if (protocol == 3 && i % 2 == 0)
          write_size('*', 2, out);
        write_reply(x.items[i], protocol, out);
      }
      return;
  }
  for (const auto& item : x.items)
    write_reply(item, protocol, out);
}

void redis_session::feed(std::string_view bytes) {
  if (ends_)
    return;
  in_.append(bytes);
  pump();
}

bool redis_session::next_command() {
  using outcome = core::resp_parser::outcome;
  for (;;) {
    auto rest = in_.view();
    auto counted = parser_.arguments.size();
    auto found = parser_.next(rest);
    in_.consume(in_.size() - rest.size());
    parsed_bytes_ += argument_bytes(parser_.arguments, counted);
    if (found == outcome::more)
      return false;
    auto xs = std::exchange(parser_.arguments, {});
    if (found == outcome::command) {
      held_ = std::move(xs);
      return true;
    }
    parsed_bytes_ = 0;
    aborted_ = gathers_;
    ends_ = found == outcome::error;
    refuse(parser_.error);
    if (ends_)
      return false;
  }
}

void redis_session::refuse(std::string why) {
  slots_.emplace_back();
  finish(first_slot_ + slots_.size() - 1, reply::error(std::move(why)));
}

void redis_session::pump() {
  if (!ends_ && (held_ || in_.size() > 0) && !std::exchange(pumping_, true))
    host_.slicer().run([weak = weak_from_this()] {
      if (auto self = weak.lock())
        self->start_commands();
    });
  update_charge();
}

void redis_session::start_commands() {
  auto has_time = true;
  while (has_time && !ends_ && (held_ || next_command()) && may_start(*held_)) {
    auto xs = std::move(*held_);
    held_.reset();
    start(std::move(xs));
    has_time = host_.slicer().has_time();
  }
  pumping_ = false;
  if (has_time)
    update_charge();
  else
    pump();
  on_output_();
}

void redis_session::update_charge() {
  constexpr size_t watched_key_bytes = 1 << 10;
  charge_.resize(in_.size() + parsed_bytes_ + slot_bytes_ + queued_bytes_
                 + output_.size() + client_.name.size()
                 + watched_.versions.size() * watched_key_bytes);
}

void redis_session::sent(size_t n) {
  output_.consume(n);
  // Commands may have waited for that.
  pump();
}

void redis_session::abandon() {
  ends_ = true;
  in_.consume(in_.size());
  output_.consume(output_.size());
  // A running transaction keeps this object alive. No other client should be
  // disconnected for memory that is about to be released.
  charge_ = {};
}

size_t redis_session::room() const {
  auto limit = host_.memory().reply_limit();
  if (output_.size() >= limit || slot_bytes_ >= max_slot_bytes)
    return 0;
  auto n = (limit - output_.size()) / std::max<size_t>(usual_answer_, 1);
  return std::clamp<size_t>(n, 1, most_in_flight);
}

bool redis_session::may_start(const arguments& xs) const {
  if (alone_ || slots_.size() >= room())
    return false;
  auto name = lower(xs.front());
  if (gathers_ && name != "exec")
    return true;
  if (runs_alone(name))
    return slots_.empty();
  if (is_script(name) && scripts_in_flight_ >= max_scripts_in_flight)
    return false;
  if (holds_.empty())
    return true;
  auto writes = changes(xs);
  for (auto key : keys_of(xs)) {
    auto i = holds_.find(core::hash64(key));
    if (i != holds_.end() && (writes || i->second.writes > 0))
      return i->second.pipelined && update_pipeline::accepts(xs);
  }
  return true;
}

void redis_session::start(arguments xs) {
  auto number = first_slot_ + slots_.size();
  auto name = lower(xs.front());
  auto& entry = slots_.emplace_back();
  entry.argument_bytes
    = std::exchange(parsed_bytes_, 0) + (name == "exec" ? queued_bytes_ : 0);
  slot_bytes_ += entry.argument_bytes;
  entry.is_script = is_script(name);
  scripts_in_flight_ += entry.is_script ? 1 : 0;
  if (!gathers_) {
    entry.writes = changes(xs);
    for (auto key : keys_of(xs)) {
      entry.keys.push_back(core::hash64(key));
      auto& held = holds_[entry.keys.back()];
      ++held.all;
      held.pipelined = entry.writes && update_pipeline::accepts(xs);
      held.writes += entry.writes ? 1 : 0;
    }
  }
  if (runs_alone(name))
    alone_ = number;
  run(std::move(xs), [weak = weak_from_this(), number](const reply& x) {
    if (auto self = weak.lock())
      self->finish(number, x);
  });
}

void redis_session::run(arguments xs, reply_to done) {
  auto name = lower(xs.front());
  if (!client_.is_known && !is_for_strangers(name)) {
    done(reply::error("NOAUTH Authentication required."));
    return;
  }
  // A browser that some page has sent here: what follows is its text.
  if (name == "post" || name == "host:") {
    ends_ = true;
    done(reply::error("ERR this is no HTTP server"));
  } else if (name == "quit") {
    ends_ = true;
    done(reply::ok());
  } else if ((name == "multi" || name == "exec" || name == "discard")
             && xs.size() != 1) {
    aborted_ = gathers_;
    done(core::wrong_arity(name));
  } else if (name == "multi") {
    if (gathers_) {
      done(reply::error("ERR MULTI calls can not be nested"));
      return;
    }
    gathers_ = true;
    done(reply::ok());
  } else if (name == "discard" || name == "exec") {
    if (!gathers_) {
      done(reply::error(name == "exec" ? "ERR EXEC without MULTI"
                                       : "ERR DISCARD without MULTI"));
      return;
    }
    gathers_ = false;
    if (name == "exec" && !aborted_) {
      execute_queued(done);
      return;
    }
    watched_ = {};
    take_queued();
    done(name == "discard"
           ? reply::ok()
           : reply::error("EXECABORT Transaction discarded because of "
                          "previous errors."));
    aborted_ = false;
  } else if (name == "watch" && gathers_) {
    aborted_ = true;
    done(reply::error("ERR Command not allowed inside a transaction"));
  } else if (name == "watch" && xs.size() > 1) {
    watch(host_, lasting_client(), watched_, {xs.begin() + 1, xs.end()}, done);
  } else if (gathers_ && name != "reset") {
    queue(std::move(xs), done);
  } else if (update_pipeline::accepts(xs)) {
    updates_->run({host_, client_, std::move(xs), std::move(done)});
  } else {
    gathers_ = aborted_ = false;
    take_queued();
    if (name == "reset" || name == "unwatch")
      watched_ = {};
    run_command({host_, client_, std::move(xs), std::move(done)});
    if (client_.is_known)
      parser_.restrict_to(limits_);
  }
}

void redis_session::queue(arguments xs, const reply_to& done) {
  auto name = lower(xs.front());
  const auto& several = redis_commands();
  auto i = several.find(name);
  const auto* one = core::find_value_command(name);
  auto arity = i != several.end() ? i->second.arity
               : one != nullptr   ? one->arity
                                  : 0;
  auto n = static_cast<int>(xs.size());
  auto fits = arity > 0 ? n == arity : arity < 0 && n >= -arity;
  auto bytes = queued_bytes_ + argument_bytes(xs);
  if (fits && aborted_) {
    // EXEC will fail, so there is no need to keep it.
    done(reply::status("QUEUED"));
    return;
  }
  if (fits && bytes <= most_queued_bytes
      && host_.memory().admits_transaction(bytes)) {
    queued_bytes_ = bytes;
    queued_.push_back(std::move(xs));
    done(reply::status("QUEUED"));
    return;
  }
  aborted_ = true;
  take_queued();
  if (arity == 0)
    // It says what is wrong with it.
    run_command({host_, client_, std::move(xs), done});
  else if (!fits)
    done(core::wrong_arity(name));
  else
    done(reply::error(bytes > most_queued_bytes
                        ? "ERR too much between MULTI and EXEC"
                        : client_memory_full));
}

std::vector<redis_session::arguments> redis_session::take_queued() {
  queued_bytes_ = 0;
  return std::exchange(queued_, {});
}

void redis_session::execute_queued(const reply_to& done) {
  auto watched = std::exchange(watched_, {});
  auto transaction = std::make_shared<redis_transaction>(
    host_, lasting_client(), take_queued(), done);
  if (watched.versions.empty())
    transaction->run();
  else
    transaction->run_if_same(std::move(watched));
}

void redis_session::finish(uint64_t number, const reply& x) {
  auto& done = slots_[number - first_slot_];
  if (auto size = min_reply_bytes(x); size > host_.most_answer_bytes())
    write_reply(reply::error("ERR the answer would have "
                             + std::to_string(size >> 20)
                             + " MB: ask for less at a time"),
                client_.protocol, done.bytes);
  else
    write_reply(x, client_.protocol, done.bytes);
  slot_bytes_ = slot_bytes_ - done.argument_bytes + done.bytes.size();
  scripts_in_flight_ -= done.is_script ? 1 : 0;
  usual_answer_ = std::max(done.bytes.size(), usual_answer_ / 4 * 3);
  done.ready = true;
  for (auto key : done.keys) {
    auto i = holds_.find(key);
    i->second.writes -= done.writes ? 1 : 0;
    if (--i->second.all == 0)
      holds_.erase(i);
  }
  if (alone_ == number)
    alone_.reset();
  auto had = output_.size();
  while (!slots_.empty() && slots_.front().ready) {
    output_.append(slots_.front().bytes);
    slot_bytes_ -= slots_.front().bytes.size();
    slots_.pop_front();
    ++first_slot_;
  }
  if (output_.size() != had)
    on_output_();
  pump();
}

} // namespace covey::redis
