#include "covey/client/migration/replica_link.hpp"

#include "covey/core/base/text.hpp"

namespace covey::client {

void check_backlog(const std::string& name,
                   const core::migration::source_status& status,
                   import_report& report) {
  if (core::migration::would_displace_keys(status))
    report.stop(name
                  + " would evict keys or refuse writes, because its "
                    "replication backlog does not fit below its maxmemory; "
                    "raise maxmemory, lower repl-backlog-size, or add --scan",
                exits::usage);
}

std::string replica_link::harm_to_source() {
  // An import that lags gets until the next watch to read the last writes.
  auto has_waited
    = std::exchange(was_shutting_down_, status().is_shutting_down);
  if (status().is_shutting_down && (has_waited || applied_ >= status().offset))
    return "it is shutting down";
  if (status().good_replicas
      && core::migration::would_complete_write_quorum(
        status(), probe.required_replicas()))
    return "it lacks a replica for its min-replicas-to-write, and would count "
           "the import as one; give it a replica first";
  return {};
}

std::string_view replica_link::receive(std::chrono::milliseconds wait) {
  auto bytes = connection_.receive(wait);
  if (!bytes.empty())
    last_data_ = clock::now();
  else if (clock::now() - last_data_ > source_timeout)
    connection_.close("no response for a minute");
  return bytes;
}

std::string replica_link::await_line() {
  while (is_open() && report_.ok()) {
    context_.serve_others(*this);
    watch_source();
    auto bytes = receive(redis_connection::wait_slice);
    if (auto start = bytes.find_first_not_of("\r\n");
        start != std::string_view::npos) {
      connection_.unread(bytes.size() - start);
      break;
    }
  }
  return report_.ok() ? connection_.read_line() : std::string{};
}

void replica_link::copy_snapshot(const std::string& replication_id,
                                 uint64_t offset) {
  constexpr std::string_view diskless = "$EOF:";
  report_.say("covey: import: copying a snapshot of " + name() + '.');
  auto header = await_line();
  if (is_shard() && !is_open())
    return;
  if (header.empty() || header.front() != '$')
    return report_.stop("the source sent no snapshot: " + header
                        + connection_.error());
  auto& loader = context_.loader;
  context_.has_loaded_snapshot = true;
  core::rdb::input in{[&] {
    std::string_view bytes;
    while (bytes.empty() && connection_.is_open() && report_.ok()) {
      loader.supervise();
      if (watch_source())
        target_.store_state();
      context_.serve_others(*this);
      if (report_.progress.is_due())
        report_.progress.show(std::to_string(loader.imported())
                              + " keys copied");
      bytes = receive(redis_connection::wait_slice);
    }
    if (bytes.empty() && !is_shard())
      report_.stop("the snapshot broke off: " + connection_.error()
                   + "; see the source's log, and repeat the command");
    return bytes;
  }};
  auto why = loader.load(in);
  auto mark = header.substr(std::min(header.size(), diskless.size()));
  if (why.empty()
      && (header.rfind(diskless, 0) == 0
            ? in.raw(mark.size()) != mark
            : header.substr(1) != std::to_string(in.offset())))
    why = "the snapshot does not end where the source has announced";
  // The shard's next primary sends another snapshot.
  if (!is_open())
    return;
  if (!why.empty())
    report_.stop(why);
  if (!report_.ok())
    return;
  connection_.unread(in.unread().size());
  target_.set_libraries(loader.libraries, !is_shard());
  target_.follow(shard_, node_, replication_id,
                 {offset, loader.stream_database});
}

std::string replica_link::request_stream() {
  const auto& state = progress();
  // Valkey sends its own RDB version only to a replica that claims to know it.
  // Servers refuse the options that they do not know.
  connection_.pipeline({{"REPLCONF", "capa", "eof", "capa", "psync2"},
                        {"REPLCONF", "version", "9.0.0"}});
  connection_.send(
    {{"PSYNC", state.replication_id,
      state.is_copied() ? std::to_string(state.resume.offset + 1) : "-1"}});
  last_data_ = clock::now();
  return await_line().erase(0, 1);
}

void replica_link::resynchronize() {
  if (is_shard() && progress().has_failed_over_to(node_, status()))
    report_.say(
      "covey: import: the new primary " + name()
      + " cannot continue where the copy ends; copying its shard again.");
  else if (!context_.mode.may_resync)
    return report_.stop(
      "the source " + name()
      + " cannot continue where the copy ends: it has restarted, or its "
        "repl-backlog-size is too small. Add --resync to remove its keys from "
        "covey and copy them again");
  // The source would not hold its snapshot back while many keys are removed.
  close({});
  start_copy();
  if (report_.ok() && connection_.open(probe.endpoint()))
    open_stream();
}

void replica_link::synchronize() {
  check_backlog(name(), status(), report_);
  if (!progress().is_copied())
    start_copy();
  if (report_.ok())
    open_stream();
}

void replica_link::open_stream() {
  auto state = progress();
  // An interrupted batch leaves writes beyond the position that PSYNC names.
  if (state.replication_id == status().previous_id
      && target_.last_applied(shard_) >= status().first_own_offset)
    return resynchronize();
  auto answer
    = status().offset ? request_stream() : "ERR INFO has no replication offset";
  std::vector<std::string> words;
  core::split_line(answer, words);
  words.resize(3);
  auto offset = core::to_integer(words[2]).value_or(-1);
  if (words[0] == "FULLRESYNC" && offset >= 0) {
    if (state.is_copied())
      return resynchronize();
    copy_snapshot(words[1], static_cast<uint64_t>(offset));
  } else if (words[0] == "CONTINUE" && state.is_copied()) {
    report_.say("covey: import: resuming at offset "
                + std::to_string(state.resume.offset) + " of " + name() + '.');
    target_.follow(shard_, node_,
                   words[1].empty() ? state.replication_id : words[1],
                   state.resume);
  } else {
    if (!state.is_copied() && core::migration::is_refusal(answer))
      refusal_ = answer.substr(0, answer.find(", with args"));
    return close(answer);
  }
  auto start = progress().resume;
  refusal_.clear();
  reader_ = core::migration::command_reader{start.offset};
  batches_ = core::migration::batch_builder{start};
  applied_ = start.offset;
  last_data_ = clock::now();
}

void replica_link::step(uint64_t limit, std::chrono::milliseconds wait) {
  // Lets the caller show progress while the source is ahead.
  constexpr uint64_t max_step_bytes = 1 << 20;
  limit = std::min(limit, reader_.offset() + max_step_bytes);
  auto now_ms = wall_clock_ms();
  auto apply_ended = [this] {
    while (auto batch = batches_.take()) {
      applied_ = batch->end.offset;
      target_.apply(std::move(*batch), shard_);
    }
  };
  while (report_.ok()
         && (reader_.offset() < limit || batches_.is_in_transaction())) {
    if (auto x = reader_.next()) {
      if (is_shard() && slots().is_foreign_write(x->words))
        return stop_for_resharding();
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
  // The source drops a silent replica. With a real offset, the import would
  // satisfy WAIT, and FAILOVER would choose it.
  if (watch_source())
    connection_.send({{"REPLCONF", "ACK", "0"}});
}

void replica_link::advance_to(uint64_t offset, std::set<std::string>&) {
  while (applied_ < offset && is_open() && report_.ok()) {
    step(offset, redis_connection::wait_slice);
    context_.serve_others(*this);
    if (applied_ < offset && report_.progress.is_due())
      report_.progress.show("catching up, lag "
                            + std::to_string(offset - applied_) + " bytes");
  }
}

} // namespace covey::client
