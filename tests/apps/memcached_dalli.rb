# Dalli, and Rails's cache on it: see tests/harness/cache_apps.py.
require "active_support"
require "active_support/cache"
require "dalli"

def expect(actual, wanted)
  raise "#{actual.inspect} is not #{wanted.inspect}" unless actual == wanted
end

def check(client)
  values = (1..50).to_h { |i| ["r#{i}", { number: i }] }
  values.each { |key, value| client.set(key, value, 100) }
  expect(client.get_multi(*values.keys, "absent"), values)
  expect(client.fetch("fetched") { "x" * 100_000 }.size, 100_000)
  expect([client.incr("hits", 1, 0, 5), client.incr("hits", 2), client.decr("hits", 99)], [5, 7, 0])
  client.cas("r1") { |old| old.merge(seen: true) }
  expect(client.gat("r1", 50), { number: 1, seen: true })
  expect([client.add("r1", 1), client.delete("r1"), client.get("r1")], [false, true, nil])
end

Dalli.logger.level = Logger::FATAL
check(Dalli::Client.new(ARGV)) unless ENV.key?("SKIP_CHECKS")

cache = ActiveSupport::Cache.lookup_store(:mem_cache_store, *ARGV)
# Rails reports a failure as a miss, and only logs it.
cache.logger = Logger.new(errors = StringIO.new, level: Logger::ERROR)
$stdout.sync = true
$stdin.each_line do |line|
  key, value = line.split
  errors.string = +""
  (value == "-" ? cache.delete(key) : cache.write(key, value)) if value
  puts cache.read(key) || (errors.string.empty? ? "missing" : "failed")
rescue Dalli::DalliError => e
  puts "failed #{e.message}"
end
