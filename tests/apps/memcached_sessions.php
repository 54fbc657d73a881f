<?php
// PHP's sessions: see tests/harness/cache_apps.py. Each key is a session ID.
ini_set("session.save_handler", "memcached");
ini_set("session.save_path", implode(",", array_slice($argv, 1)));
// A command-line program has no cookies and headers.
ini_set("session.use_cookies", "0");
ini_set("session.cache_limiter", "");

function request(string $id, ?string $value): string
{
    session_id($id);
    if (!@session_start()) {
        return "failed to start the session";
    }
    if ($value === "-") {
        @session_destroy();
        return "missing";
    }
    if ($value !== null) {
        $_SESSION["value"] = $value;
    }
    $found = $_SESSION["value"] ?? "missing";
    @session_write_close();
    return $found;
}

// The session is locked with `add` while it is open.
$client = new Memcached();
$client->addServer(...explode(":", $argv[1]));
session_id("first");
session_start();
$_SESSION["value"] = "cart";
$was_locked = $client->get("memc.sess.key.lock.first") !== false;
session_write_close();
if (!$was_locked || $client->get("memc.sess.key.lock.first") !== false || request("first", null) !== "cart") {
    fwrite(STDERR, "the session was not locked, unlocked or stored\n");
    exit(1);
}

while ($line = fgets(STDIN)) {
    $words = explode(" ", trim($line));
    if (isset($words[1])) {
        request($words[0], $words[1]);
    }
    fwrite(STDOUT, request($words[0], null) . "\n");
}
