#include "covey/actors/redis/services/script_calls.hpp"

#include "covey/actors/redis/base/client_keyspace.hpp"
#include "covey/actors/redis/base/script_form.hpp"
#include "covey/core/linearizable/operation.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/script_rights.hpp"
#include "covey/messages/network/digest.hpp"

#include <algorithm>
#include <map>

namespace covey::redis {

namespace {

using core::reply;

/// For each call, the source that it names or refers to, or null.
std::vector<const call_source*>
sources_by_call(const std::vector<call_source>& sources,
                const atomic_calls& x) {
  std::map<std::string_view, const call_source*> by_name;
  for (const auto& source : sources)
    by_name.emplace(source.name, &source);
  std::vector<const call_source*> result(x.calls.size());
  for (size_t i = 0; i < x.calls.size(); ++i) {
    const auto& line = x.calls[i];
    if (x.references[i] != 0)
      result[i] = result[x.references[i] - 1];
    else if (auto form = script_form::parse(line[0]); form && form->is_named)
      result[i] = by_name.at(sha_in(line[1]));
  }
  return result;
}

} // namespace

void copy_source(const call_source& source, std::string& argument) {
  auto rights = argument.substr(source.name.size());
  argument = *source.text;
  if (!rights.empty() && core::checks_rights(argument))
    argument += rights;
}

void copy_sources(const std::vector<call_source>& sources, atomic_calls& x) {
  auto named = sources_by_call(sources, x);
  for (size_t i = 0; i < named.size(); ++i) {
    if (named[i] == nullptr)
      continue;
    auto& line = x.calls[i];
    line[0]
      = script_form{script_form::parse(line[0]).value_or(script_form{}).may,
                    false}
          .procedure_name();
    if (x.references[i] == 0)
      copy_source(*named[i], line[1]);
  }
}

size_t copied_bytes(const std::vector<call_source>& sources,
                    const atomic_calls& x) {
  auto named = sources_by_call(sources, x);
  size_t result = 0;
  for (size_t i = 0; i < named.size(); ++i)
    if (named[i] != nullptr && (x.references[i] == 0 || x.keys.is_scattered()))
      result += named[i]->text->size();
  return result;
}

bool script_calls::resolve_script(const core::command_spec& spec,
                                  std::vector<std::string>& arguments,
                                  const redis_client& client,
                                  call_source* named) {
  auto is_hash = spec.has(flag::by_hash);
  auto sha = is_hash ? core::lower(arguments[1]) : network::sha1(arguments[1]);
  if (!is_hash)
    known_.remember(sha, arguments[1]);
  auto* known = known_.find(sha);
  if (is_hash && known == nullptr)
    return false;
  if (named != nullptr && known != nullptr
      && known->source->size() >= core::min_shared_argument_bytes) {
    *named = {sha, known->source, !std::exchange(known->was_named, true)};
    std::string{sha}.swap(arguments[1]);
    core::attach_rights(arguments[1], *client.rights, client.database);
  } else {
    if (is_hash)
      arguments[1] = *known->source;
    if (core::checks_rights(arguments[1]))
      core::attach_rights(arguments[1], *client.rights, client.database);
  }
  if (auto* trace = host_.traces().current();
      trace != nullptr && trace->script.empty())
    trace->script = std::move(sha);
  return true;
}

reply script_calls::resolve_function(const core::command_spec& spec,
                                     std::vector<std::string>& arguments,
                                     const redis_client& client,
                                     call_source& named) {
  const function_index::callable* found = nullptr;
  auto scope = scope_of(host_, client);
  auto is_local = false;
  for (auto keyspace : function_keyspaces(host_, client)) {
    if (const auto& error = functions_.copy_of(keyspace).error;
        error.is_error())
      return error;
    is_local = keyspace == scope.keyspace;
    if ((found = functions_.find(keyspace, arguments[1])) != nullptr)
      break;
  }
  if (found == nullptr)
    return reply::error(no_such_function);
  if (const auto* error = key_count_error(arguments))
    return reply::error(core::to_integer(arguments[2])
                          ? error
                          : "ERR Bad number of keys provided");
  const auto& function = *found->function;
  if (!spec.writes && (function.flags & core::function_no_writes) == 0)
    return reply::error(
      "ERR Can not execute a script with write flag using *_ro command.");
  auto& [sha, text, was_named] = *found->library;
  named = {sha, text, !std::exchange(was_named, true)};
  if (!is_local || !keyspace_client{host_, scope}.is_one_partition())
    named.use = functions_.begin_call();
  arguments[1] = sha;
  core::attach_rights(arguments[1], *client.rights, client.database);
  arguments.push_back(function_argument(function, is_local));
  if (auto* trace = host_.traces().current();
      trace != nullptr && trace->script.empty())
    trace->script = function.name;
  return {};
}

reply script_calls::prepare_for_leader(const redis_client& client,
                                       const core::command_spec& spec,
                                       std::vector<std::string>& arguments,
                                       std::vector<call_source>& sources) {
  if (!spec.has(flag::script))
    return {};
  call_source named;
  if (!spec.has(flag::function)) {
    if (!resolve_script(spec, arguments, client, &named))
      return reply::error(no_such_script);
  } else if (auto error = resolve_function(spec, arguments, client, named);
             error.is_error()) {
    return error;
  }
  using rights = script_form::rights;
  script_form form{
    !spec.writes ? rights::reads
    : client.rights->has(core::keyspace_right::admin, client.database)
      ? rights::may_flush
      : rights::writes,
    named.text != nullptr};
  // The functions of a library share its source.
  if (form.is_named
      && !(spec.has(flag::function)
           && std::any_of(sources.begin(), sources.end(),
                          [&](const call_source& x) {
                            return x.name == named.name;
                          })))
    sources.push_back(std::move(named));
  arguments.front() = form.procedure_name();
  return {};
}

size_t script_calls::source_bytes(std::string_view sha) {
  const auto* found = known_.find(core::lower(sha));
  return found != nullptr ? found->source->size() : 0;
}

} // namespace covey::redis
