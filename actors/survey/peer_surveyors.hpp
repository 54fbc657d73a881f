// The links to the surveyors of the other members.

#pragma once

#include "covey/messages/handles.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <map>
#include <string>

namespace covey {

struct peer_surveyors {
  surveyor_actor::pointer self;
  /// Of the connected members.
  std::map<core::member_index, gossip_link_actor> links;

  /// Does nothing without a link.
  void send(core::member_index to, frame_kind kind,
            const std::string& message) const {
    if (auto i = links.find(to); i != links.end())
      self->send(i->second, gossip_frame{to, kind, message});
  }
  void broadcast(frame_kind kind, const std::string& message) const {
    for (const auto& [member, link] : links)
      send(member, kind, message);
  }
};

} // namespace covey
