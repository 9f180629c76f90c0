// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>

#include "engine/api/bucket.h"
#include "engine/api/object_store.h"
#include "server/config/broker_config.h"
#include "server/remote/aws/s3_client.h"

// From the static settings gneiss.remote.* to a store. Errors are sentences for an operator. They
// do not repeat a URL, which might hold a password.
namespace gneiss::server::remote {

// The value or the default; empty if there is neither.
std::string StaticSetting(const ConfigMap& settings, const char* name);

// Fails if a broker with these settings would have no bucket for its backups or tiered topics. For
// data with a bucket of its own, or with `last_url`, the error has the line to add. Changes
// nothing.
Status CheckBucketSettings(const BrokerConfig& config, std::string last_url = "");

Result<std::string> RemoteUrlOf(const BrokerConfig& config, engine::MetadataLog& metadata);

// Without keys in the settings, it takes AWS's environment variables.
Result<S3Options> ReadS3Options(const std::string& url, const ConfigMap& settings);

Result<std::shared_ptr<engine::ObjectStore>> MakeStore(const std::string& url,
                                                       const ConfigMap& settings);

}  // namespace gneiss::server::remote
