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
function is_locked(array $servers): bool
{
    foreach ($servers as $server) {
        $client = new Memcached();
        $client->addServer(...explode(":", $server));
        if ($client->get("memc.sess.key.lock.first") !== false) {
            return true;
        }
    }
    return false;
}

if (getenv("SKIP_CHECKS") === false) {
    session_id("first");
    session_start();
    $_SESSION["value"] = "cart";
    $was_locked = is_locked(array_slice($argv, 1));
    session_write_close();
    if (!$was_locked || is_locked(array_slice($argv, 1)) || request("first", null) !== "cart") {
        fwrite(STDERR, "the session was not locked, unlocked or stored\n");
        exit(1);
    }
}

while ($line = fgets(STDIN)) {
    $words = explode(" ", trim($line));
    $found = request($words[0], $words[1] ?? null);
    if (isset($words[1]) && !str_starts_with($found, "failed")) {
        $found = request($words[0], null);
    }
    fwrite(STDOUT, "$found\n");
}
