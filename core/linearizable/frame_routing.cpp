#include "covey/core/linearizable/frame_routing.hpp"

#include "covey/core/base/spare_batches.hpp"
#include "covey/core/linearizable/batch.hpp"

#include <map>
#include <numeric>

namespace covey::core {

namespace {

std::map<uint32_t, host_frame> split_by_worker(host_frame x, uint32_t workers) {
  std::map<uint32_t, host_frame> parts;
  auto distribute = [&](auto list) {
    for (auto& item : x.*list)
      (parts[worker_of(item.partition, workers)].*list)
        .push_back(std::move(item));
  };
  distribute(&host_frame::messages);
  distribute(&host_frame::batches);
  distribute(&host_frame::responses);
  distribute(&host_frame::repairs);
  if (parts.empty()) {
    // Two shares overlap if their workers are equal modulo this number.
    auto step = std::gcd(x.header.sender.workers, workers);
    for (auto i = x.header.sender.worker % step; i < workers; i += step)
      parts[i];
  }
  for (auto& [worker, part] : parts)
    part.header = x.header;
  return parts;
}

} // namespace

std::vector<routed_frame> route_frame(shared_bytes bytes, uint32_t workers) {
  std::vector<routed_frame> result;
  auto header = decode_frame_header(bytes.view());
  if (header && header->sender.workers % workers == 0)
    add_to_batch(result, {header->sender.worker % workers, std::move(bytes)});
  else if (auto frame = decode_host_frame(bytes))
    for (const auto& [worker, part] :
         split_by_worker(std::move(*frame), workers))
      result.push_back({worker, encode(part)});
  return result;
}

} // namespace covey::core
