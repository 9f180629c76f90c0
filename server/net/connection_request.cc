// SPDX-License-Identifier: Apache-2.0
#include "server/net/connection_request.h"

#include "server/base/limits.h"
#include "server/net/work_loops.h"

namespace gneiss::server {

void Connection::Request::LetNextBegin() {
  if (std::exchange(admitted_, true)) return;
  body_ = wire::Reader(SharedBytes());  // it will not be served elsewhere any more
  --connection_.unadmitted_;
  connection_.turn_.Notify();
}

void Connection::Request::OnClose(std::move_only_function<void()> wake) {
  on_close_ = std::move(wake);
  if (closed()) Wake();
}

void Connection::Request::NoteStart() {
  time_.Begin(connection_.services_.clock.Now());
  metrics_.requests.Add();
  metrics_.request_bytes.Add(protocol::kFrameSizeBytes + frame_bytes_);
  metrics_.queue_ns.Add(static_cast<std::uint64_t>((time_.began() - received_at_).count()));
}

void Connection::Request::NoteAnswer() {
  const TimePoint now = connection_.services_.clock.Now();
  connection_.last_answer_ = now;
  metrics_.answered.Add();
  metrics_.handling.Observe(now - time_.began());
  was_large_ = was_large_ || time_.stretch(now) > limits::kLoopStretchMax;
}

wire::Form Connection::Request::form() const {
  return is_served() ? wire::FormOf(version(), api_.first_flexible) : wire::Form::kClassic;
}

void Connection::Request::WriteResponseHeader(wire::Writer& out) const {
  protocol::BeginResponse(out, header_.correlation_id,
                          protocol::ResponseHeaderVersionOf(header_.api_key, form()));
}

PendingResponse* Connection::Request::TryBegin() {
  if (api_.begin == nullptr || !is_served()) return nullptr;
  wire::Reader body = body_;
  if (form() == wire::Form::kCompact && !protocol::SkipHeaderTags(body)) return nullptr;
  pending_ = api_.begin(*this, std::move(body));
  if (pending_ == nullptr) return nullptr;
  task_.emplace(connection_.services_.tasks);
  kept_connection_ = connection_.shared_from_this();
  return pending_.get();
}

Status Connection::Request::EncodePending(wire::Writer& out) {
  WriteResponseHeader(out);
  return pending_->Encode(out);
}

asio::awaitable<Status> Connection::Request::Serve(wire::Writer& out) {
  WriteResponseHeader(out);
  if (!is_served()) {
    api_.refuse_version(out);
    co_return out.status();
  }
  if (form() == wire::Form::kCompact) {
    GNEISS_CO_RETURN_IF_ERROR(protocol::SkipHeaderTags(body_));
  }
  if (!IsLarge()) {
    Status status = co_await api_.serve(*this, body_, out);
    if (!has_left_loop_) co_return status;
  }
  co_return co_await ServeElsewhere(out);
}

asio::awaitable<Status> Connection::Request::ServeElsewhere(wire::Writer& out) {
  WorkLoops::Outcome outcome =
      co_await connection_.services_.work_loops->Serve(*this, api_, std::move(body_), out);
  was_large_ = outcome.stretch > limits::kLoopStretchMax;
  co_return std::move(outcome.status);
}

// A Produce is large by its records, which cost the loop nothing: storage threads check them. If it
// names many partitions its handler leaves the loop. Who a client is is the connection's own
// matter, and so is all that it asks before that is known.
bool Connection::Request::IsLarge() const {
  const SaslSession* const sasl = connection_.sasl_.get();
  if (connection_.services_.work_loops == nullptr || api_.key == ApiKey::kProduce ||
      api_.key == ApiKey::kSaslHandshake || api_.key == ApiKey::kSaslAuthenticate ||
      (sasl != nullptr && sasl->is_unknown())) {
    return false;
  }
  return frame_bytes_ > limits::kFrameBytesOnLoopMax || connection_.large_api_ == &api_;
}

bool Connection::Request::LeaveLoop() {
  has_left_loop_ = connection_.services_.work_loops != nullptr;
  return has_left_loop_;
}

}  // namespace gneiss::server
