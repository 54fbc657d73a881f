# Dalli: see tests/process/memcached/memcached_clients_test.py.
require "dalli"

def expect(actual, wanted)
  raise "#{actual.inspect} is not #{wanted.inspect}" unless actual == wanted
end

Dalli.logger.level = Logger::FATAL
client = Dalli::Client.new(ARGV)
values = (1..50).to_h { |i| ["r#{i}", { number: i }] }
values.each { |key, value| client.set(key, value, 100) }
expect(client.get_multi(*values.keys, "absent"), values)
expect(client.fetch("fetched") { "x" * 100_000 }.size, 100_000)
expect([client.incr("hits", 1, 0, 5), client.incr("hits", 2), client.decr("hits", 99)], [5, 7, 0])
client.cas("r1") { |old| old.merge(seen: true) }
expect(client.gat("r1", 50), { number: 1, seen: true })
expect([client.add("r1", 1), client.delete("r1"), client.get("r1")], [false, true, nil])

$stdout.sync = true
$stdin.each_line do |line|
  key, value = line.split
  client.set(key, value) if value
  puts client.get(key) || "missing"
rescue Dalli::DalliError => e
  puts "failed #{e.message}"
end
