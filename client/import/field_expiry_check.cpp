#include "covey/client/import/field_expiry_check.hpp"

#include "covey/client/common/retries.hpp"
#include "covey/core/cluster/ring/feature.hpp"

namespace covey::client {

std::string field_expiry_check::ask_cluster() {
  auto status = kv_.describe(how_);
  // The nodes of a new cluster know its version once they have all met.
  auto is_undecided = [&status] {
    return is_transient(static_cast<errc>(status.code()))
           || (status.has_upgrade()
               && status.upgrade().cluster_version().empty());
  };
  for (retry_schedule retries; is_undecided() && retries.pause();)
    status = kv_.describe(how_);
  if (status.code() != 0)
    return "it has expiring fields, and the cluster does not report its "
           "version: "
           + status.text();
  return core::has_feature(status.upgrade().level(),
                           core::feature::hash_field_expiry)
           ? ""
           : "hash fields can expire only after 'covey upgrade finish'";
}

std::string field_expiry_check::refusal(core::value_kind kind,
                                        const core::collection_items& items) {
  if (!has_expiring_fields(kind, items))
    return {};
  if (!refusal_)
    refusal_ = ask_cluster();
  return *refusal_;
}

} // namespace covey::client
