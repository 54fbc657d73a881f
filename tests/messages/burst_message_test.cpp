#define CAF_SUITE messages.burst_message

#include "covey/messages/atoms.hpp"
#include "covey/messages/burst_message.hpp"
#include "covey/messages/registration.hpp"

#include <caf/actor_system.hpp>
#include <caf/io/basp/instance.hpp>
#include <caf/scoped_execution_unit.hpp>
#include <caf/test/unit_test.hpp>

namespace burst_message_test {

using namespace covey;
namespace basp = caf::io::basp;

namespace {

struct fixture {
  /// What CAF sends from actor 5 to actor 6.
  std::string encode_with_caf(const caf::message& content) {
    auto writer = caf::make_callback([&](caf::serializer& sink) {
      return sink(stages, content);
    });
    std::vector<char> bytes;
    basp::instance::write(&context, bytes, header, &writer);
    return {bytes.begin(), bytes.end()};
  }

  static std::optional<burst_message> decode(std::string_view bytes) {
    return decode_burst_message(bytes.substr(0, basp::header_size),
                                bytes.substr(basp::header_size));
  }

  system_config config;
  caf::actor_system system{config};
  caf::scoped_execution_unit context{&system};
  basp::header header{basp::message_type::direct_message,     0, 0,
                      caf::make_message_id().integer_value(), 5, 6};
  std::vector<caf::strong_actor_ptr> stages;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(burst_message_tests, fixture)

CAF_TEST(bursts have the bytes that CAF gives them) {
  for (size_t size : {0, 1, 127, 128, 16'383, 16'384, 3'000'000})
    for (auto session : {std::optional<uint64_t>{}, {UINT64_MAX - 1}}) {
      std::string head(size / 3, 'h');
      std::string tail(size - head.size(), 't');
      uint64_t acknowledged = session ? 9 : 0;
      auto theirs = encode_with_caf(
        session ? caf::make_message(burst_atom::value, *session, acknowledged,
                                    head + tail)
                : caf::make_message(burst_atom::value, head + tail));
      std::string ours;
      append_envelope({5, 6, session, acknowledged, head, tail}, ours);
      CAF_CHECK(ours.append(head).append(tail) == theirs);
      auto x = decode(theirs);
      CAF_REQUIRE(x);
      CAF_CHECK(x->sender == 5 && x->receiver == 6 && x->session == session);
      CAF_CHECK(x->acknowledged == acknowledged && x->bytes == head + tail);
    }
}

CAF_TEST(other messages are left to CAF) {
  std::string text = "text";
  auto burst = caf::make_message(burst_atom::value, text);
  CAF_REQUIRE(decode(encode_with_caf(burst)));
  CAF_CHECK(!decode(encode_with_caf(caf::make_message(go_atom::value, text))));
  CAF_CHECK(!decode(encode_with_caf(burst + burst)));
  auto usual = header;
  header.flags = basp::header::named_receiver_flag;
  CAF_CHECK(!decode(encode_with_caf(burst)));
  header = usual;
  ++header.operation_data;
  CAF_CHECK(!decode(encode_with_caf(burst)));
  header = usual;
  stages.emplace_back();
  CAF_CHECK(!decode(encode_with_caf(burst)));
}

CAF_TEST(a burst must fill its message exactly) {
  auto bytes = encode_with_caf(
    caf::make_message(burst_atom::value, std::string{"text"}));
  for (char length : {'\3', '\5', '\xff'}) {
    bytes[bytes.size() - 5] = length;
    CAF_CHECK(!decode(bytes));
  }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace burst_message_test
