#define CAF_SUITE client.keyspace_list

#include "covey/client/common/keyspace_list.hpp"
#include "covey/messages/error_code.hpp"

#include <caf/test/unit_test.hpp>

#include <nlohmann/json.hpp>

namespace keyspace_list_test {

CAF_TEST(a keyspace that refuses requests while it closes is named) {
  covey::wire::StatusReply status;
  auto& locks = *status.add_keyspaces();
  locks.set_name("locks");
  auto mentions = [&](const char* words) {
    return covey::client::keyspaces_text(status).find(words)
           != std::string::npos;
  };
  CAF_CHECK(!mentions("cancel"));
  locks.set_closing("emptied");
  CAF_CHECK(mentions("keyspace locks is being emptied"));
  CAF_CHECK(mentions("covey keyspace cancel locks"));
  CAF_CHECK(covey::client::keyspaces_json(status)[0]["closing"] == "emptied");
}

CAF_TEST(usage is shown in the terms of the quotas) {
  covey::wire::StatusReply status;
  auto& shop = *status.add_keyspaces();
  shop.set_name("shop");
  shop.mutable_quota()->set_max_rate(10);
  shop.mutable_usage()->set_bytes(500 << 20);
  auto mentions = [&](const char* words) {
    return covey::client::keyspaces_text(status).find(words)
           != std::string::npos;
  };
  CAF_CHECK(mentions("500.0 MB"));
  CAF_CHECK(!mentions("throttled"));
  shop.mutable_usage()->set_throttled(true);
  CAF_CHECK(mentions("10 requests per second; it is throttled"));
  CAF_CHECK(covey::client::keyspaces_json(status)[0]["usage"]["throttled"]
            == true);
}

CAF_TEST(keyspaces with the same option share a line) {
  covey::wire::StatusReply status;
  for (const auto* name : {"a", "b", "c"}) {
    auto& x = *status.add_keyspaces();
    x.set_name(name);
    x.set_stale_reads("auto");
  }
  status.mutable_keyspaces(2)->set_stale_reads("off");
  status.mutable_keyspaces(2)->set_leaders("east,west");
  auto text = covey::client::keyspaces_text(status);
  CAF_CHECK_EQUAL(text.substr(text.find("keyspace")),
                  "keyspace c has leaders east,west\n"
                  "keyspaces a, b have stale-reads auto\n");
}

CAF_TEST(a keyspace without local reads is named if there are data centres) {
  covey::wire::StatusReply status;
  status.add_keyspaces()->set_name("a");
  status.mutable_keyspaces(0)->set_stale_reads("off");
  auto is_named = [&status] {
    return covey::client::keyspaces_text(status).find("is off for a,")
           != std::string::npos;
  };
  status.add_members()->set_data_centre("east");
  CAF_CHECK(!is_named());
  status.add_members()->set_data_centre("west");
  CAF_CHECK(is_named());
  status.mutable_keyspaces(0)->set_stale_reads("auto");
  CAF_CHECK(!is_named());
}

CAF_TEST(a copy loses only the options that its cluster refuses) {
  auto created = [](bool has_east, bool knows_options) {
    covey::wire::KeyspaceRequest request;
    request.set_leaders("east");
    request.set_stale_reads("5s");
    auto reply = covey::client::add_keyspace_copy(
      "restore", request, [&](const auto& x) {
        covey::wire::KeyspaceReply result;
        if ((!has_east && !x.leaders().empty())
            || (!knows_options && !(x.leaders() + x.stale_reads()).empty()))
          result.set_code(static_cast<uint32_t>(covey::errc::change_refused));
        return result;
      });
    CAF_CHECK_EQUAL(reply.code(), 0U);
    return request.leaders() + '/' + request.stale_reads();
  };
  CAF_CHECK_EQUAL(created(true, true), "east/5s");
  CAF_CHECK_EQUAL(created(false, true), "/5s");
  CAF_CHECK_EQUAL(created(true, false), "/");
}

} // namespace keyspace_list_test
