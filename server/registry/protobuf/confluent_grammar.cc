// SPDX-License-Identifier: Apache-2.0
#include "server/registry/protobuf/confluent_grammar.h"

#include <re2/re2.h>

#include "protocol/base/text.h"
#include "protocol/base/utf8.h"
#include "server/base/text.h"
#include "server/registry/protobuf/option_text.h"

namespace gneiss::registry::protobuf {
namespace {

// Without underscores and capitals, which the names of map entries and groups would lose.
constexpr char kHyphenDisguise[] = "zq7hyphen7";
constexpr char kDigitDisguise[] = "zq7digit7";

std::string DisguisedName(std::string_view word) {
  std::string name;
  for (const char c : word) {
    if (c >= '0' && c <= '9' && (name.empty() || name.back() == '.')) name += kDigitDisguise;
    name += c == '-' ? kHyphenDisguise : std::string(1, c);
  }
  return name;
}

const RE2& BytePattern(const char* pattern) { return *new RE2(pattern, RE2::Latin1); }

}  // namespace

std::string ToProtocGrammar(std::string_view text) {
  if (LowerCase(text).contains("zq7")) return std::string(text);
  static const RE2& piece =
      BytePattern(R"((?s)(//[^\n]*|/\*.*?(?:\*/|$)|"(?:\\.|[^"\\])*"?|'(?:\\.|[^'\\])*'?)"
                  R"(|(?:oneof|extend)\s+[-\w.]+\s*\{(?:[\s;]|//[^\n]*\n|/\*[^*]*\*+/)*\})"
                  R"(|[\d.]+[eE]\+\d+|[-\w.]+|\s+|.))");
  static const RE2& word = BytePattern(R"([\w.][-\w.]*)");
  static const RE2& number = BytePattern(R"((?i)0x[\da-f]+|(\d+\.?\d*|\.\d+)(e-?\d+)?f?)");
  static const RE2& ends_name = BytePattern(R"(^\s*=)");
  std::string result;
  std::string next;
  for (re2::StringPiece rest(text.data(), text.size()); RE2::Consume(&rest, piece, &next);) {
    if (next.starts_with('"') || next.starts_with('\'')) {
      result += Join(Split(next, '\0'), "\\000");
    } else if (RE2::FullMatch(next, word)) {
      const bool is_name = !RE2::FullMatch(next, number) || RE2::PartialMatch(rest, ends_name) ||
                           result.ends_with("package ");
      result += is_name ? DisguisedName(next) : next;
    } else if (!next.starts_with("oneof") && !next.starts_with("extend")) {
      result += next;
    }
  }
  return result;
}

void RestoreNames(std::string& text) {
  static const RE2& hyphen = *new RE2(std::string("(?i)") + kHyphenDisguise, RE2::Latin1);
  static const RE2& digit = *new RE2(std::string("(?i)") + kDigitDisguise, RE2::Latin1);
  RE2::GlobalReplace(&text, hyphen, "-");
  RE2::GlobalReplace(&text, digit, "");
}

void RestoreNames(pb::Message& descriptor) {
  const pb::Reflection& reflection = *descriptor.GetReflection();
  std::vector<const pb::FieldDescriptor*> members;
  reflection.ListFields(descriptor, &members);
  for (const pb::FieldDescriptor* member : members) {
    if (member->message_type() != nullptr && member->is_repeated()) {
      for (int i = 0; i < reflection.FieldSize(descriptor, member); ++i)
        RestoreNames(*reflection.MutableRepeatedMessage(&descriptor, member, i));
    } else if (member->message_type() != nullptr) {
      RestoreNames(*reflection.MutableMessage(&descriptor, member));
    } else if (!member->is_repeated() && member->type() == pb::FieldDescriptor::TYPE_STRING) {
      std::string text = reflection.GetString(descriptor, member);
      RestoreNames(text);
      reflection.SetString(&descriptor, member, std::move(text));
    }
  }
}

std::string QuoteBytesDefaults(std::string_view stored) {
  // With several options, each has a line of its own.
  static const RE2& field = BytePattern(
      R"(((?s:.*?)\n *(?:\w+ )?bytes [-\w]+ = \d+ \[(?:\n(?: +(?:.*[^;\n])?\n)*? +)?default = ))"
      R"(((?s:.*?))((?:\n *)?\];(?m:$)|,\s+[\w.()]+ = ))");
  std::string result;
  re2::StringPiece rest(stored.data(), stored.size());
  for (std::string before, value, after; RE2::Consume(&rest, field, &before, &value, &after);) {
    const bool is_quoted = value.size() > 1 && value.starts_with('"') && value.ends_with('"');
    result += before + (is_quoted ? value : QuotedString(value)) + after;
  }
  return result.append(rest.data(), rest.size());
}

std::optional<std::string> WithLatin1Characters(std::string_view canonical) {
  std::string text;
  for (std::size_t i = 0; i < canonical.size(); ++i) {
    if (canonical[i] != '\\') {
      text += canonical[i];
    } else if (const auto byte = server::ParseNumber<std::uint8_t>(canonical.substr(i + 1, 3), 8);
               byte && *byte >= 0x80) {
      AppendUtf8(*byte, text);
      i += 3;
    } else {
      text += canonical.substr(i++, 2);
    }
  }
  return text == canonical ? std::nullopt : std::optional(text);
}

}  // namespace gneiss::registry::protobuf
