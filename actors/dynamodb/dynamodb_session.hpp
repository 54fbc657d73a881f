// One client of the DynamoDB port (docs/internals/design/ports.md).

#pragma once

#include "covey/actors/dynamodb/http_reader.hpp"
#include "covey/actors/dynamodb/http_writer.hpp"
#include "covey/actors/ports/basic_session.hpp"
#include "covey/core/dynamodb/api/service.hpp"

namespace covey::dynamodb {

/// What the sessions of one worker share.
struct session_context {
  core::dynamodb::service& service;
  std::string keyspace;
  /// False: the headers that mark an SDK's retries are ignored.
  bool deduplicates_retries = true;
  http_writer writer;
  /// Records the latency of a request that began at that time of the host.
  std::function<void(std::string_view operation, std::string_view outcome,
                     uint64_t started_us)>
    count_operation;
  std::vector<std::string> allowed_origins{};
};

/// Serves one request at a time.
class dynamodb_session final : public identified_session {
public:
  /// `context` outlives the session.
  dynamodb_session(session_start start, session_context& context);

  void identify(const core::transport_identity& peer) override {
    checker_.identify(peer);
    transport_ = peer;
  }
  /// A request with a valid signature counts as a login.
  bool is_logged_in() const override;
  void drain() override;

private:
  using api_response = core::dynamodb::api_response;

  bool start_next(core::byte_queue& input, reply_queue& replies) override;
  input_state state_of_input() const override {
    return is_waiting_ ? input_state::holds_command : input_state::awaits_input;
  }
  size_t protocol_bytes() const override {
    return reader_.bytes() + inflated_bytes_;
  }

  /// Begins a request, which `respond` must end.
  void begin(reply_queue& replies, size_t bytes);
  void serve(const http_request& request);
  void call_service(const http_request& request, std::string_view target);
  /// Returns the error, if there is one.
  std::optional<api_response> decompress(std::string_view body,
                                         std::string& out);
  /// Responds to input that is not a request within the limits, and closes.
  void reject(http_reader::status why, reply_queue& replies);
  /// Adds the request to the accounts for `covey top`.
  void account(std::string_view operation, bool has_failed);
  /// Counts the response, and sends it.
  void finish(const api_response& x);
  void respond(int status, std::string_view body);

  port_host& host_;
  session_context& context_;
  uint32_t keyspace_id_;
  http_reader reader_{core::dynamodb::max_request_bytes};
  core::dynamodb::signature_checker checker_;
  core::transport_identity transport_;
  std::string address_;
  session_accounts accounts_;
  /// The caller whose first request has set the client's labels.
  std::shared_ptr<const core::dynamodb::caller> labelled_;
  /// That caller and the address, for the log.
  std::shared_ptr<const audit_entry> client_;
  // Of the current request.
  uint64_t number_ = 0;
  uint64_t started_us_ = 0;
  request_traces::handle trace_;
  response_form form_;
  /// The size of its body after decompression; 0 if that was not needed.
  size_t inflated_bytes_ = 0;
  /// There is input, but the previous response is unfinished or mostly unsent.
  bool is_waiting_ = false;
  bool discards_input_ = false;
};

} // namespace covey::dynamodb
