// Leader election with a lease and a fencing token.
//
//   leader_election NAME KEYSPACE HOST:PORT...
//
// Start it several times with different names, on a linearizable keyspace. One
// process leads and does the work. If it stops, its lease expires and another
// takes over.
//
// A lease alone is not safe: a leader can be paused just before a write, and
// continue after its successor was elected. Every write therefore carries the
// token of its election, and is applied only if there has been no newer one.

#include <covey/client.hpp>
#include <iostream>
#include <thread>

namespace {

using namespace std::chrono_literals;
using covey::client::key_version;
using covey::client::transaction;

// The common hash tag allows transactions in a keyspace with several
// partitions.

// Exists while a leader keeps renewing it.
constexpr const char* lease_key = "{election}lease";
// Written once per election. Its version is the fencing token.
constexpr const char* leader_key = "{election}leader";
// The work: each leader counts in a key of its own.
constexpr const char* work_prefix = "{election}work:";

constexpr auto lease_time = 2s;
constexpr auto round_time = 200ms;

class candidate {
public:
  candidate(const covey::client::settings& where, std::string keyspace,
            std::string name)
    : kv_(where), name_(std::move(name)) {
    options_.keyspace = std::move(keyspace);
    options_.timeout = lease_time / 2;
  }

  // Returns false after an error that retrying cannot fix.
  bool run_round() {
    auto result = token_ ? work() : campaign();
    if (!result.ok())
      std::cerr << "leader_election: " << covey::to_string(result.code) << ": "
                << result.text << '\n';
    return result.code != covey::errc::bad_message
           && result.code != covey::errc::unknown_keyspace;
  }

private:
  // If this wins but the response is lost, the lease just expires unused.
  covey::client::result campaign() {
    auto result = kv_.transact(transaction{}
                                 .if_absent(lease_key)
                                 .put(lease_key, name_, lease_time)
                                 .put(leader_key, name_),
                               options_);
    if (result.applied) {
      token_ = result.version;
      std::cout << name_ << " leads with token " << to_string(token_)
                << std::endl;
    }
    return result;
  }

  // Renews the lease and does one piece of work. A resource outside covey would
  // instead remember the greatest token it has seen, and refuse smaller ones.
  covey::client::result work() {
    auto result = kv_.transact(transaction{}
                                 .if_version(leader_key, token_)
                                 .put(lease_key, name_, lease_time)
                                 .increment(work_prefix + name_, 1),
                               options_);
    if (result.ok() && !result.applied) {
      std::cout << name_ << " is fenced off: a write with token "
                << to_string(token_) << " was refused" << std::endl;
      token_ = {};
    }
    return result;
  }

  covey::client::client kv_;
  covey::client::request_options options_;
  std::string name_;
  // Zero unless this process believes that it leads.
  key_version token_;
};

int usage() {
  std::cerr << "usage: leader_election NAME KEYSPACE HOST:PORT...\n";
  return 2;
}

} // namespace

int main(int argc, char** argv) {
  covey::client::settings where;
  for (int i = 3; i < argc; ++i) {
    auto node = covey::client::parse_node_address(argv[i]);
    if (!node)
      return usage();
    where.nodes.push_back(*node);
  }
  if (where.nodes.empty())
    return usage();
  candidate self{where, argv[2], argv[1]};
  while (self.run_round())
    std::this_thread::sleep_for(round_time);
  return 1;
}
