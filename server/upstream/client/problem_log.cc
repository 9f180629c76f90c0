// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/client/problem_log.h"

#include <utility>

#include <glog/logging.h>

#include "protocol/base/utf8.h"

namespace gneiss::server {

bool ProblemLog::Report(const std::string& subject, const std::string& advice) {
  Count();
  return Warn(subject, advice);
}

bool ProblemLog::Warn(const std::string& subject, const std::string& advice) {
  constexpr std::size_t kProblemsMax = 10'000;  // subjects may contain names that clients choose
  constexpr std::size_t kTextBytesMax = 1000;
  const std::string text = PrintableText(Utf8Prefix(advice, kTextBytesMax));
  const std::hash<std::string> hash;
  {
    const MutexLock lock(mutex_);
    if (open_.size() >= kProblemsMax && !open_.contains(hash(subject))) open_.erase(open_.begin());
    if (std::exchange(open_[hash(subject)], hash(text)) == hash(text)) return false;
  }
  LOG(WARNING) << "upstream: " << text;
  return true;
}

bool ProblemLog::Resolve(const std::string& subject) {
  const MutexLock lock(mutex_);
  return open_.erase(std::hash<std::string>()(subject)) > 0;
}

}  // namespace gneiss::server
