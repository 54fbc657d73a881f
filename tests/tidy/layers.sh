#!/bin/sh
# Fails when a folder includes what it may not. The rule table is the document.
set -eu

allow() { # allow <folder> <extended regex of permitted folders> <banned angle headers>
  ruled="$ruled $1/"
  find "$1" -name '*.?pp' -exec grep -HnE '^#include "' {} + 2>/dev/null \
    | grep -vE "#include \"covey/($2)" && bad=1
  [ -z "$3" ] || { find "$1" -name '*.?pp' -exec grep -HnE "^#include <($3)" {} + && bad=1; }
  return 0
}

bad=0
ruled=
no_caf='caf/|google/|wiredtiger|spdlog|thread|mutex|fstream|iostream|chrono'

# The floors of core, from the ground up.
allow core/base       'core/base/'                                  "$no_caf"
allow core/flow       'core/(base|flow)/'                           "$no_caf"
allow core/access     'core/(base|access)/'                         "$no_caf"
allow core/runs       'core/(base|runs)/'                           "$no_caf"
allow core/versions   'core/(base|versions)/'                       "$no_caf"
allow core/ring       'core/(base|access|versions|ring)/'           "$no_caf"
allow core/requests   'core/(base|versions|ring|requests)/'         "$no_caf"
allow core/membership 'core/(base|ring|membership)/'                "$no_caf"
allow core/repair     'core/(base|versions|ring|repair)/'           "$no_caf"
allow core/raft       'core/(base|raft)/'                           "$no_caf"
allow core/changes    'core/(base|access|flow|ring|raft|membership|changes)/' "$no_caf"
allow core/scaling    'core/(base|ring|changes|scaling)/'          "$no_caf"
allow core/types      'core/(base|ring|types)/'                     "$no_caf"
allow core/feed       'core/(base|ring|types|feed)/'                "$no_caf"

# The executors know no protocol.
allow core/cache      'core/(base|ring|types|cache)/'               "$no_caf"
allow core/consensus  'core/(base|versions|ring|raft|types|feed|consensus)/' "$no_caf"
allow core/split      'core/(ring|changes|consensus|split)/'        "$no_caf"
allow core/transactions 'core/(ring|raft|consensus|transactions)/'   "$no_caf"
allow core/mergeable  'core/(base|versions|types|mergeable)/'       "$no_caf"
allow core/updates    'core/(base|versions|ring|requests|repair|types|updates)/' "$no_caf"
allow core/space      'core/(base|versions|mergeable|space)/'       "$no_caf"
allow core/usage      'core/(base|versions|ring|repair|types|mergeable|usage)/' "$no_caf"

# The Redis protocol.
allow core/rdb        'core/(base|types|rdb)/'                      "$no_caf"
allow core/redis      'core/(base|access|types|mergeable|rdb|redis)/' "$no_caf"
allow core/migration  'core/(base|ring|types|rdb|redis|migration)/' "$no_caf"
allow core/pubsub     'core/(base|types|redis|pubsub)/'             "$no_caf"

# The Memcached protocol.
allow core/memcached  'core/(base|types|memcached)/'                "$no_caf"

# The DynamoDB API. A partition's leader needs only the first three.
allow core/dynamodb   'core/(base|ring|versions|types|access|dynamodb)/' "$no_caf"
allow core/dynamodb/values      'core/(base|dynamodb/values)/' ''
allow core/dynamodb/expressions 'core/(base|dynamodb/(values|expressions))/' ''
allow core/dynamodb/rows        'core/(base|ring|types|dynamodb/(values|expressions|rows))/' ''

allow messages '(messages|core)/'         'wiredtiger|spdlog'
allow storage  '(storage|core)/'          'caf/|google/|spdlog'

# The actors: columns on one base. Only the shard's and Raft's touch the engine, and
# none knows sockets.
for column in node access admin requests storage consensus cache cluster repair scaling survey; do
  engine=
  case $column in storage | consensus) engine='|storage/' ;; esac
  allow actors/$column "(actors/(node|frontend|$column)/|messages/[^/]*\"|core/$engine)" \
    'caf/io/|openssl|wiredtiger|fstream|iostream|thread|mutex'
done

# It reads what the other columns store.
allow actors/usage 'actors/(node|usage)/|actors/cache/node_cache|actors/consensus/table_rows|messages/[^/]*"|core/|storage/' \
  'caf/io/|openssl|wiredtiger|fstream|iostream|thread|mutex'

# Protocol front ends share actors/frontend and never include each other.
no_io='caf/io/|openssl|wiredtiger|fstream|iostream|thread'
allow actors/frontend 'actors/frontend/|messages/[^/]*"|core/' "$no_io"
allow actors/redis    'actors/(frontend|redis)/|messages/([^/]*"|network/digest)|core/' "$no_io|caf/|mutex"
allow actors/memcached 'actors/(frontend|memcached)/|core/' "$no_io|caf/|mutex"
allow actors/dynamodb 'actors/(frontend|dynamodb)/|core/' "$no_io|caf/|mutex"

allow runtime  '(runtime|actors|messages|storage|core)/' 'wiredtiger|openssl'

allow runtime/ports 'runtime/(ports/|workers/|node_clocks)|actors/(frontend|node|cache)/|actors/requests/request_latencies|messages/|core/' ''

# Only a protocol's own folders, and the files that list all protocols, include it.
grep -rnE '#include "covey/(core|actors)/(redis|rdb|pubsub)/' actors messages storage runtime \
  | grep -vE '^(actors|runtime)/redis/|^runtime/(config|procedures)[.]cpp' && bad=1
grep -rnE '#include "covey/(core|actors)/memcached/' actors messages storage runtime \
  | grep -vE '^(actors|runtime)/memcached/|^runtime/procedures[.]cpp' && bad=1
grep -rnE '#include "covey/(core|actors)/dynamodb/' actors messages storage runtime \
  | grep -vE '^(actors|runtime)/dynamodb/|^runtime/procedures[.]cpp' && bad=1

# A port reaches data only through keyspace_client, and rarely asks for the policy.
grep -nE '\bclient_op\b|[.>]ask\(' actors/redis/* actors/memcached/* actors/dynamodb/* && bad=1
policy_tests=$(cat actors/redis/* | grep -oE 'is_(linearizable|mergeable)\(|has_leader\(|conflict_policy' | wc -l)
[ "$policy_tests" -le 8 ] || {
  echo "actors/redis has $policy_tests policy tests, the limit is 8; let keyspace_client decide" && bad=1
}

for folder in core/*/ actors/*/; do
  case "$ruled " in
    *" $folder "*) ;;
    *) echo "$folder has no rule; add one to $0" && bad=1 ;;
  esac
done

# The command is built on the client library, which knows nothing of it.
api='(client|feed|mergeable|scanner|transaction|watcher|messages)\.hpp"'
allow client            "(core|messages|client)/|$api"                'wiredtiger|spdlog|openssl'
allow client/connection '(core|messages|client/connection)/'          'CLI|nlohmann'
allow client/router     '(core|messages|client/(connection|router))/' 'CLI|nlohmann'
grep -HnE '#include ("covey/client/command/|<CLI|<nlohmann)' client/*.?pp client/api/*.hpp && bad=1

# covey-bench is a client like any other; other benchmarks look inside.
allow bench    '(bench|client|messages|core|storage|actors|runtime)/|'"$api" ''
grep -HnE '^#include "' bench/*.?pp | grep -vE "#include \"covey/((bench|client|messages|core)/|$api)" && bad=1

# Within storage, only the WiredTiger engine and its parts know that API.
grep -rlE '#include <wiredtiger' storage | grep -vE '^storage/(wiredtiger|runs/|tree_shrinker)' && bad=1

# Planted bugs are compiled out only if source files test for them with is_planted.
product='core storage messages actors runtime client'
# shellcheck disable=SC2086 # A list of folders.
{
  grep -rnE '([=!]=|case) (\w+::)*(planted_bug|\w+_defect)::' $product && bad=1
  grep -rn 'is_planted(' --include='*.hpp' --exclude=planted.hpp $product && bad=1
}
exit $bad
