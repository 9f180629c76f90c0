// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

namespace gneiss::server {

struct ConsoleAsset {
  std::string_view path;  // in the URL
  std::string_view content_type;
  std::string_view bytes;
};

// The files of web/, which embed_assets.py compiles in.
std::span<const ConsoleAsset> ConsoleAssets();

}  // namespace gneiss::server
