// Repair messages in the frames of partition hosts.

#define CAF_SUITE core.repair_frames

#include "covey/core/linearizable/frame_outbox.hpp"
#include "covey/core/linearizable/frame_routing.hpp"

#include <caf/test/unit_test.hpp>

namespace repair_frames_test {

using namespace covey::core;
using namespace std::string_literals;

namespace {

const partition_id partition{5, 2};
const rows_request request{7, 3, 12, "a", "k", 9};

host_frame frame_with(repair_body body) {
  host_frame result;
  result.repairs.push_back({partition, std::move(body), relay_path{1, 2, 3}});
  return result;
}

/// A frame as release 0.6.0 builds it for a repair.
host_frame frame_with_report(std::string results) {
  host_frame result;
  result.responses.push_back({partition,
                              0,
                              {},
                              batch_response::kind::leader_report,
                              0,
                              {},
                              std::move(results),
                              relay_path{1, 2, 3}});
  return result;
}

std::string fixed(uint64_t x) {
  std::string result;
  byte_writer{result}.u64(x);
  return result;
}

} // namespace

CAF_TEST(a repair message travels as a leader report and keeps its type) {
  auto range = fixed(7) + "\3\14\1a\1k" + fixed(9);
  const std::vector<std::pair<repair_body, std::string>> cases{
    {request, "\x80\0R"s + range},
    {overlap_request{request, {"b", "c"}}, "\x80\0O"s + range + "\1b\1c"},
    {rows_reply{7, rows_reply::kind::rows, 12, "k", "xy"},
     "\x80\0P"s + fixed(7) + "\1\14\1k\2xy"}};
  for (const auto& [body, results] : cases) {
    auto bytes = encode(frame_with_report(results));
    CAF_CHECK(encode(frame_with(body)) == bytes);
    CAF_CHECK_EQUAL(encoded_size(body), results.size());
    auto frame = decode_host_frame(std::string{bytes}).value();
    CAF_REQUIRE(frame.responses.empty() && frame.repairs.size() == 1);
    CAF_CHECK_EQUAL(frame.repairs[0].body.index(), body.index());
    CAF_CHECK(encode(frame) == bytes);
  }
}

CAF_TEST(a malformed repair message is dropped without its frame) {
  auto sent = frame_with_report(encode_repair_notice(request) + "x");
  sent.responses.push_back(frame_with_report("b").responses[0]);
  auto frame = decode_host_frame(encode(sent)).value();
  CAF_REQUIRE(frame.repairs.empty() && frame.responses.size() == 1);
  CAF_CHECK(frame.responses[0].results.view() == notice::busy);
}

CAF_TEST(the results of an executed batch are never a repair message) {
  auto sent = frame_with_report(encode_repair_notice(request));
  sent.responses[0].what = batch_response::kind::executed;
  auto frame = decode_host_frame(encode(sent)).value();
  CAF_CHECK(frame.repairs.empty() && frame.responses.size() == 1);
}

CAF_TEST(a repair message reaches the worker of its partition) {
  auto parts = route_frame(encode(frame_with(request)), 4);
  CAF_REQUIRE_EQUAL(parts.size(), 1U);
  CAF_CHECK_EQUAL(parts[0].worker, worker_of(partition, 4));
  CAF_CHECK_EQUAL(decode_host_frame(parts[0].bytes).value().repairs.size(), 1U);
}

CAF_TEST(only a large repair message takes a stream and each is sent once) {
  rows_reply large;
  large.rows.assign(frame_outbox::large_item_bytes, 'x');
  frame_outbox outbox;
  outbox.add(1, repair_message{partition, request});
  outbox.add(1, repair_message{partition, large});
  std::vector<outgoing_frame> frames;
  outbox.take({}, frames);
  outbox.take({}, frames);
  CAF_REQUIRE_EQUAL(frames.size(), 2U);
  CAF_CHECK(frames[0].stream == 0 && frames[1].stream != 0);
}

} // namespace repair_frames_test
