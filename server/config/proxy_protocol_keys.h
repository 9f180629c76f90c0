// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace gneiss::server {

inline constexpr char kProxyProtocolListenersKey[] = "gneiss.proxy.protocol.listeners";
inline constexpr char kProxyProtocolTrustedKey[] = "gneiss.proxy.protocol.trusted.addresses";

}  // namespace gneiss::server
