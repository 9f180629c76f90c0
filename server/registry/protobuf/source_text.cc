// SPDX-License-Identifier: Apache-2.0
#include "server/registry/protobuf/source_text.h"

#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <algorithm>
#include <cstdint>
#include <limits>
#include <utility>

#include "protocol/base/text.h"
#include "protocol/base/utf8.h"
#include "server/registry/protobuf/confluent_grammar.h"

namespace gneiss::registry::protobuf {
namespace {

// Estimates the parser's memory in steps of a WorkBudget, token by token.
class ParserCost {
 public:
  // It records each token's path, and copies the options of `extensions` to each of its ranges.
  std::size_t Of(const pb::io::Tokenizer::Token& token, std::string_view previous,
                 std::size_t depth) {
    if (token.type == pb::io::Tokenizer::TYPE_INTEGER) {
      if (ranges_ == 0) ranges_depth_ = depth;
      if (previous == (ranges_ == 0 ? "extensions" : ",")) ++ranges_;
    }
    ranges_depth_ = std::min(ranges_depth_, depth);
    if (token.text == ";" && depth <= ranges_depth_) ranges_ = 0;
    return (4 + depth + token.text.size() / 32) * std::max<std::size_t>(ranges_, 1);
  }

 private:
  std::size_t ranges_ = 0;
  std::size_t ranges_depth_ = 0;
};

// The text that the parser gets: each token at its line and column. Confluent's grammar has
// `option = [a, b]` and protoc's has not, so such brackets become braces, which the parser skips.
class ParserInput {
 public:
  // Returns the token as the parser will see it.
  std::string_view Add(const pb::io::Tokenizer::Token& token,
                       const pb::io::Tokenizer::Token& previous) {
    std::string_view seen = token.text;
    if (seen == "[") {
      closers_.emplace_back(previous.text == "=" ? "}" : "]");
      if (previous.text == "=") seen = "{";
    } else if (seen == "]" && !closers_.empty()) {
      seen = closers_.back();
      closers_.pop_back();
    }
    const int column = token.line == previous.line ? previous.end_column : 0;
    text_.append(static_cast<std::size_t>(token.line - previous.line), '\n');
    text_.append(static_cast<std::size_t>(token.column - column), ' ').append(seen);
    return seen;
  }

  std::string Finish() && { return std::move(text_); }

 private:
  std::string text_;
  std::vector<std::string_view> closers_;
};

}  // namespace

void SourceText::FirstError::AddError(int line, int column, const std::string& message) {
  if (text) return;
  text = "line " + std::to_string(line + 1) + ", column " + std::to_string(column + 1) + ": " +
         MendedUtf8(message, kNameBytesMax);
}

Status SourceText::status() const {
  if (error_.text) return Fail(Errc::kInvalidArgument, *error_.text);
  return {};
}

std::string SourceText::Tokenize(std::string_view text, WorkBudget& budget) {
  pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  Tokenizer tokenizer(&input, &error_);
  tokenizer.set_allow_f_after_float(true);
  ParserCost cost;
  ParserInput parser_input;
  std::size_t depth = 0;
  std::size_t name_bytes = 0;
  while (!error_.text && tokenizer.Next()) {
    next_ = tokens_.size();
    const Tokenizer::Token& token = tokens_.emplace_back(tokenizer.current());
    const std::string& previous = tokenizer.previous().text;
    const std::string_view seen = parser_input.Add(token, tokenizer.previous());
    if (seen == "{" && ++depth > kNestingMax) {
      Refuse("blocks are nested more than " + std::to_string(kNestingMax) + " deep");
    }
    if (seen == "}" && depth > 0) --depth;
    if (token.text != "." && previous != ".") name_bytes = 0;
    if (token.type != Tokenizer::TYPE_STRING) name_bytes += token.text.size();
    if (name_bytes > 2 * kNameBytesMax) Refuse("the name is too long");
    if (!budget.Spend(cost.Of(token, previous, depth))) {
      Refuse("the schema and its references have too many tokens");
    }
  }
  tokens_.push_back(tokenizer.current());
  return std::move(parser_input).Finish();
}

Status SourceText::Parse(std::string_view text, WorkBudget& budget) {
  text = WithoutByteOrderMark(text);
  const std::string checked = Tokenize(text, budget);
  GNEISS_RETURN_IF_ERROR(status());
  pb::io::ArrayInputStream input(checked.data(), static_cast<int>(checked.size()));
  Tokenizer tokenizer(&input, &error_);
  tokenizer.set_allow_f_after_float(true);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&error_);
  parser.RecordSourceLocationsTo(&locations_);
  if (!parser.Parse(&tokenizer, &descriptor_)) Refuse("syntax error");
  return status();
}

void SourceText::RestoreDisguisedNames() {
  descriptor_.clear_source_code_info();
  RestoreNames(descriptor_);
  for (Tokenizer::Token& token : tokens_) RestoreNames(token.text);
}

bool SourceText::Has(const pb::Message& element, Part part) const {
  int line = 0;
  int column = 0;
  return locations_.Find(&element, part, &line, &column);
}

void SourceText::Seek(const pb::Message& element, Part part) {
  std::pair<int, int> position;
  next_ = tokens_.size() - 1;
  if (!locations_.Find(&element, part, &position.first, &position.second)) return;
  const auto found = std::partition_point(
      tokens_.begin(), tokens_.end() - 1,
      [&](const auto& token) { return std::pair(token.line, token.column) < position; });
  next_ = static_cast<std::size_t>(found - tokens_.begin());
}

bool SourceText::More() const { return !error_.text && next_ + 1 < tokens_.size(); }

const std::string& SourceText::Take() { return tokens_[More() ? next_++ : next_].text; }

bool SourceText::TakeIf(std::string_view text) {
  if (!More() || Peek().text != text) return false;
  ++next_;
  return true;
}

void SourceText::Refuse(const std::string& message) {
  error_.AddError(Peek().line, Peek().column, message);
}

// Skips one token, or all up to the bracket that closes it.
void SourceText::SkipBracketed() {
  int depth = 0;
  do {
    const std::string& text = Take();
    if (text == "{" || text == "[") ++depth;
    if (text == "}" || text == "]") --depth;
  } while (depth > 0 && More());
}

std::string SourceText::TakeString() {
  std::string text;
  while (More() && Peek().type == Tokenizer::TYPE_STRING)
    Tokenizer::ParseStringAppend(Take(), &text);
  return text;
}

int SourceText::TakeInteger() {
  const bool negative = TakeIf("-");
  std::uint64_t value = 0;
  if (Peek().type != Tokenizer::TYPE_INTEGER ||
      !Tokenizer::ParseInteger(Take(), std::numeric_limits<std::uint32_t>::max(), &value)) {
    Refuse("expected an integer");
  }
  return static_cast<int>(negative ? -value : value);
}

OptionValue SourceText::TakeValue(std::size_t depth) {
  using enum OptionValue::Kind;
  if (depth > kNestingMax) Refuse("the option is nested too deeply");
  if (TakeIf("{")) return TakeMessage("}", depth);
  if (TakeIf("<")) return TakeMessage(">", depth);
  if (TakeIf("[")) {
    OptionValue list{.kind = kList};
    for (; More() && !TakeIf("]"); TakeIf(",")) list.items.push_back(TakeValue(depth + 1));
    return list;
  }
  if (Peek().type == Tokenizer::TYPE_STRING) return {.text = TakeString()};
  const std::string sign = TakeIf("-") ? "-" : "";
  const bool is_number =
      Peek().type == Tokenizer::TYPE_INTEGER || Peek().type == Tokenizer::TYPE_FLOAT;
  if (!is_number && Peek().type != Tokenizer::TYPE_IDENTIFIER) Refuse("expected an option value");
  return {.kind = is_number ? kNumber : kIdentifier, .text = sign + Take()};
}

OptionValue SourceText::TakeMessage(std::string_view end, std::size_t depth) {
  OptionValue message{.kind = OptionValue::Kind::kMessage};
  while (More() && !TakeIf(end)) {
    const bool is_extension = TakeIf("[");
    std::string key;
    do {
      if (Peek().text == "." || Peek().text == "/") key += Take();
      if (Peek().type != Tokenizer::TYPE_IDENTIFIER) Refuse("expected a field name");
      key += Take();
    } while (More() && (Peek().text == "." || Peek().text == "/"));
    if (is_extension && !TakeIf("]")) Refuse("expected \"]\"");
    TakeIf(":");
    message.items.push_back(TakeValue(depth + 1));
    message.items.back().key = is_extension ? "[" + key + "]" : key;
    if (!TakeIf(",")) TakeIf(";");
  }
  JoinRepeatedKeys(message);
  return message;
}

bool SourceText::IsMap(const FieldProto& field) {
  Seek(field, Part::TYPE);
  return TakeIf("map") && TakeIf("<");
}

OptionValue SourceText::ReadValue(const pb::Message& element, Part part) {
  Seek(element, part);
  const auto* option = dynamic_cast<const pb::UninterpretedOption*>(&element);
  return TakeValue(option != nullptr ? static_cast<std::size_t>(option->name_size()) : 0);
}

Range SourceText::TakeRange(int max) {
  if (Peek().type == Tokenizer::TYPE_STRING)
    return {.form = Range::Form::kName, .name = TakeString()};
  const int first = TakeInteger();
  if (!TakeIf("to")) return {.first = first, .last = first};
  return {
      .form = Range::Form::kInterval, .first = first, .last = TakeIf("max") ? max : TakeInteger()};
}

std::vector<RangeStatement> SourceText::ReadRanges(const pb::Message& element,
                                                   std::string_view keyword, int max) {
  std::vector<RangeStatement> statements;
  Seek(element, Part::NAME);
  while (More() && !TakeIf("{")) SkipBracketed();
  while (More() && !TakeIf("}")) {
    const std::string& previous = tokens_[next_ - 1].text;
    if ((previous == ";" || previous == "{" || previous == "}") && TakeIf(keyword)) {
      std::vector<Range>& ranges = statements.emplace_back().ranges;
      do {
        ranges.push_back(TakeRange(max));
      } while (TakeIf(","));
    } else {
      SkipBracketed();
    }
  }
  return statements;
}

}  // namespace gneiss::registry::protobuf
