// The commands: each does its work and returns the exit code.

#pragma once

#include "covey/client.hpp"
#include "covey/client/command/options.hpp"
#include "covey/client/common/report.hpp"

namespace covey::client {

int run_put(const options& opts, client& kv);
int run_increment(const options& opts, client& kv);
/// A put that replaces all values that the key has.
int run_set(const options& opts, client& kv);
/// keys and count.
int run_keys(const options& opts, client& kv);
int run_get(const options& opts, client& kv);
int run_delete(const options& opts, client& kv);
/// counter, map, set-add, set-remove, set-members, expire and persist.
int run_mergeable(const options& opts, client& kv);
int run_transact(const options& opts, client& kv);
int run_import(const options& opts, client& kv);
int run_export(const options& opts, client& kv);
int run_status(const options& opts, client& kv);
int run_members(const options& opts, client& kv);
int run_keyspace(const options& opts, client& kv);
int run_convert(const options& opts, client& kv);
/// decommission, remove, weight, cancel and accept-loss.
int run_member_change(const options& opts, client& kv);
int run_user(const options& opts, client& kv);
int run_ring(const options& opts, client& kv);
int run_may_stop(const options& opts, client& kv);
int run_repair(const options& opts, client& kv);
int run_compact(const options& opts, client& kv);
int run_moves(const options& opts, client& kv);
int run_clients(const options& opts, client& kv);
int run_top(const options& opts, client& kv);
int run_autoscale(const options& opts, client& kv);
int run_balance(const options& opts, client& kv);
int run_upgrade(const options& opts, client& kv);
int run_backup(const options& opts, client& kv);
int run_restore(const options& opts, client& kv);
int run_changes(const options& opts, client& kv);
int run_describe(const options& opts, client& kv);
int run_settings(const options& opts, client& kv);
int run_apply(const options& opts, client& kv);
/// These two need no node.
int run_certs(const options& opts);
int run_verify(const options& opts);
/// Has connections of its own.
int run_watch(const options& opts);

} // namespace covey::client
