// Somebody else's program, whose folders are called like ours.

#include "client/client.hpp"
#include "core/epoch.hpp"

#include <covey/client.hpp>
#include <covey/feed.hpp>
#include <covey/mergeable.hpp>
#include <covey/messages.hpp>
#include <covey/messages/network/dialer.hpp>
#include <covey/scanner.hpp>
#include <covey/transaction.hpp>
#include <covey/watcher.hpp>
#include <iostream>
#include <stdexcept>

int main() {
  try {
    covey::client::client nobody{covey::client::settings{}};
  } catch (const std::invalid_argument&) {
    covey::system_config types;
    std::cout << my_client() << ' ' << my_epoch() << ' '
              << to_string(covey::errc::overloaded) << '\n';
  }
}
