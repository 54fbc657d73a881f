# Sidekiq: several queues, scheduled jobs, retries, the dead set and statistics.
require "sidekiq"
require "sidekiq/api"

require_relative "checks"

$stdout.sync = true
Redis.silence_deprecations = true if defined?(Redis) && Redis.respond_to?(:silence_deprecations=)

class Numbered
  include Sidekiq::Worker

  def perform(number, seconds = 0)
    sleep seconds
    $stdout.write("ran #{number}\n")
  end
end

class Record
  include Sidekiq::Worker

  def perform(name) = Sidekiq.redis { |redis| redis.hset("times", name, Time.now.to_f) }
end

class FailsOnce < Record
  def perform(name)
    raise "not yet" if Sidekiq.redis { |redis| redis.incr("attempts:#{name}") } == 1

    super
  end
end

def times = Sidekiq.redis { |redis| redis.hgetall("times") }

def scenario(url, *)
  ENV["REDIS_URL"] = url
  due = Time.now.to_f + 2
  Record.perform_at(due, "scheduled")
  Record.perform_in(3600, "later")
  Sidekiq::Client.push_bulk("class" => Record, "args" => (1..20).map { |n| ["bulk#{n}"] })
  Record.set(queue: "urgent").perform_async("urgent")
  FailsOnce.perform_async("retried")
  FailsOnce.set(retry: 0).perform_async("dead")

  wait_until { Sidekiq::RetrySet.new.size == 1 || times.key?("retried") }
  Sidekiq::RetrySet.new.retry_all
  wait_until { times.size == 23 && Sidekiq::DeadSet.new.size == 1 }
  check_equal true, times["scheduled"].to_f >= due
  check_equal [["later"]], Sidekiq::ScheduledSet.new.map(&:args)
  check_equal [["dead"]], Sidekiq::DeadSet.new.map(&:args)
  check_equal [0, 0], Sidekiq::Queue.all.map(&:size)
  wait_until { Sidekiq::ProcessSet.new.size == 2 && Sidekiq::Stats.new.failed == 2 }
end

def work(url, concurrency = nil)
  options = concurrency ? ["--concurrency", concurrency] : []
  exec({ "REDIS_URL" => url }, "sidekiq", "--require", File.expand_path(__FILE__), "-q", "urgent", "-q", "default", *options)
end

def enqueue(url, first, last, seconds = 0)
  ENV["REDIS_URL"] = url
  (first.to_i...last.to_i).each do |number|
    Numbered.perform_async(number, seconds.to_f)
    $stdout.write("acknowledged #{number}\n")
  rescue StandardError => e
    warn e.message
    sleep 0.1
    retry
  end
end

def through(mode, *ports)
  return { url: "redis://127.0.0.1:#{ports[0]}" } unless mode == "sentinel"

  { url: "redis://mymaster", role: :master, sentinels: ports.map { |port| { host: "127.0.0.1", port: port.to_i } } }
end

def write(queue, *route)
  Sidekiq.redis = through(*route)
  0.step do |number|
    Numbered.set(queue: queue).perform_async(number)
    $stdout.write("acknowledged #{number}\n")
  rescue Redis::BaseError => e
    $stdout.write("#{e.is_a?(Redis::CommandError) ? 'error reply' : 'no reply'}: #{e.message}\n")
  ensure
    sleep 0.05
  end
end

def consume(queue, *route)
  exec({ "COVEY_ROUTE" => route.join(" ") }, "sidekiq", "--require", File.expand_path(__FILE__), "-q", queue, "-c", "1")
end

Sidekiq.redis = through(*ENV["COVEY_ROUTE"].split) if ENV["COVEY_ROUTE"]
send(*ARGV) unless Sidekiq.server?
