#include "covey/actors/dynamodb/dynamodb_session.hpp"

#include "covey/actors/dynamodb/http_encoding.hpp"
#include "covey/core/base/printable.hpp"
#include "covey/core/dynamodb/api/cors.hpp"
#include "covey/core/dynamodb/gateway/calls.hpp"
#include "covey/core/dynamodb/gateway/exchange.hpp"

#include <algorithm>

namespace covey::dynamodb {

namespace {

using core::dynamodb::api_response;

/// Closing a socket that has unread input resets it, and a client that is still
/// sending would miss the response.
constexpr uint64_t linger_ms = 5'000;
constexpr size_t max_logged_name_bytes = 255;

constexpr std::string_view access_denied = "AccessDeniedException";
constexpr std::string_view unknown_operation = "UnknownOperationException";

api_response http_error(int status, std::string_view type,
                        const std::string& message) {
  auto result = core::dynamodb::error_response({type, message});
  result.status = status;
  return result;
}

api_response response_to_bad_input(http_reader::status why) {
  auto too_large = [](int status, const std::string& what, size_t limit) {
    return http_error(status, "RequestEntityTooLargeException",
                      what + " must not exceed " + std::to_string(limit)
                        + " bytes");
  };
  if (why == http_reader::status::body_too_large)
    return too_large(413, "The request body",
                     core::dynamodb::max_request_bytes);
  if (why == http_reader::status::head_too_large)
    return too_large(431, "The request headers", max_head_bytes);
  return http_error(400, "MalformedHttpRequestException",
                    "The request is not valid HTTP/1.1");
}

client_verb verb_of(std::string_view operation) {
  auto begins_with = [operation](std::string_view prefix) {
    return operation.substr(0, prefix.size()) == prefix;
  };
  constexpr std::string_view reads[]
    = {"Get", "Query", "Scan", "BatchGet", "TransactGet", "Describe", "List"};
  return std::any_of(std::begin(reads), std::end(reads), begins_with)
           ? client_verb::get
           : client_verb::put;
}

/// For the statistics that all ports share. There, a condition that does not
/// hold is no failure.
errc code_of(const api_response& x) {
  if (x.cause != errc::none)
    return x.cause;
  if (x.status == 200 || x.error_type == "ConditionalCheckFailedException"
      || x.error_type == "TransactionCanceledException")
    return errc::none;
  if (x.error_type == "ThrottlingException")
    return errc::overloaded;
  return x.status < 500 ? errc::bad_message : errc::unavailable;
}

/// `client` has the user and the address.
void end_operation(port_host& host, uint32_t keyspace, uint64_t started_us,
                   const api_response& x, const audit_entry& client) {
  ended_request ended{verb_of(x.operation), code_of(x), nullptr,
                      x.operation != "Scan"};
  std::optional<audit_entry> action;
  if (!x.administered.empty()) {
    ended.audit = &action.emplace(client);
    action->what = audit_entry::kind::admin;
    action->text
      = "DynamoDB operation " + std::string{x.operation} + " on table "
        + core::printable_text(x.administered, max_logged_name_bytes) + " by "
        + core::credentials{{}, {client.user, {}}}.describe() + " at "
        + client.address;
  }
  ended.maybe_written = x.status >= 500;
  host.end_request(keyspace, started_us, ended);
}

/// An AWS SDK sends "Boto3/1.34.0 ... app/NAME ...", with the second part only
/// if the application has set an ID.
void label_with_user_agent(client_labels& labels, std::string_view header) {
  auto first_word = [](std::string_view text) {
    return text.substr(0, text.find(' '));
  };
  auto after = [](std::string_view text, std::string_view mark) {
    auto at = text.find(mark);
    return at == std::string_view::npos ? "" : text.substr(at + mark.size());
  };
  auto product = first_word(header);
  labels.set(client_label::library, product.substr(0, product.find('/')));
  labels.set(client_label::library_version, after(product, "/"));
  labels.set(client_label::name, first_word(after(header, " app/")));
}

} // namespace

dynamodb_session::dynamodb_session(session_start start,
                                   session_context& context)
  : identified_session(
    {start.host.memory(), start.host.slicer(), {}, std::move(start.on_output)},
    std::make_shared<connection_flags>()),
    host_(start.host), context_(context),
    keyspace_id_(core::keyspace_id(context.keyspace)),
    transport_(start.transport), address_(std::move(start.address)),
    accounts_(host_.meter(), activity().labels, start.protocol,
              std::move(start.endpoint)) {
  checker_.identify(start.transport);
}

bool dynamodb_session::is_logged_in() const {
  return (labelled_ && !labelled_->user.empty())
         || core::permissions{*host_.users(), {transport_, {}}}.is_known();
}

void dynamodb_session::drain() {
  form_.keeps_alive = false;
  port_session::drain();
}

bool dynamodb_session::start_next(core::byte_queue& input,
                                  reply_queue& replies) {
  if (discards_input_)
    input.consume(input.size());
  is_waiting_
    = input.size() > 0
      && (!replies.empty() || !replies.has_room(host_.memory().reply_limit()));
  if (is_waiting_ || input.size() == 0)
    return false;
  using status = http_reader::status;
  auto rest = input.view();
  auto result = reader_.read(rest);
  if (result == status::complete) {
    begin(replies, reader_.request().body.size());
    serve(reader_.request());
    reader_.next();
  } else if (result == status::expects_continue) {
    unsent().append(continue_response);
  } else if (result != status::needs_input) {
    reject(result, replies);
    rest = {};
  }
  input.consume(input.size() - rest.size());
  return result == status::complete && !rest.empty();
}

void dynamodb_session::begin(reply_queue& replies, size_t bytes) {
  host_.refresh();
  number_ = replies.open(bytes);
  started_us_ = host_.now_us();
  trace_ = host_.traces().open();
  form_ = {};
  form_.date_ms = host_.date_ms();
  if (!context_.allowed_origins.empty())
    form_.cors_headers = core::dynamodb::cors_headers(
      context_.allowed_origins, reader_.request().header("origin"));
}

void dynamodb_session::serve(const http_request& request) {
  form_.keeps_alive = request.keeps_alive;
  form_.omits_body = request.method == "HEAD";
  if (request.method == "POST") {
    // A web page of another origin needs a preflight to set this header.
    if (auto target = request.header("x-amz-target"); !target.empty())
      call_service(request, target);
    else
      finish(http_error(400, unknown_operation,
                        "The request has no X-Amz-Target header"));
  } else if ((request.method == "GET" || form_.omits_body)
             && request.target == "/") {
    form_.content_type = "text/plain";
    respond(200, "healthy: covey\n");
  } else if (request.method == "OPTIONS" && !form_.cors_headers.empty()) {
    form_.cors_headers += core::dynamodb::preflight_headers(
      request.header("access-control-request-headers"));
    respond(200, {});
  } else {
    finish(http_error(404, unknown_operation,
                      "Send operations with POST and an X-Amz-Target header"));
  }
  if (!request.keeps_alive)
    drain();
}

void dynamodb_session::call_service(const http_request& request,
                                    std::string_view target) {
  auto checked
    = checker_.check(request, host_.users(), context_.keyspace, form_.date_ms);
  if (const auto* refusal = std::get_if<api_response>(&checked)) {
    client_.reset();
    accounts_.set_user({});
    // `finish` records that type. The text of others can quote the request.
    if (refusal->error_type != access_denied)
      host_.audit({audit_entry::kind::refusal,
                   "dynamodb",
                   {},
                   address_,
                   std::string{refusal->error_type}});
    return finish(*refusal);
  }
  auto& who = std::get<std::shared_ptr<const core::dynamodb::caller>>(checked);
  if (who != labelled_ || !client_) {
    client_ = std::make_shared<const audit_entry>(audit_entry{
      audit_entry::kind::login, "dynamodb", who->user, address_, "access key"});
    if (!who->user.empty() && (!labelled_ || labelled_->user != who->user))
      host_.audit(*client_);
    labelled_ = who;
    accounts_.set_user(who->user);
    activity().labels.set(client_label::user, who->user);
    label_with_user_agent(activity().labels, request.header("user-agent"));
  }
  // A page whose host name is rebound to this node can set any header but this.
  if (who->user.empty() && form_.cors_headers.empty()
      && !request.header("origin").empty())
    return finish(http_error(
      403, access_denied,
      "Requests from web pages are refused while access "
      "control is off, unless their origin is in dynamodb.allowed-origins"));
  // The client may have stored newer items through another node since.
  if (host_.has_just_resumed()
      && !request.header("x-covey-refuse-after-pause").empty())
    return finish(core::dynamodb::error_response(
      {"InternalServerError",
       "The node was paused, so the request may be outdated; retry it"}));
  // The signature covers the body as it was sent.
  auto body = request.body;
  std::string inflated;
  if (is_compressed(request.header("content-encoding"))) {
    if (auto error = decompress(body, inflated))
      return finish(*error);
    body = inflated;
  }
  if (auto error = host_.charge_request(keyspace_id_, nullptr)) {
    host_.end_request(
      keyspace_id_, started_us_,
      {verb_of(target.substr(target.find('.') + 1)), error->code()});
    return finish(core::dynamodb::error_response(
      core::dynamodb::error_of(error->as_failure())));
  }
  auto invocation = context_.deduplicates_retries
                      ? request.header("amz-sdk-invocation-id")
                      : std::string_view{};
  request_traces::scope traced{host_.traces(), trace_->id};
  context_.service.handle(
    {target, body, invocation, request.header("amz-sdk-request")},
    std::move(who),
    [this, weak = weak_from_this(), &host = host_, keyspace = keyspace_id_,
     started_us = started_us_, client = client_](const api_response& x) {
      // A request is recorded even if its client has disconnected.
      if (x.operation != "unknown")
        end_operation(host, keyspace, started_us, x, *client);
      if (auto session = weak.lock())
        finish(x);
    });
}

std::optional<api_response> dynamodb_session::decompress(std::string_view body,
                                                         std::string& out) {
  auto status = inflate_body(body, core::dynamodb::max_request_bytes, out);
  if (status == inflate_status::too_large)
    return response_to_bad_input(http_reader::status::body_too_large);
  if (status == inflate_status::damaged)
    return http_error(400, core::dynamodb::serialization_error,
                      "The request body does not match its Content-Encoding");
  inflated_bytes_ = out.size();
  return std::nullopt;
}

void dynamodb_session::reject(http_reader::status why, reply_queue& replies) {
  begin(replies, 0);
  reader_.next();
  finish(response_to_bad_input(why));
  if (why == http_reader::status::malformed)
    return drain();
  discards_input_ = true;
  host_.after(linger_ms, [weak = weak_from_this()] {
    if (auto session = weak.lock())
      session->drain();
  });
}

void dynamodb_session::account(std::string_view operation, bool has_failed) {
  core::request_cost cost{host_.elapsed_us(started_us_), trace_->execution_ns,
                          has_failed};
  auto weight = accounts_.count(cost, host_.now_us());
  if (weight <= 0)
    return;
  const auto& keys = trace_->keys;
  accounts_.sample(
    operation, keys.bytes().empty() ? std::string_view{} : context_.keyspace,
    keys, cost, weight);
}

void dynamodb_session::finish(const api_response& x) {
  auto operation = x.operation.empty() ? "unknown" : x.operation;
  account(operation, code_of(x) != errc::none);
  context_.count_operation(
    operation, x.error_type.empty() ? "ok" : x.error_type, started_us_);
  if (x.error_type == access_denied)
    host_.audit({audit_entry::kind::refusal, "dynamodb",
                 client_ ? client_->user : "", address_,
                 std::string{operation} + ": " + x.body});
  if (operation != "unknown") {
    ++activity().requests[static_cast<size_t>(verb_of(operation))];
    if (code_of(x) != errc::none)
      ++activity().failed;
  }
  respond(x.status, x.body);
}

void dynamodb_session::respond(int status, std::string_view body) {
  trace_.reset();
  inflated_bytes_ = 0;
  complete(number_, [&](std::string& out) {
    context_.writer.write(status, body, form_, out);
  });
}

} // namespace covey::dynamodb
