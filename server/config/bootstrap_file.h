// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace gneiss::server {

// `kafka-storage format` leaves its choices for a controller in this properties file in the data
// directory: the cluster id, and settings that apply unless the configuration has them.
// ON DISK: never rename.
inline constexpr char kBootstrapFile[] = "BOOTSTRAP";
inline constexpr char kBootstrapClusterId[] = "cluster.id";

}  // namespace gneiss::server
