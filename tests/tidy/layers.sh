#!/bin/sh
# Fails when a folder includes what it may not. The rule table is the document.
#
# A folder of core/ includes only folders that are below it in this picture:
#
#   redis  dynamodb  memcached  usage     protocols and accounting
#   leaderless  linearizable  cache       policies
#   cluster  values                       what all policies share
#   raft  runs  flow  base                building blocks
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

# core_rule <folder> <the other folders of core that it may include, besides base>
core_rule() { allow "core/$1" "core/(base|$1|${2:-base})/" "$no_caf"; }

# Building blocks.
core_rule base
core_rule flow
core_rule runs
core_rule raft

# What all policies share.
core_rule values
core_rule cluster             'flow|raft'
core_rule cluster/access
core_rule cluster/ring        'cluster/access'
core_rule cluster/gossip      'cluster/ring'
core_rule cluster/rebalancing 'flow|cluster/(ring|gossip|changes)'
core_rule cluster/changes     'flow|raft|cluster/(access|ring|gossip|rebalancing)'
core_rule cluster/scaling     'cluster/(ring|changes)'

# The policies know no protocol, and do not know each other.
core_rule cache                     'values|cluster/(ring|changes|gossip)'
core_rule leaderless                'values|cluster/ring'
core_rule leaderless/records        'cluster/ring'
core_rule leaderless/quorums        'cluster/ring|leaderless/records'
core_rule leaderless/repair         'cluster/ring|leaderless/records'
core_rule leaderless/mergeable      'values|leaderless/records'
core_rule leaderless/caspaxos       'values|cluster/ring|leaderless/(records|quorums|repair)'
core_rule linearizable              'raft|values|cluster/(ring|changes)'
core_rule linearizable/rows         'values|cluster/ring'
core_rule linearizable/feed         'values|cluster/ring|linearizable/rows'

# Protocols and accounting.
core_rule usage           'values|cluster/ring|leaderless/(records|repair|mergeable)|linearizable/rows'
core_rule memcached       'values|linearizable/rows'
core_rule redis           'values|cluster/(access|ring)|leaderless/mergeable|linearizable/rows'
core_rule redis/rdb       'values'
allow core/redis/pubsub    'core/(base/|values/|redis/[^/]*"|redis/pubsub/)' ''
allow core/redis/migration 'core/(base/|values/|cluster/ring/|redis/[^/]*"|redis/(rdb|migration)/)' ''

# The DynamoDB API. A partition's leader needs only the three subfolders.
core_rule dynamodb             'values|cluster/(access|ring)|linearizable/rows'
core_rule dynamodb/values
core_rule dynamodb/expressions 'dynamodb/values'
core_rule dynamodb/rows        'values|cluster/ring|linearizable/rows|dynamodb/(values|expressions)'

allow messages '(messages|core)/'         'wiredtiger|spdlog'
allow storage  '(storage|core)/'          'caf/|google/|spdlog'

# The layers of storage/, from the bottom up: the interface and the plain files, and then these
# folders. Each includes only itself and the layers before it. Folders with | do not know each other.
lower='core/|storage/[^/]*"'
grep -HnE '^#include "' storage/*.?pp | grep -vE "#include \"covey/($lower)" && bad=1
for layer in wiredtiger runs 'partitions|upkeep' migration store; do
  for folder in $(echo "$layer" | tr '|' ' '); do
    allow "storage/$folder" "$lower|storage/$folder/" ''
  done
  lower="$lower|storage/($layer)/"
done

# The actors: columns on one base. Only the shard's and Raft's read and write rows, and
# none knows sockets.
for column in node access admin gateway coordinator storage linearizable cache cluster repair scaling survey; do
  engine=
  # Only what the workers of a node share may have a lock.
  locks='|mutex'
  [ $column != node ] || locks=
  case $column in
    storage | linearizable) engine='|storage/' ;;
    admin) engine='|storage/erasure_control[.]hpp' ;;
    cluster) engine='|storage/(engine|layout)[.]hpp' ;;
  esac
  allow actors/$column "(actors/(node|$column)/|messages/(status/)?[^/]*\"|core/$engine)" \
    "caf/io/|openssl|wiredtiger|fstream|iostream|thread$locks"
done

# The slot mover only asks the engine which ranges are damaged, and opens no session.
grep -rl '#include "covey/storage/' actors/cluster | grep -vE '/(slot_mover[.]hpp|damage_fetcher[.]cpp)' && bad=1
grep -rn 'open_[a-z_]*session' actors/cluster && bad=1

grep -rl '#include <mutex' actors/node | grep -vE '/(guarded[.]hpp|clients/)' && bad=1

# It reads what the other columns store.
allow actors/usage 'actors/(node|usage)/|actors/cache/node_cache|actors/linearizable/table_rows|messages/[^/]*"|core/|storage/' \
  'caf/io/|openssl|wiredtiger|fstream|iostream|thread|mutex'

# The protocols share actors/ports and never include each other.
no_io='caf/io/|openssl|wiredtiger|fstream|iostream|thread'
ports='actors/(ports/|node/(clients/|ended_request|guarded|keyspace_scope))'
allow actors/ports    "$ports"'|messages/[^/]*"|core/' "$no_io"
allow actors/redis    "$ports"'|actors/redis/|messages/([^/]*"|network/digest)|core/' "$no_io|caf/|mutex"

# The layers of the Redis port, from the bottom up. Each includes only itself and the layers before
# it. Lua needs no port, and only the commands use it. The files at the top assemble a port.
lower="$ports"'|messages/|core/'
allow actors/redis/lua 'actors/(redis/lua/|ports/script_share)|messages/|core/' ''
for layer in base services session commands; do
  lower="$lower|actors/redis/$layer/"
  [ $layer != commands ] || lower="$lower|actors/redis/lua/"
  allow actors/redis/$layer "$lower" ''
done
# All other code is given its services.
grep -rn find_service actors runtime \
  | grep -vE '^actors/redis/(base/(service_registry|port_workers)|commands/handler)[.]hpp' && bad=1

allow actors/memcached "$ports"'|actors/memcached/|core/' "$no_io|caf/|mutex"
allow actors/dynamodb "$ports"'|actors/dynamodb/|core/' "$no_io|caf/|mutex"

allow runtime  '(runtime|actors|messages|storage|core)/' 'wiredtiger|openssl'

allow runtime/ports 'runtime/(ports/|workers/|node_clocks)|actors/(ports|node|cache)/|messages/|core/' ''

# Only a protocol's own folders, and the files that list all protocols, include it.
grep -rnE '#include "covey/(core|actors)/redis/' actors messages storage runtime \
  | grep -vE '^(actors|runtime)/redis/|^runtime/(config/config|procedures)[.]cpp' && bad=1
grep -rnE '#include "covey/(core|actors)/memcached/' actors messages storage runtime \
  | grep -vE '^(actors|runtime)/memcached/|^runtime/procedures[.]cpp' && bad=1
grep -rnE '#include "covey/(core|actors)/dynamodb/' actors messages storage runtime \
  | grep -vE '^(actors|runtime)/dynamodb/|^runtime/procedures[.]cpp' && bad=1

# A port reaches data only through keyspace_client, and rarely asks for the policy.
grep -rnE '\bclient_op\b|[.>]ask\(' actors/redis actors/memcached actors/dynamodb && bad=1
policy_tests=$(grep -roE 'is_(linearizable|mergeable)\(|has_leader\(|conflict_policy' actors/redis | wc -l)
[ "$policy_tests" -le 8 ] || {
  echo "actors/redis has $policy_tests policy tests, the limit is 8; let keyspace_client decide" && bad=1
}

# The facts of a Redis command are in its row. Names of options and subcommands do not count.
name_tests=$(grep -rE 'spec(\.|->)name *[=!]= *"|(line|arguments)(\.front\(\)|\[0\])\) *[=!]= *"' \
  --exclude-dir=migration core/redis actors/redis runtime/redis | wc -l)
[ "$name_tests" -le 2 ] || {
  echo "$name_tests lines test the name of a Redis command, the limit is 2; add a flag to its row" && bad=1
}

# A failure has a code. Only the Redis folders and the table of release 0.4's
# sentences know the prefixes of Redis errors.
grep -rnE '"-?(MISCONF|OOM |READONLY)' core actors messages storage runtime \
  | grep -vE '^(core|actors|runtime)/redis/|^core/linearizable/failed_calls[.]cpp' && bad=1
# Nothing else searches the text of an error.
grep -rnE '[.>]text\.(r?find|compare)\([^'"'"']|[.>]text\.substr\(.*[=!]=' core actors messages runtime \
  | grep -vE '^(core|actors|runtime)/redis/|^core/linearizable/failed_calls[.]cpp' && bad=1
# In the client, only error_text.cpp does. key_reader.cpp reads the replies of a Redis server.
grep -rnE '[.>]text(\(\))?\.(r?find|compare|substr)\(|[.>]text(\(\))? *[=!]= *"' client \
  | grep -vE '^client/(error_text|migration/key_reader)[.]cpp' && bad=1
# Every request ends in end_request.
grep -rnE 'latencies->add\(|\.latency\.add\(' actors runtime | grep -v '^actors/node/request_latencies' && bad=1

find core actors runtime client storage messages bench tests -type f -not -path '*/node_modules/*' \
  -not -name '*.pyc' -printf '%h\n' | sort | uniq -c \
  | awk '$1 > 80 { print $2 " has " $1 " files, the limit is 80; add subfolders" }' | grep . && bad=1

# The command is built on the client library, which knows nothing of it.
api='(client|feed|mergeable|scanner|transaction|watcher|messages)\.hpp"'
allow client            "(core|messages|client)/|$api"                'wiredtiger|spdlog|openssl'
allow client/connection '(core|messages|client/connection)/'          'CLI|nlohmann'
allow client/router     '(core|messages|client/(connection|router))/' 'CLI|nlohmann'
library='(core|messages|client/(connection|feed|router))/|client/[^/]*"|'"$api"
allow client/api        "$library" 'CLI|nlohmann'
allow client/feed       "$library" 'CLI|nlohmann'
grep -HnE '^#include ("|<CLI|<nlohmann)' client/*.?pp | grep -vE "#include \"covey/($library)" && bad=1

# The folders of the command, from the bottom up. Each includes only the library, itself and the
# folders before it. Only client/command can therefore use `options`, the whole command line.
below=$library
for layer in common backup import migration description archive dynamodb trigger command; do
  below="$below|client/$layer/"
  allow client/$layer "$below" ''
done

for folder in core/*/ storage/*/ actors/*/ actors/redis/*/ client/*/; do
  case "$ruled " in
    *" $folder "*) ;;
    *) echo "$folder has no rule; add one to $0" && bad=1 ;;
  esac
done

# covey-bench is a client like any other; other benchmarks look inside.
allow bench    '(bench|client|messages|core|storage|actors|runtime)/|'"$api" ''
grep -HnE '^#include "' bench/*.?pp | grep -vE "#include \"covey/((bench|client|messages|core)/|$api)" && bad=1

# Within storage, only the WiredTiger engine and its parts know that API.
grep -rlE '#include <wiredtiger' storage | grep -vE '^storage/(wiredtiger|runs)/' && bad=1

# Planted bugs are compiled out only if source files test for them with is_planted.
product='core storage messages actors runtime client'
# shellcheck disable=SC2086 # A list of folders.
{
  grep -rnE '([=!]=|case) (\w+::)*(planted_bug|\w+_defect)::' $product && bad=1
  grep -rn 'is_planted(' --include='*.hpp' --exclude=planted.hpp $product && bad=1
}
exit $bad
