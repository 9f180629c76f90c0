// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "engine/api/object_store.h"
#include "server/remote/aws/s3_client.h"

namespace gneiss::server::remote {

// Sends no request yet. Fails if a library is missing.
Result<std::shared_ptr<engine::ObjectStore>> MakeS3Store(std::unique_ptr<S3Client> client);

}  // namespace gneiss::server::remote
