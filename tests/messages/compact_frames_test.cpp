// Compact frames mean the same as the Protobuf frames that they replace.

#define CAF_SUITE messages.compact_frames

#include "covey/messages/burst.hpp"
#include "covey/messages/compact_frames.hpp"
#include "covey/messages/convert.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace compact_frames_test {

using namespace covey;
using google::protobuf::FieldDescriptor;

namespace {

constexpr uint64_t seeds = 300;

std::string protobuf_of(const replica_op& op) {
  wire::ReplicaRequest out;
  to_wire(op, out);
  return out.SerializeAsString();
}

std::string protobuf_of(replica_answer answer) {
  wire::ReplicaAnswer out;
  to_wire(answer, out);
  return out.SerializeAsString();
}

/// Chooses fields by reflection, so that it also sets those added later.
class generator {
public:
  explicit generator(uint64_t seed) : random_(seed) {}

  replica_op next_op() {
    for (;;) {
      // Most requests share their keyspace and epoch with the one before.
      auto id = request_.id() + 1;
      if (random_() % 4 == 0)
        request_.Clear();
      request_.set_id(id);
      set_some_fields(request_);
      request_.set_verb(random_() % 8 == 0 ? random_() % 14
                                           : 2 + random_() % 2);
      request_.set_slot(request_.slot() % core::slot_count);
      auto copy = request_;
      if (replica_op op; from_wire(copy, op))
        return op;
    }
  }
  replica_answer next_answer() {
    wire::ReplicaAnswer in;
    in.set_id(1000 + random_() % 5);
    set_some_fields(in);
    in.set_kind(random_() % 2 == 0 ? random_() % 8 : 2 + random_() % 2);
    in.set_digest_number(core::version_hash_number);
    return from_wire(in);
  }

private:
  void set_some_fields(google::protobuf::Message& x) {
    const auto* type = x.GetDescriptor();
    for (int i = 0; i < type->field_count(); ++i)
      if (random_() % 8 == 0)
        set_field(x, type->field(i));
  }
  void set_field(google::protobuf::Message& x, const FieldDescriptor* field) {
    const auto& fields = *x.GetReflection();
    auto number = random_();
    number >>= random_() % 64;
    auto type = field->cpp_type();
    if (type == FieldDescriptor::CPPTYPE_MESSAGE) {
      fields.AddMessage(&x, field);
    } else if (field->is_repeated()) {
      for (int i = 0; i < 3; ++i)
        fields.AddUInt64(&x, field, number);
    } else if (type == FieldDescriptor::CPPTYPE_STRING) {
      fields.SetString(&x, field,
                       std::string(random_() % 200, static_cast<char>(number)));
    } else if (type == FieldDescriptor::CPPTYPE_BOOL) {
      fields.SetBool(&x, field, number % 2 == 0);
    } else if (type == FieldDescriptor::CPPTYPE_UINT32) {
      fields.SetUInt32(&x, field, static_cast<uint32_t>(number));
    } else {
      fields.SetUInt64(&x, field, number);
    }
  }

  std::mt19937_64 random_;
  wire::ReplicaRequest request_;
};

struct encoded_burst {
  std::string bytes;
  /// The Protobuf form of each value.
  std::vector<std::string> values;
  size_t compact_values = 0;
};

/// Requests and responses, each in the frame that a link would choose.
encoded_burst random_burst(uint64_t seed, size_t values) {
  generator source{seed};
  encoded_burst result;
  compact_writer out{result.bytes};
  auto add = [&](bool is_compact, frame_kind kind, const std::string& value) {
    result.values.push_back(value);
    if (is_compact)
      ++result.compact_values;
    else
      append_frame(result.bytes, kind, value);
  };
  for (size_t i = 0; i < values; ++i) {
    if ((i / 10 + seed) % 2 == 0) {
      auto op = source.next_op();
      add(out.append(op, op.id, op.deadline_us), frame_kind::replica_request,
          protobuf_of(op));
    } else {
      auto answer = source.next_answer();
      add(out.append(answer), frame_kind::replica_answer, protobuf_of(answer));
    }
  }
  out.finish();
  return result;
}

/// Appends the Protobuf form of each value. False if the frame is malformed.
bool read_frame(frame_kind kind, std::string_view message,
                std::vector<std::string>& values) {
  // An allocation of its own lets the sanitizer see a read past the end.
  auto frame = core::shared_bytes::copy_of(message);
  if (kind == frame_kind::compact_requests) {
    compact_request_reader in{frame};
    while (in.next()) {
      replica_op op;
      in.read(frame, op);
      values.push_back(protobuf_of(op));
    }
    return in.ok();
  }
  if (kind != frame_kind::compact_answers) {
    values.emplace_back(message);
    return true;
  }
  compact_answer_reader in{frame};
  while (in.next()) {
    replica_answer answer;
    in.read(answer);
    answer.id = in.id();
    answer.bytes = frame.slice(in.record());
    values.push_back(protobuf_of(answer));
  }
  return in.ok();
}

std::vector<std::pair<frame_kind, std::string>>
frames_of(std::string_view burst) {
  std::vector<std::pair<frame_kind, std::string>> result;
  burst_reader in{burst};
  frame_kind kind{};
  for (std::string_view message; in.next(kind, message);)
    result.emplace_back(kind, message);
  CAF_CHECK(in.ok());
  return result;
}

replica_answer answer_of(uint64_t id, answer_kind kind) {
  replica_answer result;
  result.id = id;
  result.kind = kind;
  return result;
}

} // namespace

CAF_TEST(every field arrives as in Protobuf and in order) {
  constexpr size_t values = 40;
  size_t compact_values = 0;
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    auto sent = random_burst(seed, values);
    std::vector<std::string> received;
    for (const auto& [kind, message] : frames_of(sent.bytes))
      CAF_REQUIRE(read_frame(kind, message, received));
    if (received != sent.values)
      CAF_FAIL("seed " << seed);
    compact_values += sent.compact_values;
  }
  CAF_CHECK_GREATER(compact_values, seeds * values / 4);
  CAF_CHECK_LESS(compact_values, seeds * values * 3 / 4);
}

CAF_TEST(requests have the documented bytes) {
  using namespace std::string_view_literals;
  replica_op op;
  op.epoch = {2, 3};
  op.keyspace = 4;
  op.slot = 5;
  op.key = "k";
  op.body = replica_read{true, 6, 7};
  std::string burst;
  compact_writer out{burst};
  CAF_CHECK(out.append(op, 8, 9));
  op.background = true;
  op.body = replica_write{{"rec", 10, {}, true}};
  CAF_CHECK(out.append(op, 9, 8));
  out.finish();
  CAF_CHECK(burst
            == "\x0e\xa9\x80\x80\x80\0"
               "\0\0\0\0\0\0\0\x08\0\0\0\0\0\0\0\x09\0\0\0\x04\x02\x03"
               "\x04\0\x05\0\x06\x07\x01k"
               "\x0b\0\x05\x01\x0a\x03\x01krec"sv);
}

CAF_TEST(responses have the documented bytes) {
  using namespace std::string_view_literals;
  auto record = answer_of(8, answer_kind::record);
  record.bytes = "rec";
  record.contested = true;
  auto digest = answer_of(7, answer_kind::digest);
  digest.digest = 5;
  std::string burst;
  compact_writer out{burst};
  for (const auto& x : {record, answer_of(9, answer_kind::durable), digest})
    CAF_CHECK(out.append(x));
  out.finish();
  std::string expected{"\x0f\x9b\x80\x80\x80\0\0\0\0\0\0\0\0\x08"
                       "\x83\0\x03rec\x02\0\x07\x05"sv};
  core::byte_writer{expected}.varint(core::version_hash_number);
  core::byte_writer{expected}.u64(5);
  CAF_CHECK(burst == expected);
}

CAF_TEST(a digest of another hash function is refused) {
  std::string frame;
  core::byte_writer out{frame};
  out.u64(8);
  out.u8(static_cast<uint8_t>(answer_kind::digest));
  out.varint(0);
  out.varint(core::version_hash_number + 1);
  out.u64(5);
  std::vector<std::string> values;
  CAF_CHECK(read_frame(frame_kind::compact_answers, frame, values));
  CAF_CHECK(values == std::vector{protobuf_of(refusal(8, errc::bad_message))});
}

CAF_TEST(a frame that is cut yields only the values that are whole) {
  for (uint64_t seed = 1; seed <= 10; ++seed)
    for (const auto& [kind, message] : frames_of(random_burst(seed, 8).bytes)) {
      if (kind != frame_kind::compact_requests
          && kind != frame_kind::compact_answers)
        continue;
      std::vector<std::string> all;
      read_frame(kind, message, all);
      size_t valid_prefixes = 0;
      for (size_t size = 0; size < message.size(); ++size) {
        std::vector<std::string> some;
        valid_prefixes += read_frame(kind, message.substr(0, size), some);
        if (some.size() >= all.size()
            || !std::equal(some.begin(), some.end(), all.begin()))
          CAF_FAIL("seed " << seed << ", size " << size);
      }
      CAF_CHECK_EQUAL(valid_prefixes, all.size());
    }
}

CAF_TEST(unknown flags and kinds make a frame malformed) {
  std::string zeros(30, '\0');
  std::vector<std::string> values;
  auto requests = zeros.substr(0, 22) + '\x10' + zeros.substr(0, 6);
  CAF_CHECK(!read_frame(frame_kind::compact_requests, requests, values));
  for (auto kind : {answer_kind::committed, answer_kind::forwarded}) {
    auto answers = zeros.substr(0, 8) + static_cast<char>(kind) + '\0';
    CAF_CHECK(!read_frame(frame_kind::compact_answers, answers, values));
  }
  CAF_CHECK(values.empty());
}

CAF_TEST(a damaged frame is read within its bounds) {
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    std::mt19937_64 random{seed};
    for (auto [kind, message] : frames_of(random_burst(seed, 20).bytes)) {
      for (int i = 0; i < 3 && !message.empty(); ++i)
        message[random() % message.size()] = static_cast<char>(random());
      std::vector<std::string> values;
      read_frame(frame_kind::compact_requests, message, values);
      read_frame(frame_kind::compact_answers, message, values);
      if (values.size() > message.size())
        CAF_FAIL("seed " << seed);
    }
  }
}

} // namespace compact_frames_test
