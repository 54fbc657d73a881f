// TCP connections made within a bounded time.

#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <netdb.h>
#include <string>
#include <vector>

namespace covey::network {

using address_list = std::unique_ptr<addrinfo, void (*)(addrinfo*)>;

/// The addresses of `host`; null if there are none, and `failure` says why.
/// Blocks unless `flags` has AI_NUMERICHOST.
address_list look_up(const std::string& host, uint16_t port, int& failure,
                     int flags = 0);

/// A `failure` of `look_up`, or an errno, in a few words.
std::string lookup_error_text(int failure);
std::string error_text(int code);

/// Connects to the first address of `host` that accepts, trying each for at
/// most `patience`, and returns the socket. Otherwise -1, and `error` says why
/// in a few words. Blocks; looking up a name takes as long as the resolver.
int connect_tcp(const std::string& host, uint16_t port,
                std::chrono::milliseconds patience, std::string& error);

/// Why `host` cannot be looked up; empty if it can. Blocks as long as that
/// takes.
std::string why_unknown(const std::string& host);

/// All IP addresses of `host`. If there are none, `error` says why. Blocks like
/// `why_unknown`.
std::vector<std::string> resolve(const std::string& host, std::string& error);

/// The errno with which listening there fails now; 0 if it works.
int listen_error(const std::string& host, uint16_t port);

/// True if this process could listen there now: the address is of this machine,
/// and nobody else listens at the port.
bool can_listen(const std::string& host, uint16_t port);

/// The IP addresses on which this process listens for TCP connections, by port,
/// as the kernel reports them. Empty without /proc.
std::multimap<uint16_t, std::string> listening_addresses();

/// Lets this process have as many descriptors as the system permits it, and
/// says how many.
uint64_t raise_descriptor_limit();

/// False if a connection with this descriptor would take what the rest of the
/// process needs, its files above all: the last quarter of the descriptors that
/// it may have, at most 512.
bool leaves_descriptors(int socket);

} // namespace covey::network
