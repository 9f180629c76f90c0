// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <expected>
#include <string>
#include <utility>

namespace gneiss::registry {

// The error codes of Confluent's REST API. The HTTP status is the first three digits.
enum class RegistryErrc {
  kBadRequest = 400,
  kNotFound = 404,
  kUnprocessable = 422,
  kDenied = 40301,
  kSubjectNotFound = 40401,
  kVersionNotFound = 40402,
  kSchemaNotFound = 40403,
  kSubjectSoftDeleted = 40404,
  kSubjectNotSoftDeleted = 40405,
  kVersionSoftDeleted = 40406,
  kVersionNotSoftDeleted = 40407,
  kConfigNotFound = 40408,
  kModeNotFound = 40409,
  kIncompatible = 40901,
  kInvalidSchema = 42201,
  kInvalidVersion = 42202,
  kInvalidCompatibility = 42203,
  kInvalidMode = 42204,
  kNotPermitted = 42205,
  kReferenceExists = 42206,
  kInvalidSubject = 42208,
  kSchemaTooLarge = 42209,
  kContextNotEmpty = 42211,
  kStoreFailed = 50001,
  kTimedOut = 50002,
  kNoLeader = 50004,
};

struct RegistryError {
  RegistryErrc code = RegistryErrc::kBadRequest;
  std::string message;  // for the client
};

template <class T>
using Outcome = std::expected<T, RegistryError>;

inline std::unexpected<RegistryError> Reject(RegistryErrc code, std::string message) {
  return std::unexpected(RegistryError{code, std::move(message)});
}

}  // namespace gneiss::registry
