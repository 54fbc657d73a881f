<?php
// phpredis appends numbers to a list. See tests/harness/apps.py.

// phpredis leaves it to the application to ask the sentinels in turn.
function master_of(array $ports): array {
    foreach ($ports as $port) {
        try {
            $master = (new RedisSentinel('127.0.0.1', (int) $port))->getMasterAddrByName('mymaster');
            if ($master) return $master;
        } catch (RedisException $error) {
            echo "sentinel $port: {$error->getMessage()}\n";
        }
    }
    throw new RedisException('no sentinel names a master');
}

function connect(string $mode, array $ports): object {
    if ($mode == 'cluster') return new RedisCluster(null, array_map(fn($x) => "127.0.0.1:$x", $ports));
    [$host, $port] = $mode == 'sentinel' ? master_of($ports) : ['127.0.0.1', $ports[0]];
    $client = new Redis();
    $client->connect($host, (int) $port);
    return $client;
}

$key = $argv[2];
$mode = strtok($argv[3], '+');
$timeouts = strtok('+');
if ($timeouts) ini_set('default_socket_timeout', '1');
for ($client = null, $number = 0, $failures = 0; ; ++$number, usleep(50000)) {
    try {
        $client ??= connect($mode, array_slice($argv, 4));
        echo $client->rPush($key, $number) ? "acknowledged $number\n" : "error reply: {$client->getLastError()}\n";
        $failures = 0;
    } catch (RedisException | RedisClusterException $error) {
        // Most error replies are thrown too. They begin with a code in capitals.
        $replied = preg_match('/^[A-Z]{3,} /', $error->getMessage());
        echo $replied ? 'error reply' : 'no reply', ": {$error->getMessage()}\n";
        // A Redis object stays closed after a failure; a RedisCluster object reconnects,
        // but returns to the same node if that is paused or cut off.
        if ($mode != 'cluster' || $timeouts || ++$failures >= 10) $client = null;
    }
}
