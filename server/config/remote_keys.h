// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/config/config_schema.h"

namespace gneiss::server {

// Sorted by name.
inline constexpr ConfigKey kRemoteKeys[] = {
    {"gneiss.remote.backup", ConfigType::kBoolean, "false", "", kDynamic, "",
     "Back up all topics that are not tiered"},
    {"gneiss.remote.delete.delay.ms", ConfigType::kLong, "86400000", "0..", kDynamic, "",
     "How long expired and deleted records stay in the bucket, for an undo"},
    {"gneiss.remote.final.upload.timeout.ms", ConfigType::kInt, "5000", "0..", !kDynamic, "",
     "How long a shutdown or the deletion of a topic waits for uploads"},
    {"gneiss.remote.read.only", ConfigType::kBoolean, "false", "", !kDynamic, "",
     "Never write to the bucket"},
    {"gneiss.remote.restore.skip.lost.objects", ConfigType::kBoolean, "false", "", !kDynamic, "",
     "Let --restore leave a gap for a lost object, instead of stopping"},
    {"gneiss.remote.s3.access.key.id", ConfigType::kPassword, std::nullopt, "", !kDynamic, "",
     "Access key; else AWS_ACCESS_KEY_ID"},
    {"gneiss.remote.s3.ca.location", ConfigType::kString, std::nullopt, "", !kDynamic, "",
     "PEM file of trusted certificates; else the system's"},
    {"gneiss.remote.s3.credentials", ConfigType::kString, "keys",
     "keys|web-identity|container|instance", !kDynamic, "", "Where the keys come from"},
    {"gneiss.remote.s3.endpoint", ConfigType::kString, std::nullopt, "", !kDynamic, "",
     "http(s)://HOST[:PORT] of a server with path-style URLs; else AWS"},
    {"gneiss.remote.s3.region", ConfigType::kString, "us-east-1", "", !kDynamic, "",
     "Region of the bucket; if unset, AWS_REGION and AWS_DEFAULT_REGION come first"},
    {"gneiss.remote.s3.secret.access.key", ConfigType::kPassword, std::nullopt, "", !kDynamic, "",
     "Secret key; else AWS_SECRET_ACCESS_KEY"},
    {"gneiss.remote.s3.sse", ConfigType::kString, "none", "none|AES256|aws:kms|aws:kms:dsse",
     !kDynamic, "", "Server-side encryption that each upload asks for"},
    {"gneiss.remote.s3.sse.kms.key.id", ConfigType::kString, std::nullopt, "", !kDynamic, "",
     "Its KMS key; else the server's default"},
    {"gneiss.remote.upload.interval.ms", ConfigType::kLong, "600000", "0..", !kDynamic, "",
     "How long a stable record may wait for a full object"},
    {"gneiss.remote.url", ConfigType::kString, std::nullopt, "", !kDynamic, "",
     "file:///DIR or s3://BUCKET/PREFIX; required for tiered storage and backups"},
};

}  // namespace gneiss::server
