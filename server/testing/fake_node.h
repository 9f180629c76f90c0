// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"
#include "server/base/address_text.h"

namespace gneiss::server::testing {

// FakeNode is another node of a cluster, a controller or a broker, as far as a test scripts it. It
// serves ApiVersions by itself; a call that nobody has scripted closes its connection.
//   FakeNode node;
//   node.On<protocol::BrokerHeartbeatRequest, protocol::BrokerHeartbeatResponse>(
//       [](const auto& request, std::int16_t version) { ... return response; });
// Threads: the test's; answers are made on a thread per connection.
class FakeNode {
 public:
  FakeNode();
  ~FakeNode();
  FakeNode(const FakeNode&) = delete;
  FakeNode& operator=(const FakeNode&) = delete;

  std::uint16_t port() const { return port_; }
  HostPort address() const { return {"127.0.0.1", port_}; }

  // `answer` returns a response, or nothing to close the connection instead. It may block; Stop
  // waits for it.
  template <class Request, class Response>
  void On(std::function<std::optional<Response>(const Request&, std::int16_t version)> answer,
          std::int16_t version_max = Request::kMaxVersion) {
    Api api{.min = Request::kMinVersion,
            .max = version_max,
            .first_flexible = Request::kFirstFlexible,
            .serve = [answer = std::move(answer)](wire::Reader& in, std::int16_t version,
                                                  wire::Writer& out) -> Result<bool> {
              GNEISS_ASSIGN_OR_RETURN(const Request request, Request::Decode(in, version));
              const std::optional<Response> response = answer(request, version);
              if (!response) return false;
              GNEISS_RETURN_IF_ERROR(response->Encode(out, version));
              return true;
            }};
    const MutexLock lock(mutex_);
    apis_[Request::kApiKey] = std::make_shared<const Api>(std::move(api));
  }

  // New connections are offered this scripted API only up to `version_max`, as by an older node.
  void LimitVersion(std::int16_t api_key, std::int16_t version_max);
  // How many calls of this API came, answered or not.
  std::size_t calls(std::int16_t api_key) const;
  // The next response gets the correlation id of another request.
  void MisnumberNextResponse() { misnumbers_ = true; }
  // Those of now; new ones are accepted.
  void CloseConnections();
  // The port refuses connections from now on, and those that are there are closed.
  void Stop();

 private:
  struct Api {
    std::int16_t min = 0;
    std::int16_t max = 0;
    std::int16_t first_flexible = 0;
    // False: the connection is to be closed.
    std::function<Result<bool>(wire::Reader&, std::int16_t, wire::Writer&)> serve;
  };

  void Accept();
  void Serve(int fd);
  Result<bool> Answer(const SharedBytes& frame, wire::Writer& out);
  std::shared_ptr<const Api> Find(std::int16_t api_key);

  int listener_ = -1;
  std::uint16_t port_ = 0;
  mutable Mutex mutex_;
  std::map<std::int16_t, std::shared_ptr<const Api>> apis_ GUARDED_BY(mutex_);
  std::map<std::int16_t, std::size_t> calls_ GUARDED_BY(mutex_);
  std::set<int> open_ GUARDED_BY(mutex_);
  std::vector<std::thread> connections_ GUARDED_BY(mutex_);
  std::atomic<bool> misnumbers_ = false;
  std::atomic<bool> stopped_ = false;
  std::thread acceptor_;
};

}  // namespace gneiss::server::testing
