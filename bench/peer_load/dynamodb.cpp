#include "covey/bench/peer_load/http_messages.hpp"
#include "covey/bench/peer_load/protocol.hpp"
#include "covey/core/base/base64.hpp"

#include <ctime>
#include <random>
#include <stdexcept>

namespace covey::bench {

namespace {

class dynamodb_protocol : public peer_protocol {
public:
  dynamodb_protocol(std::string authority, const dynamodb_workload& workload)
    : signer_(std::move(authority), {workload.key_id, workload.secret}),
      query_items_(workload.query_items),
      encoded_value_size_((workload.value_size + 2) / 3 * 4) {}

  void write(const peer_request& what, std::string& out) override {
    if (is_waiting_)
      throw std::runtime_error{"DynamoDB needs a connection for each client"};
    is_waiting_ = true;
    is_put_ = what.put;
    client_ = what.client;
    key_.assign(R"({"S":")").append(what.key).append(R"("})");
    body_ = R"({"TableName":"bench",)";
    std::string_view operation = "GetItem";
    if (what.put) {
      operation = "PutItem";
      body_.append(R"("Item":{"k":)").append(key_).append(R"(,"v":{"B":")");
      body_.append(core::base64_encode(what.value)).append(R"("}}})");
    } else if (query_items_ > 0) {
      operation = "Query";
      body_ += R"("ConsistentRead":true,"KeyConditionExpression":"k = :k",)";
      body_.append(R"("ExpressionAttributeValues":{":k":)").append(key_);
      body_ += "}}";
    } else {
      body_.append(R"("ConsistentRead":true,"Key":{"k":)").append(key_);
      body_ += "}}";
    }
    signer_.write({operation, body_, {random_(), random_()}},
                  std::time(nullptr), out);
  }

  size_t read(std::string_view in, std::string&,
              const answered& done) override {
    auto response = first_response(in);
    if (!response)
      return 0;
    if (response->status == 0 || !is_waiting_)
      throw std::runtime_error{"received an unexpected response"};
    is_waiting_ = false;
    done(client_, error_of(*response));
    return response->size;
  }

private:
  std::string_view error_of(const client_response& x) const {
    if (x.status != 200)
      return x.body.empty() ? "refused" : x.body;
    if (is_put_)
      return x.body == "{}" ? "" : "unexpected result";
    auto is_complete
      = x.body.find(key_) != std::string_view::npos
        && whole_values(x.body) == std::max<size_t>(query_items_, 1);
    return is_complete ? "" : "not found";
  }

  size_t whole_values(std::string_view body) const {
    constexpr std::string_view start = R"(B":")";
    size_t count = 0;
    for (auto at = body.find(start); at != std::string_view::npos;
         at = body.find(start)) {
      body.remove_prefix(at + start.size());
      if (body.find('"') != encoded_value_size_)
        break;
      body.remove_prefix(encoded_value_size_);
      ++count;
    }
    return count;
  }

  request_signer signer_;
  size_t query_items_;
  size_t encoded_value_size_;
  std::mt19937_64 random_{uint64_t{std::random_device{}()} << 32
                          | std::random_device{}()};
  std::string body_;
  // Of the request in flight. `key_` is the JSON of its partition key.
  bool is_waiting_ = false;
  bool is_put_ = false;
  size_t client_ = 0;
  std::string key_;
};

} // namespace

std::unique_ptr<peer_protocol>
make_dynamodb_protocol(std::string authority,
                       const dynamodb_workload& workload) {
  return std::make_unique<dynamodb_protocol>(std::move(authority), workload);
}

} // namespace covey::bench
