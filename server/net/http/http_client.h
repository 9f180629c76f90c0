// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "protocol/base/result.h"

struct ssl_ctx_st;

namespace gneiss::server {

struct HttpFetch {
  std::string url;                   // http://HOST[:PORT]/PATH or https://...
  std::vector<std::string> trusted;  // certificates in DER; empty: those that the system trusts
  std::chrono::milliseconds timeout{0};
  std::shared_ptr<ssl_ctx_st> tls{};  // if set, it replaces `trusted`
  std::string form{};  // URL-encoded; if set, the request is a POST and follows no redirect
  std::string authorization{};  // the header of a POST
};

// The body of what is at the address, at most a megabyte of it. Follows up to five redirects, only
// to https if the URL is https, and takes a certificate only for the address's own name. Blocks.
// Errors are ends of sentences for an operator; kInvalidArgument if a retry would not help.
// Threads: any.
Result<std::string> FetchBody(const HttpFetch& fetch);

}  // namespace gneiss::server
