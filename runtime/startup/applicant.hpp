// A process that asks the nodes of a cluster to become a member of it.

#pragma once

#include "covey/messages/place_request.hpp"
#include "covey/runtime/config/config.hpp"
#include "covey/runtime/startup/inquiry.hpp"
#include "covey/storage/member_file.hpp"

#include <vector>

namespace covey::runtime {

core::uuid random_member_id();

/// Records on disk that the node of `mark` is a member of `epoch`.
bool store_admission(const node_config& config, storage::member_mark& mark,
                     const core::epoch& epoch, uint64_t seed_hash,
                     storage::failure& error);

/// The status of each other member of `config.epoch`. If there is one, the
/// process must start again before it becomes a node (see `inquiry`).
std::vector<wire::StatusReply> ask_other_members(const node_config& config);

/// Asks on behalf of `mark.id`.
class applicant {
public:
  applicant(const node_config& config, const storage::member_mark& mark);

  /// Whom to ask: what the configuration and the mark know, without this node.
  const std::vector<node_address>& nodes() const {
    return nodes_;
  }
  /// The text also tells who says it.
  place_answer ask(const node_address& node) const;

private:
  place_seeker seeker_;
  std::vector<node_address> nodes_;
  inquiry ask_;
};

} // namespace covey::runtime
