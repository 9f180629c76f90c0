// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/subject.h"

#include <algorithm>

#include "protocol/base/utf8.h"

namespace gneiss::registry {
namespace {

std::unexpected<RegistryError> InvalidSubject(const std::string& reason) {
  return Reject(RegistryErrc::kInvalidSubject, "Invalid subject: " + reason);
}

}  // namespace

SubjectParts SplitSubject(std::string_view subject) {
  if (!subject.starts_with(":.") && !subject.starts_with(":*:")) return {kDefaultContext, subject};
  const std::size_t end = subject.find(':', 1);
  if (end == std::string_view::npos) return {subject.substr(1), ""};
  return {subject.substr(1, end - 1), subject.substr(end + 1)};
}

std::string JoinSubject(std::string_view context, std::string_view name) {
  if (context == kDefaultContext) return std::string(name);
  return std::string(":").append(context).append(":").append(name);
}

std::string NormalizeSubject(std::string_view subject) {
  while (subject.starts_with(":.:")) subject.remove_prefix(3);
  const auto [context, name] = SplitSubject(subject);
  return JoinSubject(context, name);
}

std::string QualifySubject(std::string_view subject, std::string_view parent) {
  if (subject.starts_with(":.")) return NormalizeSubject(subject);
  return JoinSubject(SplitSubject(parent).context, subject);
}

bool IsInScope(std::string_view subject, std::string_view scope) {
  if (subject == scope || scope.empty() || scope == kGlobalScope) return true;
  const auto [context, name] = SplitSubject(scope);
  return name.empty() && SplitSubject(subject).context == context;
}

bool HasSubjectPrefix(std::string_view subject, std::string_view prefix) {
  const SubjectParts actual = SplitSubject(subject);
  const SubjectParts wanted = SplitSubject(prefix);
  return (wanted.context == kAnyContext || wanted.context == actual.context) &&
         actual.name.starts_with(wanted.name);
}

Outcome<void> CheckScope(std::string_view scope) {
  if (scope.size() > kSubjectBytesMax) {
    return InvalidSubject("it has more than " + std::to_string(kSubjectBytesMax) + " bytes");
  }
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; };
  if (std::ranges::any_of(scope, is_control) || !IsUtf8(scope)) {
    return InvalidSubject("it must be UTF-8 without control characters");
  }
  const auto [context, name] = SplitSubject(scope);
  if (context == kAnyContext || name == "__GLOBAL" || name == "__EMPTY") {
    return InvalidSubject("'" + std::string(scope) + "' is reserved");
  }
  return {};
}

Outcome<void> CheckSubject(std::string_view subject) {
  if (SplitSubject(subject).name.empty()) return InvalidSubject("it has no name");
  if (subject.starts_with(kGlobalScope)) return InvalidSubject("its context is reserved");
  return CheckScope(subject);
}

}  // namespace gneiss::registry
