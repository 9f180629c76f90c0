// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace gneiss::server {

extern const char kVersion[];  // such as "0.3.0"

}  // namespace gneiss::server
