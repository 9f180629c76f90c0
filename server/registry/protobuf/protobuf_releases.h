// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/stubs/common.h>
#include <string>
#include <string_view>

#if GOOGLE_PROTOBUF_VERSION >= 4022000
#include <absl/log/globals.h>
#endif

// What differs between Debian's libprotobuf 3.21 and the current one.
namespace gneiss::registry::protobuf {

// Receives the errors of the tokenizer and the parser. Lines and columns count from 0.
class ParserErrors : public google::protobuf::io::ErrorCollector {
 public:
  virtual void Add(int line, int column, std::string_view message) = 0;

 private:
#if GOOGLE_PROTOBUF_VERSION >= 4022000
  void RecordError(int line, int column, std::string_view text) final { Add(line, column, text); }
#else
  void AddError(int line, int column, const std::string& text) final { Add(line, column, text); }
#endif
};

// Keeps what the library says about a user's schema out of the broker's log.
#if GOOGLE_PROTOBUF_VERSION >= 4022000
struct LogSilencer {
  LogSilencer() { absl::SetMinLogLevel(absl::LogSeverityAtLeast::kFatal); }
};
#else
using google::protobuf::LogSilencer;
#endif

}  // namespace gneiss::registry::protobuf
