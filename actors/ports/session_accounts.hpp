// Adds the requests of one connection of a `basic_port` to the accounts for
// `covey top`.

#pragma once

#include "covey/actors/node/clients/client_labels.hpp"
#include "covey/actors/node/clients/request_accounts.hpp"

#include <string>
#include <utility>

namespace covey {

class session_accounts {
public:
  /// `protocol` is a literal, and `endpoint` the client's "host:port". `labels`
  /// outlives this object.
  session_accounts(request_meter& meter, const client_labels& labels,
                   const char* protocol, std::string endpoint)
    : meter_(meter), labels_(labels), protocol_(protocol),
      endpoint_(std::move(endpoint)) {}

  /// Empty if the client has no user.
  void set_user(std::string_view name) {
    if (name == user_)
      return;
    user_ = name;
    number_ = meter_.users.number_of(name);
  }
  /// As in `request_meter`.
  double count(const core::request_cost& cost, uint64_t now_us) {
    return meter_.count(number_, cost, now_us);
  }
  /// `keyspace` is empty if the request has not used one.
  void sample(std::string_view command, std::string_view keyspace,
              const core::accessed_keys& keys, const core::request_cost& cost,
              double weight) {
    auto name = labels_.get(client_label::name);
    meter_.sample({protocol_, user_, name, endpoint_, command, {}, keyspace},
                  keys, cost, weight);
  }

private:
  request_meter& meter_;
  const client_labels& labels_;
  const char* protocol_;
  std::string endpoint_;
  std::string user_;
  user_number number_{};
};

} // namespace covey
