#include "covey/client/migration/source_link.hpp"

#include "covey/core/base/text.hpp"

#include <thread>

namespace covey::client {

source_link::source_link(const options& opts, const redis_endpoint& source,
                         source_probe& probe, replay_target& target,
                         import_report& report)
  : opts_(opts), source_(source), probe_(probe), target_(target),
    report_(report) {}

std::string source_link::harm_to_source() {
  auto status = probe_.status();
  if (!status)
    return {};
  // An import that lags gets until the next watch to read the last writes.
  auto has_waited = std::exchange(was_shutting_down_, status->is_shutting_down);
  if (status->is_shutting_down && (has_waited || applied_ >= status->offset))
    return "it is shutting down";
  if (status->good_replicas
      && core::migration::would_complete_write_quorum(
        *status, probe_.required_replicas()))
    return "it lacks a replica for its min-replicas-to-write, and would count "
           "the import as one; give it a replica first";
  return {};
}

bool source_link::watch_source() {
  if (clock::now() - last_watch_ < std::chrono::milliseconds{500})
    return false;
  if (auto why = harm_to_source(); !why.empty())
    connection_.close(std::move(why));
  last_watch_ = clock::now();
  return true;
}

std::string_view source_link::receive(std::chrono::milliseconds wait) {
  auto bytes = connection_.receive(wait);
  if (!bytes.empty())
    last_data_ = clock::now();
  else if (clock::now() - last_data_ > source_timeout)
    connection_.close("no response for a minute");
  return bytes;
}

std::string source_link::await_line() {
  while (connection_.is_open()) {
    watch_source();
    auto bytes = receive(redis_connection::wait_slice);
    if (auto start = bytes.find_first_not_of("\r\n");
        start != std::string_view::npos) {
      connection_.unread(bytes.size() - start);
      break;
    }
  }
  return connection_.read_line();
}

void source_link::copy_snapshot(const std::string& replication_id,
                                uint64_t offset) {
  constexpr std::string_view diskless = "$EOF:";
  if (target_.state().phase == core::migration::import_phase::following
      && !opts_.migration.may_resync)
    return report_.stop(
      "the source cannot continue where the copy ends: it has restarted, or "
      "its repl-backlog-size is too small. Add --resync to empty the "
      "keyspaces and copy again");
  target_.start_again();
  report_.say("covey: import: copying a snapshot of "
              + to_string(source_.address) + '.');
  auto header = await_line();
  if (header.empty() || header.front() != '$')
    return report_.stop("the source sent no snapshot: " + header
                        + connection_.error());
  auto& loader = new_loader_();
  core::rdb::input in{[&] {
    std::string_view bytes;
    while (bytes.empty() && connection_.is_open() && report_.ok()) {
      loader.supervise();
      watch_source();
      if (report_.is_progress_due())
        report_.show_progress(std::to_string(loader.imported())
                              + " keys copied");
      bytes = receive(redis_connection::wait_slice);
    }
    if (bytes.empty())
      report_.stop("the snapshot broke off: " + connection_.error()
                   + "; see the source's log, and repeat the command");
    return bytes;
  }};
  loader.load(in);
  auto mark = header.substr(std::min(header.size(), diskless.size()));
  if (header.rfind(diskless, 0) == 0
        ? in.raw(mark.size()) != mark
        : header.substr(1) != std::to_string(in.offset()))
    report_.stop("the snapshot does not end where the source has announced");
  if (!report_.ok())
    return;
  connection_.unread(in.unread().size());
  target_.follow(replication_id, {offset, loader.stream_database});
}

bool source_link::synchronize() {
  if (!connection_.open(source_))
    return false;
  if (auto why = harm_to_source(); !why.empty()) {
    connection_.close(std::move(why));
    return false;
  }
  auto state = target_.state();
  auto continues = state.phase == core::migration::import_phase::following;
  // Valkey sends its own RDB version only to a replica that claims to know it.
  // Servers refuse the options that they do not know.
  connection_.pipeline({{"REPLCONF", "capa", "eof", "capa", "psync2"},
                        {"REPLCONF", "version", "9.0.0"}});
  connection_.send(
    {{"PSYNC", continues ? state.replication_id : "?",
      continues ? std::to_string(state.resume.offset + 1) : "-1"}});
  last_data_ = clock::now();
  auto answer = await_line();
  // The sign of a status or an error.
  answer.erase(0, 1);
  std::vector<std::string> words;
  core::split_line(answer, words);
  words.resize(3);
  auto offset = core::to_integer(words[2]).value_or(-1);
  if (words[0] == "FULLRESYNC" && offset >= 0) {
    copy_snapshot(words[1], static_cast<uint64_t>(offset));
  } else if (words[0] == "CONTINUE" && continues) {
    report_.say("covey: import: resuming at offset "
                + std::to_string(state.resume.offset) + '.');
    target_.follow(words[1].empty() ? state.replication_id : words[1],
                   state.resume);
  } else {
    connection_.close(answer);
    return false;
  }
  auto start = target_.state().resume;
  reader_ = core::migration::command_reader{start.offset};
  batches_ = core::migration::batch_builder{start};
  applied_ = start.offset;
  last_data_ = clock::now();
  last_watch_ = {};
  return true;
}

void source_link::start(std::function<snapshot_loader&()> new_loader) {
  new_loader_ = std::move(new_loader);
  if (!synchronize())
    report_.stop("cannot replicate from " + to_string(source_.address) + ": "
                 + connection_.error());
}

void source_link::reconnect() {
  report_.say("covey: import: lost the source (" + connection_.error()
              + "); reconnecting.");
  auto deadline = clock::now() + source_timeout;
  do {
    std::this_thread::sleep_for(std::chrono::milliseconds{500});
    if (clock::now() >= deadline)
      report_.stop("the source has failed for a minute (" + connection_.error()
                   + "); repeat the command to resume");
  } while (report_.ok() && !synchronize());
}

void source_link::step(uint64_t limit) {
  // Lets the caller show progress while the source is ahead.
  constexpr uint64_t max_step_bytes = 1 << 20;
  std::chrono::milliseconds wait{100};
  limit = std::min(limit, reader_.offset() + max_step_bytes);
  auto now_ms = wall_clock_ms();
  auto apply_ended = [this] {
    while (auto batch = batches_.take()) {
      applied_ = batch->end.offset;
      target_.apply(std::move(*batch));
    }
  };
  while (report_.ok()
         && (reader_.offset() < limit || batches_.is_in_transaction())) {
    if (auto x = reader_.next()) {
      batches_.add(std::move(*x), now_ms);
      apply_ended();
      wait = {};
    } else if (reader_.is_damaged()) {
      report_.stop("the replication stream is invalid after offset "
                   + std::to_string(reader_.offset()));
    } else if (auto bytes = receive(wait); !bytes.empty()) {
      reader_.feed(bytes);
    } else {
      break;
    }
  }
  batches_.flush();
  apply_ended();
  if (!report_.ok())
    return;
  if (!connection_.is_open())
    return reconnect();
  // The source drops a silent replica. With a real offset, the import would
  // satisfy WAIT, and FAILOVER would choose it.
  if (watch_source())
    connection_.send({{"REPLCONF", "ACK", "0"}});
}

void source_link::advance_to(uint64_t offset) {
  while (applied_ < offset && report_.ok()) {
    step(offset);
    if (applied_ < offset && report_.is_progress_due())
      report_.show_progress("catching up, lag "
                            + std::to_string(offset - applied_) + " bytes");
  }
}

} // namespace covey::client
