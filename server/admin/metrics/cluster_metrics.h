// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/ids.h"
#include "server/admin/metrics/metric_families.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// How the controllers see this broker. The defaults are those of a standalone one.
struct ControllerContact {
  bool is_fenced = false;
  bool is_connected = true;
};

// Leadership and membership, by the metadata.
void AddClusterMetrics(const MetadataImage& image, BrokerId self, const ControllerContact& contact,
                       MetricFamilies& out);

struct DiskStats;
void AddDiskMetrics(const DiskStats& stats, MetricFamilies& out);

}  // namespace gneiss::server
