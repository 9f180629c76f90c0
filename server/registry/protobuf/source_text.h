// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/io/tokenizer.h>
#include <optional>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/registry/protobuf/proto_file.h"
#include "server/registry/schema/limits.h"

namespace gneiss::registry::protobuf {

// Runs libprotobuf's parser, and recovers from the tokens what its descriptor does not keep.
// Threads: one at a time.
class SourceText {
 public:
  using Part = pb::DescriptorPool::ErrorCollector::ErrorLocation;

  // Checks the limits first: the parser has none.
  Status Parse(std::string_view text, WorkBudget& budget);
  // After parsing the result of ToProtocGrammar().
  void RestoreDisguisedNames();
  const pb::FileDescriptorProto& descriptor() const { return descriptor_; }

  // `element` is a part of descriptor().
  bool Has(const pb::Message& element, Part part) const;
  bool IsMap(const FieldProto& field);
  OptionValue ReadValue(const pb::Message& element, Part part);
  std::vector<RangeStatement> ReadRanges(const pb::Message& element, std::string_view keyword,
                                         int max);

  // The first error, also of the Read functions.
  Status status() const;

 private:
  using Tokenizer = pb::io::Tokenizer;

  struct FirstError : pb::io::ErrorCollector {
    void AddError(int line, int column, const std::string& message) override;
    std::optional<std::string> text;
  };

  // Returns the text for the parser.
  std::string Tokenize(std::string_view text, WorkBudget& budget);
  void Seek(const pb::Message& element, Part part);
  const Tokenizer::Token& Peek() const { return tokens_[next_]; }
  const std::string& Take();
  bool TakeIf(std::string_view text);
  bool More() const;
  void Refuse(const std::string& message);
  void SkipBracketed();
  OptionValue TakeValue(std::size_t depth);
  OptionValue TakeMessage(std::string_view end, std::size_t depth);
  std::string TakeString();
  int TakeInteger();
  Range TakeRange(int max);

  pb::FileDescriptorProto descriptor_;
  pb::compiler::SourceLocationTable locations_;
  std::vector<Tokenizer::Token> tokens_;  // the last one is TYPE_END
  std::size_t next_ = 0;
  FirstError error_;
};

}  // namespace gneiss::registry::protobuf
