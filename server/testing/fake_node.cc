// SPDX-License-Identifier: Apache-2.0
#include "server/testing/fake_node.h"

#include <cerrno>
#include <span>
#include <string>

#include <arpa/inet.h>
#include <glog/logging.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "protocol/base/big_endian.h"
#include "protocol/frame.h"
#include "protocol/messages/api_versions.h"

namespace gneiss::server::testing {
namespace {

constexpr std::size_t kFrameBytesMax = std::size_t{256} << 20;

bool ReceiveAll(int fd, std::span<std::byte> into) {
  while (!into.empty()) {
    const ssize_t received = ::recv(fd, into.data(), into.size(), 0);
    if (received < 0 && errno == EINTR) continue;
    if (received <= 0) return false;
    into = into.subspan(static_cast<std::size_t>(received));
  }
  return true;
}

bool SendAll(int fd, std::span<const std::byte> bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent <= 0) return false;
    bytes = bytes.subspan(static_cast<std::size_t>(sent));
  }
  return true;
}

std::optional<SharedBytes> ReceiveFrame(int fd) {
  std::byte prefix[protocol::kFrameSizeBytes];
  if (!ReceiveAll(fd, prefix)) return std::nullopt;
  const Result<std::size_t> size = protocol::ParseFrameSize(prefix, kFrameBytesMax);
  if (!size) return std::nullopt;
  std::string frame(*size, '\0');
  if (!ReceiveAll(fd, std::as_writable_bytes(std::span(frame)))) return std::nullopt;
  return SharedBytes::Own(std::move(frame));
}

}  // namespace

FakeNode::FakeNode() : listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  PCHECK(::bind(listener_, generic, size) == 0);
  PCHECK(::listen(listener_, SOMAXCONN) == 0);
  PCHECK(::getsockname(listener_, generic, &size) == 0);
  port_ = ntohs(address.sin_port);
  On<protocol::ApiVersionsRequest, protocol::ApiVersionsResponse>([this](const auto&, auto) {
    protocol::ApiVersionsResponse response;
    const MutexLock lock(mutex_);
    for (const auto& [key, api] : apis_) {
      auto& served = response.api_keys.emplace_back();
      served.api_key = key;
      served.min_version = api->min;
      served.max_version = api->max;
    }
    return response;
  });
  acceptor_ = std::thread([this] { Accept(); });
}

FakeNode::~FakeNode() { Stop(); }

void FakeNode::Accept() {
  while (true) {
    const int fd = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
    if (fd < 0 && errno == EINTR) continue;
    if (fd < 0) return;
    const MutexLock lock(mutex_);
    if (stopped_) {
      ::close(fd);
      return;
    }
    open_.insert(fd);
    connections_.emplace_back([this, fd] { Serve(fd); });
  }
}

void FakeNode::Serve(int fd) {
  while (const std::optional<SharedBytes> frame = ReceiveFrame(fd)) {
    wire::Writer out;
    const Result<bool> answered = Answer(*frame, out);
    if (!answered || !*answered) break;
    if (!SendAll(fd, AsBytes(out.TakeString()))) break;
  }
  const MutexLock lock(mutex_);
  open_.erase(fd);
  ::close(fd);
}

Result<bool> FakeNode::Answer(const SharedBytes& frame, wire::Writer& out) {
  wire::Reader in(frame);
  GNEISS_ASSIGN_OR_RETURN(const protocol::FrameHeader header, protocol::ReadFrameHeader(in));
  const std::shared_ptr<const Api> api = Find(header.api_key);
  if (api == nullptr) return false;
  const wire::Form form = wire::FormOf(header.api_version, api->first_flexible);
  if (form == wire::Form::kCompact) GNEISS_RETURN_IF_ERROR(protocol::SkipHeaderTags(in));
  protocol::BeginResponse(out, header.correlation_id + (misnumbers_.exchange(false) ? 1 : 0),
                          protocol::ResponseHeaderVersionOf(header.api_key, form));
  GNEISS_ASSIGN_OR_RETURN(const bool answered, api->serve(in, header.api_version, out));
  if (answered) GNEISS_RETURN_IF_ERROR(protocol::EndResponse(out));
  return answered;
}

std::shared_ptr<const FakeNode::Api> FakeNode::Find(std::int16_t api_key) {
  const MutexLock lock(mutex_);
  ++calls_[api_key];
  const auto found = apis_.find(api_key);
  return found == apis_.end() ? nullptr : found->second;
}

void FakeNode::LimitVersion(std::int16_t api_key, std::int16_t version_max) {
  const MutexLock lock(mutex_);
  Api limited = *apis_.at(api_key);
  limited.max = version_max;
  apis_[api_key] = std::make_shared<const Api>(std::move(limited));
}

std::size_t FakeNode::calls(std::int16_t api_key) const {
  const MutexLock lock(mutex_);
  const auto found = calls_.find(api_key);
  return found == calls_.end() ? 0 : found->second;
}

void FakeNode::CloseConnections() {
  const MutexLock lock(mutex_);
  for (const int fd : open_) ::shutdown(fd, SHUT_RDWR);
}

void FakeNode::Stop() {
  if (stopped_.exchange(true)) return;
  ::shutdown(listener_, SHUT_RDWR);
  acceptor_.join();
  ::close(listener_);
  CloseConnections();
  std::vector<std::thread> connections;
  {
    const MutexLock lock(mutex_);
    connections.swap(connections_);
  }
  for (std::thread& connection : connections) connection.join();
}

}  // namespace gneiss::server::testing
