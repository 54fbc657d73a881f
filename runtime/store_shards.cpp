#include "covey/runtime/store_shards.hpp"

namespace covey::runtime {

bool settle_shards(node_config& config, storage::failure&) {
  if (config.storage.shards == 0)
    config.storage.shards = config.runtime.workers;
  return true;
}

} // namespace covey::runtime
