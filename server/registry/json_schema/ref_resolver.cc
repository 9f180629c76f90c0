// SPDX-License-Identifier: Apache-2.0
#include "server/registry/json_schema/ref_resolver.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "server/base/text.h"

namespace gneiss::registry::json_schema {
namespace {

constexpr std::string_view kDefaultBase = "schema://root/";
constexpr std::size_t kUriBytesPerStep = 8;

std::pair<std::string_view, std::string_view> SplitFragment(std::string_view uri) {
  const std::size_t hash = uri.find('#');
  return {uri.substr(0, hash), hash == std::string_view::npos ? "" : uri.substr(hash + 1)};
}

std::string RemoveDotSegments(std::string_view path) {
  std::vector<std::string_view> kept;
  for (const std::string_view segment : Split(path, '/')) {
    if (segment == ".." && kept.size() > 1 && kept.back() != "..") {
      kept.pop_back();
    } else if (segment != ".") {
      kept.push_back(segment);
    }
  }
  return Join(kept, "/");
}

// RFC 3986, section 5.2. A ".." above the root stays, since it tells names of references apart.
std::string ResolveUri(std::string_view base, std::string_view uri) {
  const std::size_t authority = base.find("//");
  if (uri.find(':') < uri.find('/')) return std::string(uri);
  if (authority == std::string_view::npos) return ResolveUri(kDefaultBase, uri);  // as for a URN
  if (uri.starts_with("//")) return std::string(base.substr(0, authority)).append(uri);
  const std::string origin(base.substr(0, base.find('/', authority + 2)));
  if (uri.starts_with('/')) return origin + RemoveDotSegments(uri);
  const std::string_view path = base.substr(origin.size());
  const std::string directory(path.substr(0, path.rfind('/')));
  return origin + RemoveDotSegments(directory + "/" + std::string(uri));
}

// Decodes the escapes of JSON Pointer and of URIs. A malformed one stands for itself.
std::string DecodePointerToken(std::string_view token) {
  std::string key;
  while (!token.empty()) {
    const auto byte = token[0] == '%' && token.size() > 2
                          ? server::ParseNumber<std::uint8_t>(token.substr(1, 2), 16)
                          : std::nullopt;
    if (byte) {
      key += static_cast<char>(*byte);
      token.remove_prefix(3);
    } else if (token.starts_with("~0") || token.starts_with("~1")) {
      key += token[1] == '0' ? '~' : '/';
      token.remove_prefix(2);
    } else {
      key += token[0];
      token.remove_prefix(1);
    }
  }
  return key;
}

template <class Map>
const Json* ValueOrNull(const Map& map, const typename Map::key_type& key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : found->second;
}

}  // namespace

RefResolver::RefResolver(const Json& root, std::string_view id_keyword, WorkBudget& budget)
    : id_keyword_(id_keyword), budget_(budget) {
  const Resource document{.uri = kDefaultBase, .root = &root, .document = &root};
  root_uri_ = AddIdentifiers(root, document).uri;
  Index(root, document);
}

void RefResolver::AddReference(const std::string& name, const Json& document) {
  const std::string_view uri = SplitFragment(name).first;
  references_.emplace(uri, &document);
  Index(document, AddResource(Absolute(root_uri_, uri), document, document));
}

std::string RefResolver::Absolute(std::string_view base, std::string_view uri) {
  return budget_.Spend((base.size() + uri.size()) / kUriBytesPerStep) ? ResolveUri(base, uri) : "";
}

RefResolver::Resource RefResolver::AddResource(std::string uri, const Json& root,
                                               const Json& document) {
  return {.uri = resources_.emplace(std::move(uri), &root).first->first,
          .root = &root,
          .document = &document};
}

RefResolver::Resource RefResolver::AddIdentifiers(const Json& schema, Resource enclosing) {
  if (const Json* id = schema.Find(id_keyword_); id && id->is_string()) {
    const auto [uri, anchor] = SplitFragment(id->text());
    if (!uri.empty())
      enclosing = AddResource(Absolute(enclosing.uri, uri), schema, *enclosing.document);
    if (!anchor.empty()) anchors_[enclosing.root].emplace(anchor, &schema);
  }
  for (const std::string_view keyword : {"$anchor", "$dynamicAnchor"}) {
    if (const Json* anchor = schema.Find(keyword); anchor && !anchor->text().empty()) {
      anchors_[enclosing.root].emplace(anchor->text(), &schema);
    }
  }
  return enclosing;
}

void RefResolver::Index(const Json& value, Resource enclosing) {
  const Resource resource = AddIdentifiers(value, enclosing);
  for (const Json& item : value.items()) Index(item, resource);
  for (const JsonMember& member : value.members()) {
    if (member.key == "$ref") resource_of_ref_[&member.value] = resource;
    Index(member.value, resource);
  }
}

const Json* RefResolver::Resolve(const Json& ref) {
  const auto [uri, fragment] = SplitFragment(ref.text());
  const Resource enclosing = resource_of_ref_[&ref];
  const Json* root = FindResource(uri, enclosing);
  if (!root || fragment.empty()) return root;
  const Json* target = FindFragment(*root, fragment);
  // Generators give ids to subschemas and still point into the whole document from there.
  return target || !uri.empty() ? target : FindFragment(*enclosing.document, fragment);
}

const Json* RefResolver::FindFragment(const Json& root, std::string_view fragment) {
  if (const Json* target = FollowPointer(root, fragment)) return target;
  if (const Json* target = ValueOrNull(anchors_[&root], fragment)) return target;
  // Confluent's registry lets $defs stand for definitions.
  constexpr std::string_view kDefs = "/$defs/";
  if (!fragment.starts_with(kDefs)) return nullptr;
  return FollowPointer(root, "/definitions/" + std::string(fragment.substr(kDefs.size())));
}

const Json* RefResolver::FindResource(std::string_view uri, Resource enclosing) {
  if (uri.empty()) return enclosing.root;
  const Json* root = ValueOrNull(resources_, Absolute(enclosing.uri, uri));
  return root ? root : ValueOrNull(references_, uri);
}

const Json* RefResolver::FollowPointer(const Json& root, std::string_view pointer) {
  if (!pointer.starts_with('/')) return nullptr;
  const Json* value = &root;
  for (const std::string_view token : Split(pointer.substr(1), '/')) {
    value = Child(*value, DecodePointerToken(token));
    if (!value) break;
  }
  return value;
}

const Json* RefResolver::Child(const Json& parent, std::string_view key) {
  if (parent.is_array()) {
    const auto index = server::ParseNumber<std::size_t>(key);
    return index && *index < parent.items().size() ? &parent.items()[*index] : nullptr;
  }
  ValuesByName& members = members_[&parent];
  if (members.empty()) {
    for (const JsonMember& member : parent.members()) members.emplace(member.key, &member.value);
  }
  return ValueOrNull(members, key);
}

}  // namespace gneiss::registry::json_schema
