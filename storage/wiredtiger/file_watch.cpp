#include "covey/storage/wiredtiger/file_watch.hpp"

#include "covey/storage/failure_log.hpp"
#include "covey/storage/file_system.hpp"
#include "covey/storage/marker_file.hpp"
#include "covey/storage/wiredtiger/metadata.hpp"

#include <cerrno>
#include <utility>

namespace covey::storage {

void wiredtiger_file_watch::step(WT_SESSION* session,
                                 const wiredtiger_options& options,
                                 clock::time_point now) {
  if (!options.failures || now < next_look_)
    return;
  next_look_
    = now + std::chrono::milliseconds{core::failure_streak::spacing_ms / 2};
  auto folder = options.directory + "/";
  std::set<std::string> missing;
  for (const char* name : {"WiredTiger", "WiredTiger.turtle", "WiredTiger.wt",
                           "LAYOUT", marker_file::name})
    if (file_exists(folder + name))
      fixed_.insert(name);
    else if (fixed_.count(name) != 0)
      missing.insert(name);
  // WiredTiger itself reports metadata that it cannot read.
  visit_metadata(session, [&](const std::string& uri, std::string_view) {
    if (uri.rfind(file_scheme, 0) == 0
        && !file_exists(folder + uri.substr(file_scheme.size())))
      missing.insert(uri.substr(file_scheme.size()));
  });
  for (const auto& name : missing)
    if (missing_.count(name) != 0)
      options.failures->note(ENOENT, folder + name + " is missing");
  missing_ = std::move(missing);
}

} // namespace covey::storage
