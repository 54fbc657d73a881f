// Entry point of the covey command.

#include "covey/client/command/commands.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/version_check.hpp"
#include "covey/client/dynamodb/table_copy.hpp"
#include "covey/client/dynamodb/table_export.hpp"
#include "covey/client/dynamodb/table_import.hpp"
#include "covey/client/trigger/trigger.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/messages/fatal_signals.hpp"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <exception>
#include <map>
#include <sys/stat.h>
#include <unistd.h>
#include <vector>

static_assert(covey::core::slot_count == 16384,
              "clients go by the slots of the nodes: see COVEY_SLOTS");

namespace {

using namespace covey::client;

/// Every request is answered. The client's threads live as long as the process:
/// nothing of it is destroyed under them.
[[noreturn]] void end(const options& opts, int code) {
  code = end_output(opts.command, code);
  std::fflush(nullptr);
  ::_exit(code);
}

/// Overwrites the login of a URL in an argument, which `ps` shows to all users.
void hide_login(char* argument) {
  std::string_view text{argument};
  auto start = text.find("://");
  auto end = text.rfind('@');
  if (end == std::string_view::npos || start > end)
    return;
  auto* rest = std::copy(argument + end + 1, argument + text.size(),
                         argument + start + 3);
  std::fill(rest, argument + text.size(), '\0');
}

int run(const options& opts) {
  if (opts.command == "certs")
    end(opts, run_certs(opts));
  // Other users must be able to read certificates, but no file with keys or
  // values.
  ::umask(S_IRWXG | S_IRWXO);
  if (opts.command == "watch")
    end(opts, run_watch(opts));
  if (opts.command == "verify")
    end(opts, run_verify(opts));
  if (opts.command == "trigger")
    end(opts, run_trigger(opts.trigger));
  if (!opts.table_export.table.empty())
    end(opts, export_table(opts.table_export));
  if (opts.command == "copy-table")
    end(opts, copy_table(opts.table_copy));
  if (!opts.import.table_import.table.empty())
    end(opts, import_table(opts.import));
  using command = int (*)(const options&, client&);
  const std::map<std::string, command> commands{
    {"put", run_put},
    {"increment", run_increment},
    {"set", run_set},
    {"keys", run_keys},
    {"count", run_keys},
    {"get", run_get},
    {"delete", run_delete},
    {"counter", run_mergeable},
    {"map", run_mergeable},
    {"set-add", run_mergeable},
    {"set-remove", run_mergeable},
    {"set-members", run_mergeable},
    {"expire", run_mergeable},
    {"persist", run_mergeable},
    {"transact", run_transact},
    {"changes", run_changes},
    {"import", run_import},
    {"export", run_export},
    {"status", run_status},
    {"ring", run_ring},
    {"members", run_members},
    {"keyspace", run_keyspace},
    {"user", run_user},
    {"describe", run_describe},
    {"apply", run_apply},
    {"settings", run_settings},
    {"repair", run_repair},
    {"compact", run_compact},
    {"moves", run_moves},
    {"clients", run_clients},
    {"top", run_top},
    {"autoscale", run_autoscale},
    {"balance", run_balance},
    {"backup", run_backup},
    {"restore", run_restore},
    {"may-stop", run_may_stop},
    {"upgrade", run_upgrade},
    {"remove", run_member_change},
    {"decommission", run_member_change},
    {"weight", run_member_change},
    {"joins", run_member_change},
    {"cancel", run_member_change},
    {"accept-loss", run_member_change},
  };
  settings config;
  config.nodes = opts.nodes;
  config.tls = opts.tls;
  config.login = opts.login;
  config.agent = std::string{"covey "} + version;
  config.name = opts.client_name;
  config.data_centre = opts.data_centre;
  config.failover = opts.failover;
  // Slow answers during a promotion must not make its last steps fail.
  config.hold_back = !opts.restore.promotes;
  // One request does not pay for connections to more nodes. Who waits for a
  // node to go may have begun with that one.
  config.by_slot
    = opts.command == "import" || opts.command == "export"
      || opts.command == "keys" || opts.command == "count"
      || opts.command == "changes" || opts.command == "backup"
      || opts.command == "restore" || !opts.source.empty()
      || opts.chooses_data_centre()
      || opts.member_change.verb() != covey::wire::MemberRequest::NONE;
  client kv{std::move(config)};
  if (auto error = check_cluster_version(opts, kv);
      error.code != covey::errc::none)
    end(opts, report(opts.command, error));
  end(opts, commands.at(opts.command)(opts, kv));
}

} // namespace

int main(int argc, char** argv) {
  std::vector<std::string> arguments{argv, argv + argc};
  std::for_each(argv, argv + argc, hide_login);
  std::vector<char*> words;
  words.reserve(arguments.size());
  for (auto& x : arguments)
    words.push_back(x.data());
  covey::let_signals_end_process_one();
  // A closed pipe is then an error of the write, which says so.
  std::signal(SIGPIPE, SIG_IGN);
  try {
    auto parsed = parse_options(argc, words.data());
    if (auto* code = std::get_if<int>(&parsed))
      return *code;
    return run(std::get<options>(parsed));
  } catch (const std::exception& failure) {
    std::fprintf(stderr, "covey: %s. This is a bug: please report it.\n",
                 failure.what());
    return 70;
  }
}
