// SPDX-License-Identifier: Apache-2.0
#include "server/registry/protobuf/option_text.h"

#include <google/protobuf/io/tokenizer.h>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <set>
#include <utility>

#include "protocol/base/text.h"
#include "protocol/base/utf8.h"

namespace gneiss::registry::protobuf {
namespace {

std::string ValueText(const OptionValue& value) {
  using enum OptionValue::Kind;
  if (value.kind == kString) return QuotedString(value.text);
  if (value.kind == kList) return "[\n" + Indented(Join(value.items, ",\n", ValueText)) + "]";
  if (value.kind != kMessage) return value.text;
  const auto member = [](const OptionValue& item) { return item.key + ": " + ValueText(item); };
  return "{\n" + Indented(Join(value.items, ",\n", member)) + "}";
}

// Confluent rounds to three decimals.
std::string NormalizedNumber(const std::string& text) {
  const std::string sign = text.starts_with('-') ? "-" : "";
  const std::string digits = text.substr(sign.size());
  if (std::uint64_t integer = 0; pb::io::Tokenizer::ParseInteger(digits, UINT64_MAX, &integer)) {
    return (integer == 0 ? "" : sign) + std::to_string(integer);
  }
  double number = 0;
  const auto parsed = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  // Written out, a larger number would be an integer that the parser refuses.
  if (parsed.ec != std::errc() || digits.contains('x') || digits.contains('X') || number >= 0x1p63)
    return text;
  std::array<char, 32> buffer{};
  std::string result(
      buffer.data(),
      std::to_chars(buffer.begin(), buffer.end(), number, std::chars_format::fixed, 3).ptr);
  result.erase(result.find_last_not_of('0') + 1);
  if (result.ends_with('.')) result.pop_back();
  return result == "0" ? result : sign + result;
}

void NormalizeValue(OptionValue& value, const FileSet& files, std::string_view scope) {
  using enum OptionValue::Kind;
  if (value.kind == kNumber) value.text = NormalizedNumber(value.text);
  for (OptionValue& item : value.items) NormalizeValue(item, files, scope);
  if (value.kind == kList && value.items.size() == 1) {
    OptionValue only = std::move(value.items[0]);
    only.key = value.key;
    value = std::move(only);
  } else if (value.kind == kMessage) {
    std::map<std::string, OptionValue> sorted;
    for (OptionValue& item : std::exchange(value.items, {})) {
      if (item.key.starts_with('[')) {
        const auto* symbol = files.FindExtension(item.key.substr(1, item.key.size() - 2), scope);
        if (symbol != nullptr) item.key = "[" + std::string(symbol->full_name) + "]";
      }
      const std::string key = item.key;
      if (item.kind != kList || !item.items.empty()) sorted.emplace(key, std::move(item));
    }
    for (auto& [key, item] : sorted) value.items.push_back(std::move(item));
  }
}

// One option from all the assignments to a singular extension.
Option MergeAssignments(Options parts) {
  constexpr auto kMessage = OptionValue::Kind::kMessage;
  Option merged = std::move(parts[0]);
  for (std::size_t i = 1; i < parts.size(); ++i) {
    if (merged.value.kind == kMessage && parts[i].value.kind == kMessage) {
      for (OptionValue& item : parts[i].value.items) merged.value.items.push_back(std::move(item));
    } else {
      merged = std::move(parts[i]);
    }
  }
  if (merged.value.kind == kMessage) JoinRepeatedKeys(merged.value);
  return merged;
}

}  // namespace

std::string Indented(std::string_view lines) {
  std::string result;
  bool at_start = true;
  for (const char c : lines) {
    if (at_start) result += "  ";
    result += c;
    at_start = c == '\n';
  }
  if (!at_start) result += '\n';
  return result;
}

std::string QuotedString(std::string_view text) {
  constexpr std::string_view kEscaped = "\a\b\f\n\r\t\v\\'\"";
  constexpr std::string_view kLetters = "abfnrtv\\'\"";
  const bool is_binary = !IsUtf8(text);
  std::string result = "\"";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (kEscaped.contains(c)) {
      result += {'\\', kLetters[kEscaped.find(c)]};
    } else if (byte == 0 || (is_binary && byte >= 0x80)) {
      result += '\\';
      for (const int shift : {6, 3, 0}) result += static_cast<char>('0' + (byte >> shift & 7));
    } else {
      result += c;
    }
  }
  return result + '"';
}

std::string OptionText(const Option& option) {
  std::string name = option.custom ? "(" + option.name + ")" : option.name;
  for (const std::string& part : option.path) name += "." + part;
  if (option.value.kind == OptionValue::Kind::kList && option.value.items.size() == 1) {
    return name + " = [" + ValueText(option.value.items[0]) + "]";
  }
  return name + " = " + ValueText(option.value);
}

std::string BracketedOptions(const Options& options) {
  if (options.empty()) return "";
  const std::string list = Join(options, ",\n", OptionText);
  return " [" + (options.size() == 1 ? list : "\n" + Indented(list)) + "]";
}

Options NormalizeOptions(Options options, const FileSet& files, std::string_view scope) {
  std::map<std::string, Options> by_name;
  std::set<std::string> singular;
  for (Option& option : options) {
    if (const auto* symbol = option.custom ? files.FindExtension(option.name, scope) : nullptr) {
      option = {
          .name = std::string(symbol->full_name), .value = WholeValue(option), .custom = true};
      if (!symbol->extension->is_repeated()) singular.insert(option.name);
    }
    Options& namesakes = by_name[option.name];
    namesakes.push_back(std::move(option));
  }
  Options result;
  for (auto& [name, parts] : by_name) {
    if (singular.contains(name)) {
      result.push_back(MergeAssignments(std::move(parts)));
    } else {
      for (Option& part : parts) result.push_back(std::move(part));
    }
  }
  for (Option& option : result) NormalizeValue(option.value, files, scope);
  return result;
}

}  // namespace gneiss::registry::protobuf
