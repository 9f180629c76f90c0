// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <curl/curl.h>

#include "server/base/shared_library.h"

namespace gneiss::server {

// libcurl, which is loaded on first use, since it brings thirty libraries that most brokers never
// need. Call Check() before any function.
struct CurlLibrary : SharedLibrary {
  CurlLibrary()
      : SharedLibrary("libcurl.so.4",
                      "S3, AWS_MSK_IAM and OAuth's http URLs need libcurl 7.88 or later: install "
                      "libcurl4") {
    if (Check()) global_init(CURL_GLOBAL_DEFAULT);
  }
  GNEISS_LIBRARY_FUNCTION(global_init, curl_global_init);
  GNEISS_LIBRARY_FUNCTION(create, curl_easy_init);
  GNEISS_LIBRARY_FUNCTION(destroy, curl_easy_cleanup);
  GNEISS_LIBRARY_FUNCTION(reset, curl_easy_reset);
  GNEISS_LIBRARY_FUNCTION(set, curl_easy_setopt);
  GNEISS_LIBRARY_FUNCTION(perform, curl_easy_perform);
  GNEISS_LIBRARY_FUNCTION(get, curl_easy_getinfo);
  GNEISS_LIBRARY_FUNCTION(header, curl_easy_header);
  GNEISS_LIBRARY_FUNCTION(describe, curl_easy_strerror);
  GNEISS_LIBRARY_FUNCTION(escape, curl_easy_escape);
  GNEISS_LIBRARY_FUNCTION(release, curl_free);
};

inline const CurlLibrary& Curl() {
  static const CurlLibrary library;
  return library;
}

}  // namespace gneiss::server
