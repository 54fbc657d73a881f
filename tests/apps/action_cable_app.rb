# Action Cable: a broadcast reaches the streams of servers on other nodes.
require "action_cable"
require "active_support/all"

require_relative "checks"

def server(url)
  config = ActionCable::Server::Configuration.new
  config.cable = { adapter: "redis", url: url }.with_indifferent_access
  config.logger = Logger.new(nil)
  ActionCable::Server::Base.new(config: config)
end

# Returns a queue of the messages, once the subscription is confirmed.
def stream(server, name)
  messages = Queue.new
  server.pubsub.subscribe(name, ->(json) { messages << JSON.parse(json) }, -> { messages << :confirmed })
  check_equal :confirmed, messages.pop
  messages
end

def scenario(*urls)
  servers = urls.map { |url| server(url) }
  chats = servers.map { |server| stream(server, "chat") }
  alerts = stream(servers.last, "alerts")
  # Action Cable runs callbacks in a thread pool, so only one message is in flight at a time.
  30.times do |n|
    servers[n % 3].broadcast("chat", { number: n })
    check_equal [{ "number" => n }] * 3, chats.map(&:pop)
  end
  servers.first.broadcast("alerts", "fire")
  check_equal "fire", alerts.pop
  check_equal [0, 0, 0], chats.map(&:size)
end

send(*ARGV)
