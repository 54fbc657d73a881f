#include "covey/storage/store/data_directory.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/cluster/gossip/run.hpp"
#include "covey/core/linearizable/host_share.hpp"
#include "covey/storage/directory_lock.hpp"
#include "covey/storage/failure_log.hpp"
#include "covey/storage/file_system.hpp"
#include "covey/storage/keyspace_guard.hpp"
#include "covey/storage/layout.hpp"
#include "covey/storage/migration/store_reader.hpp"
#include "covey/storage/wiredtiger/files.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <numeric>

namespace covey::storage {

namespace {

constexpr uint64_t sync_period_ms = 1000;
/// Older ones are taken for known.
constexpr size_t max_runs = 1000;

/// The row `identity`: whose store this is, and the last run that opened it.
struct identity {
  core::uuid member;
  uint64_t run = 0;
};

std::string encode(const identity& x) {
  std::string result;
  core::byte_writer out{result};
  out.u64(x.member.high);
  out.u64(x.member.low);
  out.u64(x.run);
  return result;
}

/// What the engine holds of the marks.
struct inside_marks {
  std::optional<identity> owner;
  /// Last commit of each shard; zero if it never committed. The first includes
  /// `partition_sequences`, so that the marker file needs no further field.
  std::vector<uint64_t> sequences;
  /// Of every possible worker, since an earlier process may have had more.
  std::vector<uint64_t> partition_sequences;
  /// Row `runs`.
  std::vector<uint64_t> runs;
  /// The newest run that others have met of this member, if they told of one
  /// that the store does not remember.
  std::vector<uint64_t> met;
};

/// Reads a row of the system table as big-endian integers; empty `out` if it is
/// not there.
failure read_integers(session& from, const std::string& row,
                      std::vector<uint64_t>& out) {
  std::string_view value;
  auto code = from.get(system_table, row, value);
  out.clear();
  if (code == status::not_found)
    return {};
  if (code != status::ok)
    return unreadable_row(row);
  if (value.size() % 8 != 0)
    return unknown_row(row);
  core::byte_reader in{value};
  while (in.remaining() > 0)
    out.push_back(in.u64());
  return {};
}

failure read_inside(session& from, uint32_t shards, const core::uuid& member,
                    inside_marks& out) {
  std::vector<uint64_t> row;
  auto error = read_integers(from, identity_row(), row);
  if (row.size() >= 3)
    out.owner = identity{{row[0], row[1]}, row[2]};
  for (uint32_t shard = 0; error.empty() && shard < shards; ++shard) {
    error = read_integers(from, sequence_row(shard), row);
    out.sequences.push_back(row.empty() ? 0 : row[0]);
  }
  for (uint32_t i = 0; error.empty() && i < core::max_partition_hosts; ++i) {
    error = read_integers(from, partition_sequence_row(i), row);
    out.partition_sequences.push_back(row.empty() ? 0 : row[0]);
    out.sequences.front() += out.partition_sequences.back();
  }
  if (error.empty())
    error = read_integers(from, runs_row(), out.runs);
  if (error.empty())
    error = read_integers(from, kept_row(met_name(member)), out.met);
  return error;
}

failure other_owner(const core::uuid& found, const core::uuid& wanted) {
  return "it belongs to member " + core::to_string(found)
         + ", but this node is " + core::to_string(wanted)
         + ": check cluster.name, node.name and node.data-directory";
}

/// Why the engine may not be used with these marks outside; empty if it may.
failure compare(const std::optional<markers>& outside,
                const inside_marks& inside, const core::uuid& member) {
  if (inside.owner && inside.owner->member != member)
    return other_owner(inside.owner->member, member);
  if (!outside) {
    // Before the marks were first written no shard could commit anything.
    auto committed = [](uint64_t sequence) {
      return sequence > 0;
    };
    if (std::any_of(inside.sequences.begin(), inside.sequences.end(),
                    committed))
      return {
        failure_kind::damage,
        std::string{"the file "} + marker_file::name
          + " is missing, so the store cannot be checked for lost writes"};
    return {};
  }
  auto missing = [](const std::string& why) {
    return failure{failure_kind::damage,
                   "acknowledged writes are missing: " + why};
  };
  if (!inside.owner)
    return missing("the store is empty, but was used before");
  for (size_t shard = 0; shard < inside.sequences.size(); ++shard)
    if (inside.sequences[shard] < outside->flushed[shard])
      return missing("shard " + std::to_string(shard) + " holds commits up to "
                     + std::to_string(inside.sequences[shard]) + ", "
                     + std::to_string(outside->flushed[shard])
                     + " were flushed");
  if (inside.owner->run < outside->run)
    return missing("the store's latest boot generation is "
                   + std::to_string(inside.owner->run)
                   + ", but boot generation " + std::to_string(outside->run)
                   + " was started later");
  return {};
}

/// `runs`: those that the store remembers from now on.
bool write_identity(engine& to, const identity& x,
                    const std::vector<uint64_t>& runs) {
  std::string row;
  core::byte_writer out{row};
  for (auto run : runs)
    out.u64(run);
  auto session = to.open_session();
  if (session->begin() != status::ok)
    return false;
  session->put(system_table, identity_row(), encode(x));
  session->put(system_table, runs_row(), row);
  if (session->commit() != status::ok)
    return false;
  session.reset();
  to.sync();
  return true;
}

} // namespace

struct data_directory::impl {
  directory_options options;
  // Declared in the order in which they are opened.
  std::unique_ptr<directory_lock> lock;
  std::optional<marker_file> outside;
  std::unique_ptr<storage::engine> inside;
  markers marks;
  /// The parts of the first shard's mark that count Raft commits, by worker.
  std::vector<uint64_t> partition_sequences;
  /// Of shard 0 alone.
  uint64_t first_sequence = 0;
  uint64_t previous_run = 0;
  /// That others have met: later than the previous one if this is an old copy.
  uint64_t newest_run = 0;
  std::vector<uint64_t> earlier_runs;
  uint64_t synced_ms = 0;
  bool ever_synced = false;
  /// Whether the last attempt to write the marks failed, so as to log it once.
  bool failing = false;

  void log(const std::string& line, bool alarm) const {
    if (options.engine.log)
      options.engine.log(line, alarm);
    else
      std::fprintf(stderr, "%s\n", line.c_str());
  }

  using engine_opener = decltype(&open_wiredtiger);

  /// Empty, or what is wrong. The text names the directory.
  failure open(engine_opener open_engine) {
    auto error = lock_and_open(open_engine);
    const auto& directory = options.engine.directory;
    if (!error.empty() && error.text.find(directory) == std::string::npos)
      error.text = "data directory " + directory + ": " + error.text;
    return error;
  }

  failure lock_and_open(engine_opener open_engine) {
    const auto& directory = options.engine.directory;
    failure error;
    if (!create_directory(directory, error))
      return error;
    lock = directory_lock::acquire(directory, error);
    if (!lock)
      return error;
    outside = marker_file::open(directory, error);
    if (!outside)
      return error;
    if (const auto& found = outside->read()) {
      core::uuid owner{found->id_high, found->id_low};
      if (owner != options.member)
        return other_owner(owner, options.member);
      // Before the engine misses the files of shards that never were.
      if (found->flushed.size() != options.engine.shards)
        return other_layout(options.engine, "storage.shards",
                            std::to_string(options.engine.shards),
                            std::to_string(found->flushed.size()));
    }
    auto settings = options.engine;
    settings.verify = [this](storage::engine& opened) {
      return check_marks(opened);
    };
    inside = open_engine(settings, error);
    if (!inside)
      return error;
    error = start_run();
    return error.empty()
             ? guard_keyspaces(*inside, options.keyspaces, options.epoch_row)
             : error;
  }

  failure check_marks(storage::engine& opened) {
    const auto& found = outside->read();
    inside_marks held;
    auto error = read_inside(*opened.open_session(), opened.shards(),
                             options.member, held);
    if (error.empty())
      error = compare(found, held, options.member);
    previous_run
      = std::max(found ? found->run : 0, held.owner ? held.owner->run : 0);
    newest_run = previous_run;
    for (auto run : held.met)
      newest_run = std::max(newest_run, run);
    marks.flushed = std::move(held.sequences);
    partition_sequences = std::move(held.partition_sequences);
    first_sequence = marks.flushed.front()
                     - std::accumulate(partition_sequences.begin(),
                                       partition_sequences.end(), uint64_t{0});
    earlier_runs = std::move(held.runs);
    // Of an earlier version, or new.
    if (earlier_runs.empty())
      earlier_runs.push_back(previous_run);
    if (earlier_runs.size() > max_runs)
      earlier_runs.erase(earlier_runs.begin(), earlier_runs.end() - max_runs);
    return error;
  }

  failure start_run() {
    marks.id_high = options.member.high;
    marks.id_low = options.member.low;
    marks.run = core::next_run(newest_run, options.now_s, options.random);
    // Inside first: a crash in between leaves marks that ask for less.
    auto runs = earlier_runs;
    runs.push_back(marks.run);
    if (!write_identity(*inside, {options.member, marks.run}, runs))
      return unwritable_store();
    if (!store_marks(true))
      return {failure_kind::passing,
              std::string{"the file "} + marker_file::name
                + " cannot be written: check the disk, then restart the node"};
    inside->disk_is_full();
    return {};
  }

  bool store_marks(bool sync) {
    auto is_written = outside->write(marks, sync);
    int code = is_written ? 0 : errno;
    if (const auto& failures = options.engine.failures) {
      // A full disk has reports of its own.
      failures->set_unwritable(!is_written && code != ENOSPC && code != EDQUOT);
      if (is_io_error(code))
        failures->note(code,
                       std::string{marker_file::name} + " cannot be written");
    }
    return is_written;
  }

  void write_marks(bool sync) {
    bool failed = !store_marks(sync);
    if (failed && !failing)
      log("the file " + options.engine.directory + "/" + marker_file::name
            + " cannot be written: a loss of acknowledged writes might go "
              "unnoticed at the next start",
          true);
    failing = failed;
  }
};

std::unique_ptr<data_directory>
data_directory::open(const directory_options& options, failure& error) {
  auto result = std::make_unique<impl>();
  result->options = options;
  error = result->open(open_wiredtiger);
  if (!error.empty())
    return nullptr;
  return std::unique_ptr<data_directory>{new data_directory(std::move(result))};
}

failure data_directory::rewrite(const directory_options& options,
                                const progress_callback& progress) {
  const auto& wanted = options.engine;
  auto error = recover_from_rewrite(wanted.directory);
  if (error.empty())
    error = check_room_to_rewrite(wanted);
  if (!error.empty())
    return error;
  impl old;
  old.options = options;
  old.options.engine.shards = stored_shards(wanted.directory).value_or(1);
  // A rewrite must not hide that the store has lost writes, or is another's.
  error = old.open(open_store_reader);
  return error.empty() ? rewrite_store(std::move(old.inside), wanted, progress)
                       : error;
}

data_directory::data_directory(std::unique_ptr<impl> x) : impl_(std::move(x)) {}

data_directory::~data_directory() {
  close();
}

storage::engine& data_directory::engine() {
  COVEY_CHECK(impl_->inside);
  return *impl_->inside;
}

uint64_t data_directory::run() const {
  return impl_->marks.run;
}

uint64_t data_directory::previous_run() const {
  return impl_->previous_run;
}

const std::vector<uint64_t>& data_directory::earlier_runs() const {
  return impl_->earlier_runs;
}

void data_directory::note_flushed(const std::vector<uint64_t>& sequences,
                                  uint64_t now_ms) {
  auto& x = *impl_;
  auto& flushed = x.marks.flushed;
  auto& hosts = x.partition_sequences;
  COVEY_CHECK(x.inside && sequences.size() >= flushed.size()
              && sequences.size() <= flushed.size() + hosts.size());
  for (size_t i = 0; i < sequences.size(); ++i) {
    // The first mark is the sum of these sequences.
    auto& sequence = i == 0               ? x.first_sequence
                     : i < flushed.size() ? flushed[i]
                                          : hosts[i - flushed.size()];
    auto rise = sequences[i] - std::min(sequences[i], sequence);
    sequence += rise;
    if (i == 0 || i >= flushed.size())
      flushed.front() += rise;
  }
  bool sync = !x.ever_synced || now_ms - x.synced_ms >= sync_period_ms;
  x.write_marks(sync);
  if (sync) {
    x.ever_synced = true;
    x.synced_ms = now_ms;
  }
}

uint64_t data_directory::flushed_commits() const {
  const auto& flushed = impl_->marks.flushed;
  return std::accumulate(flushed.begin(), flushed.end(), uint64_t{0});
}

void data_directory::close() {
  auto& x = *impl_;
  if (!x.inside)
    return;
  x.inside->checkpoint();
  x.write_marks(true);
  x.inside.reset();
  x.outside.reset();
  x.lock.reset();
}

} // namespace covey::storage
