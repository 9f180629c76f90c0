// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/gen/testing/random_fill.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace gneiss::protocol::testing {

// A generated message of some type, for tests that go through all of them.
class AnyMessage {
 public:
  virtual ~AnyMessage() = default;
  // REQUIRES: the message is new.
  virtual Status ReadFields(wire::Reader& in, std::int16_t version) = 0;
  virtual void Fill(RandomFill& random, std::int16_t version) = 0;
  virtual Status Encode(wire::Writer& out, std::int16_t version) const = 0;
  virtual std::string Describe(std::size_t bytes_max) const = 0;
  // REQUIRES: both hold the same type.
  virtual bool Equals(const AnyMessage& other) const = 0;
};

// MessageCase is one entry of the list of all generated messages.
struct MessageCase {
  std::string_view name;
  std::int16_t api_key;  // of a request or response, else -1
  std::int16_t min_version;
  std::int16_t max_version;
  std::int16_t first_flexible;
  std::unique_ptr<AnyMessage> (*make)();

  Result<std::unique_ptr<AnyMessage>> Decode(wire::Reader& in, std::int16_t version) const {
    std::unique_ptr<AnyMessage> message = make();
    GNEISS_RETURN_IF_ERROR(message->ReadFields(in, version));
    return message;
  }
  // Random values in the fields that `version` has, defaults in the others.
  std::unique_ptr<AnyMessage> Random(RandomFill& filler, std::int16_t version) const {
    std::unique_ptr<AnyMessage> message = make();
    message->Fill(filler, version);
    return message;
  }
};

// In the order of the schema files.
const std::vector<MessageCase>& AllMessages();

// `fill` is the generated function that fills a Message for one version. A message is never moved
// or copied here, which would take long to compile for some hundred types.
template <class Message, void (*fill)(RandomFill&, std::int16_t, Message&)>
class Holder final : public AnyMessage {
 public:
  // std::make_unique would instantiate a std::unique_ptr for each type.
  static std::unique_ptr<AnyMessage> Make() {
    return std::unique_ptr<AnyMessage>(static_cast<AnyMessage*>(new Holder));
  }

  Status ReadFields(wire::Reader& in, std::int16_t version) override {
    return message_.ReadFields(in, version);
  }
  void Fill(RandomFill& random, std::int16_t version) override { fill(random, version, message_); }
  Status Encode(wire::Writer& out, std::int16_t version) const override {
    return message_.Encode(out, version);
  }
  std::string Describe(std::size_t bytes_max) const override {
    return message_.Describe(bytes_max);
  }
  bool Equals(const AnyMessage& other) const override {
    return message_ == static_cast<const Holder&>(other).message_;
  }

 private:
  Message message_;
};

template <class Message, void (*fill)(RandomFill&, std::int16_t, Message&)>
MessageCase CaseOf() {
  std::int16_t api_key = -1;
  if constexpr (requires { Message::kApiKey; }) api_key = Message::kApiKey;
  return {Message::kName,          api_key,
          Message::kMinVersion,    Message::kMaxVersion,
          Message::kFirstFlexible, &Holder<Message, fill>::Make};
}

}  // namespace gneiss::protocol::testing
