// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

// The OpenSSL and the libcurl of the portable packages do not know where a system keeps its CAs.
namespace gneiss::server {

// The system's bundle of CA certificates, in PEM; empty if it has none. `root`: of the file system.
std::string SystemCaFile(const std::filesystem::path& root = "/");

// What to trust besides OpenSSL's default paths, of which `default_file` is one. Empty: nothing,
// also when SSL_CERT_FILE names other CAs.
std::string CaFileBeyond(const char* default_file);

}  // namespace gneiss::server
