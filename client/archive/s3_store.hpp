// Backups in a bucket of an S3-compatible service.

#pragma once

#include "covey/client/archive/archive_arguments.hpp"
#include "covey/client/backup/object_store.hpp"

namespace covey::client {

/// `location` is s3://BUCKET or s3://BUCKET/PREFIX. Sends no request yet.
std::unique_ptr<object_store> open_bucket(std::string location,
                                          const s3_options& options);

} // namespace covey::client
