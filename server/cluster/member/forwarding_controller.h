// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/worker.h"
#include "server/cluster/controller/controller.h"
#include "server/metadata/metadata_source.h"
#include "server/net/client/controller_channel.h"

namespace gneiss::server {

// ForwardingController passes requests on to the active controller of a quorum, each in an Envelope
// that tells whose it is; what the broker itself wants goes without one.
//
// An answer comes when this broker's own metadata have what was changed, so that a client that
// hears of a new topic can use it here, or after a second at most. A request of which nobody knows
// whether it was carried out, since the connection was lost, is made again only if that does no
// harm; else it is answered with REQUEST_TIMED_OUT.
//
// The calls block, on a few threads of their own. What waits for these is bounded.
// Threads: any, except Start, Stop and the destructor.
class ForwardingController final : public Controller {
 public:
  // What it stands on; all of it outlives the controller.
  struct Parts {
    ActiveController& quorum;
    PeerOptions options;
    MetadataSource& metadata;
    BrokerId self;
    std::function<std::int64_t()> broker_epoch;
  };
  explicit ForwardingController(Parts parts);
  ~ForwardingController() override;

  // Follows the metadata from here on, which is to be after everybody else has begun to: what was
  // changed is known to all of them when an answer comes. Before, no answer waits for that. The
  // metadata must have stopped changing when the controller ends.
  void Start();
  // Ends the calls under way and refuses later ones.
  void Stop();

  void Serve(ControllerCall call, Resume done) override;
  boost::asio::awaitable<Result<std::int64_t>> AllocateProducerIds() override;

  std::optional<ServedVersions> VersionsOf(std::int16_t api_key) const override EXCLUDES(mutex_);

 private:
  using Repeat = ControllerChannel::Repeat;
  // A call, made on one of the threads: over `line`, until its deadline.
  struct Line {
    ControllerChannel& channel;
    TimePoint deadline;
  };
  using Call = std::move_only_function<void(Result<Line>)>;

  Status Forward(const Line& line, const ControllerCall& call);
  // For a client, in an Envelope, or for the broker itself.
  template <class Response, class Request>
  Result<Response> Ask(const Line& line, const ControllerRequest& who, const Request& request,
                       Repeat repeat);
  template <class Response, class Request>
  Result<Response> Send(const Line& line, const Request& request, Repeat repeat);
  Result<std::int64_t> TakeProducerIds(const Line& line);

  void Enqueue(Call call) EXCLUDES(mutex_);
  void Run(Call& call, TimePoint deadline) EXCLUDES(mutex_);
  void NoteVersions(const ControllerChannel& channel) EXCLUDES(mutex_);
  void AwaitOwnMetadata(const Line& line) EXCLUDES(mutex_);

  const Parts parts_;
  std::vector<std::unique_ptr<ControllerChannel>> channels_;  // one for each thread

  mutable Mutex mutex_;
  std::vector<ControllerChannel*> idle_ GUARDED_BY(mutex_);
  CondVar applied_more_;
  std::optional<Offset> applied_ GUARDED_BY(mutex_);  // of our metadata; none: not started
  // Of the controller, for the APIs that are passed on; empty while none has answered.
  std::map<std::int16_t, ServedVersions> versions_ GUARDED_BY(mutex_);
  Worker worker_;
};

}  // namespace gneiss::server
