// SPDX-License-Identifier: Apache-2.0
#include "server/registry/protobuf/proto_file.h"

#include <iterator>
#include <utility>

namespace gneiss::registry::protobuf {

bool Field::is_map() const {
  return !is_group() && type.message != nullptr && type.message->map_entry;
}

std::string Qualify(std::string_view scope, std::string_view name) {
  return std::string(scope).append(scope.empty() ? "" : ".").append(name);
}

std::string LowerCamelCase(std::string_view name) {
  std::string result;
  char previous = 0;
  for (const char c : name) {
    const bool raise = previous == '_' && c >= 'a' && c <= 'z';
    if (c != '_') result += raise ? static_cast<char>(c - 'a' + 'A') : c;
    previous = c;
  }
  return result;
}

const OptionValue* FindStandardOption(const Options& options, std::string_view name) {
  for (const Option& option : options) {
    if (!option.custom && option.path.empty() && option.name == name) return &option.value;
  }
  return nullptr;
}

void JoinRepeatedKeys(OptionValue& message) {
  constexpr auto kList = OptionValue::Kind::kList;
  std::map<std::string, std::size_t> positions;
  for (OptionValue& item : std::exchange(message.items, {})) {
    const auto [position, is_new] = positions.emplace(item.key, message.items.size());
    if (is_new) {
      message.items.push_back(std::move(item));
      continue;
    }
    OptionValue& list = message.items[position->second];
    if (list.kind != kList) list = {.kind = kList, .items = {list}, .key = item.key};
    if (item.kind == kList) {
      for (OptionValue& element : item.items) list.items.push_back(std::move(element));
    } else {
      list.items.push_back(std::move(item));
    }
  }
}

OptionValue WholeValue(const Option& option) {
  OptionValue value = option.value;
  for (auto part = option.path.rbegin(); part != option.path.rend(); ++part) {
    value.key = part->starts_with('(') ? "[" + part->substr(1, part->size() - 2) + "]" : *part;
    OptionValue outer{.kind = OptionValue::Kind::kMessage};
    outer.items.push_back(std::move(value));
    value = std::move(outer);
  }
  return value;
}

}  // namespace gneiss::registry::protobuf
