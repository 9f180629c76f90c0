// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace gneiss::server {

// `kafka-storage format` leaves its choices in this properties file in the data
// directory: the cluster id, and settings that apply unless the configuration has them.
// ON DISK: never rename.
inline constexpr char kBootstrapFile[] = "BOOTSTRAP";
inline constexpr char kBootstrapClusterId[] = "cluster.id";
// A key of its own, since a standalone broker may later join a cluster with another id.
inline constexpr char kBootstrapStandaloneClusterId[] = "standalone.cluster.id";

}  // namespace gneiss::server
