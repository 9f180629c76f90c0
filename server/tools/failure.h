// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <exception>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/base/result.h"
#include "protocol/error_codes.h"

namespace gneiss::tools {

// Failure is what a tool gives up with, told as Kafka's tools tell it: scripts look for the name of
// the Java class, and for the message. It is thrown inside this folder only; main catches all.
class Failure : public std::exception {
 public:
  Failure(std::string java_class, std::string message)
      : java_class_(std::move(java_class)), message_(std::move(message)) {}

  // An error code of a response, with the broker's own message if it sent one.
  static Failure Of(std::int16_t code, const std::optional<std::string>& message = std::nullopt);
  // The TimeoutException for a broker that could not be reached, or did not respond.
  static Failure NoResponse(std::string message);

  const std::string& message() const { return message_; }
  protocol::ErrorCode code() const { return code_; }  // kNone: not from a response
  bool is_no_response() const { return is_no_response_; }
  // "org.apache.kafka.common.errors.TimeoutException: The request timed out."
  std::string ToString() const { return java_class_ + ": " + message_; }
  // The lines of a stack trace that are not about places. Where Java has waited for an answer, the
  // failure is the cause of another one.
  std::string Trace() const;
  // The message that Java's tools print first, and then Trace().
  std::string Report() const;
  Failure CausedBy(const Failure& cause) const;
  const std::string& java_class() const { return java_class_; }
  // "TimeoutException"
  std::string ShortClass() const { return java_class_.substr(java_class_.rfind('.') + 1); }
  const char* what() const noexcept override { return message_.c_str(); }

 private:
  std::string java_class_;
  std::string message_;
  std::string causes_;  // the last lines of Trace()
  protocol::ErrorCode code_ = protocol::ErrorCode::kNone;
  bool is_no_response_ = false;
};

// Whether an admin command repeats its call.
bool IsRetriableForAdmin(protocol::ErrorCode code);

// Throws unless `code` is that of success.
void Check(std::int16_t code, const std::optional<std::string>& message = std::nullopt);

// Failures by the class that Java throws in the same place.
Failure IllegalArgument(std::string message);
Failure KafkaError(std::string_view name, std::string message);  // of common.errors
Failure TimedOut(std::string message);
Failure CommandFailed(std::string message);
Failure OperationFailed(std::string message);

// Java's exception for an error in reading client properties or a file.
Failure ConfigFailure(const Error& error);

template <class T>
T ValueOrThrow(Result<T> result) {
  if (!result) throw ConfigFailure(result.error());
  return std::move(*result);
}

// Exit ends a tool whose last words are printed already.
struct Exit {
  int code = 0;
};

// Ends the tool with exit code 1 and a message alone.
[[noreturn]] void GiveUp(const std::string& message);

}  // namespace gneiss::tools
