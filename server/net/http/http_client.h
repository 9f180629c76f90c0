// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "protocol/base/result.h"

namespace gneiss::server {

struct HttpGet {
  std::string url;                   // http://HOST[:PORT]/PATH or https://...
  std::vector<std::string> trusted;  // certificates in DER; empty: those that the system trusts
  std::chrono::milliseconds timeout{0};
};

// The body of what is at the address, at most a megabyte of it. Follows up to five redirects, none
// from https to http, and takes a certificate only for the address's own name. Blocks. Errors are
// ends of sentences for an operator. Threads: any.
Result<std::string> FetchBody(const HttpGet& get);

}  // namespace gneiss::server
