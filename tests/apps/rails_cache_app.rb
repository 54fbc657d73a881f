# The Rails cache in database 1, shared by stores on three nodes.
require "active_support"
require "active_support/cache"

require_relative "checks"

def scenario(*urls)
  # By default the store hides connection errors, which would look like cache misses here.
  error_handler = ->(exception:, **) { raise exception }
  first, second, third = urls.map do |url|
    ActiveSupport::Cache.lookup_store(:redis_cache_store, url: "#{url}/1", error_handler: error_handler)
  end
  page = { title: "Home", body: "text " * 10_000 }
  check_equal page, first.fetch("page") { page }
  check_equal page, second.fetch("page") { raise "the page is not cached" }

  users = (1..20).to_h { |n| ["user/#{n}", n] }
  first.write_multi(users)
  check_equal users, second.read_multi(*users.keys, "absent")
  check_equal 2, third.delete_multi(["user/1", "user/2"])
  third.delete_matched("user/*")
  check_equal({}, first.read_multi(*users.keys))

  check_equal [1, 2, 3], [first, second, third].map { |store| store.increment("visits", 1, expires_in: 600) }
  check_equal false, second.write("page", "other", unless_exist: true)
  first.write("brief", 1, expires_in: 0.2)
  wait_until { !second.exist?("brief") }
  third.clear
  check_equal nil, first.read("page")
end

send(*ARGV)
