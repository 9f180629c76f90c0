// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace gneiss::server {

// What who asks may do. A stranger has not logged in where that is demanded, or may do nothing; a
// visitor may look; the operator may also act.
enum class HttpTrust { kStranger, kVisitor, kOperator };

// What a page needs to know of a request.
struct HttpRequest {
  std::string method;  // "GET"; a HEAD is a GET whose body is not sent
  std::string path;    // decoded, without the query
  std::map<std::string, std::string> query;
  HttpTrust trust = HttpTrust::kVisitor;
  bool is_from_control_socket = false;
  // Of whoever asks over TCP.
  std::string host{};           // his address
  std::string authorization{};  // the header by which he logs in; may be empty
  std::string user{};           // whom he has proved to be; empty: nobody
  bool is_from_page = false;    // a browser asks on behalf of some page
  bool failed_authentication = false;
};

struct HttpResponse {
  int status = 200;
  std::string body;
  std::string content_type = "text/plain; charset=utf-8";
  std::string allow{};  // with 405: the methods that there are
  std::string login{};  // with 401: how to log in
};

// Splits "/snapshot?to=%2Fbackup" into path and query. False: it is not well formed.
bool ParseHttpTarget(std::string_view target, HttpRequest& request);

// The other way: a value that may stand in a query.
std::string EncodeForQuery(std::string_view text);

}  // namespace gneiss::server
