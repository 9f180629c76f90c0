// SPDX-License-Identifier: Apache-2.0
// Objects and arrays.

#include <algorithm>

#include "server/registry/json_schema/comparison.h"

namespace gneiss::registry::json_schema {
namespace {

struct ContainerTerms {
  std::string_view element;
  std::string_view elements;
  std::string_view additional;
  std::string_view unevaluated;
};

ContainerTerms TermsOf(const Node& container) {
  if (container.kind == Kind::kArray)
    return {"ITEM", "ITEMS", "additionalItems", "unevaluatedItems"};
  return {"PROPERTY", "PROPERTIES", "additionalProperties", "unevaluatedProperties"};
}

bool IsOfKind(const Node* node, Kind kind) { return node && node->kind == kind; }

// Whether elements that the container does not declare may be anything.
bool IsOpen(const Node& container) {
  return !container.closed && !container.additional && container.pattern_properties.empty() &&
         (!container.unevaluated || container.unevaluated->kind == Kind::kEmpty);
}

const Node* SchemaOfUndeclared(const Node& container) {
  if (container.additional || container.closed) return container.additional;
  const Node* rest = container.unevaluated;
  return IsOfKind(rest, Kind::kEmpty) || IsOfKind(rest, Kind::kFalse) ? nullptr : rest;
}

}  // namespace

// The schema for an undeclared element, null if there is none. A pattern that cannot be run may
// match or not, so then there are several, and the check must hold for each.
std::vector<const Node*> Comparison::CoveringSchemas(const Node& container,
                                                     const std::string& name) {
  std::vector<const Node*> schemas;
  for (const auto& [pattern, schema] : container.pattern_properties) {
    const std::optional<bool> matches = patterns_.Search(pattern, name, budget_);
    if (matches.value_or(true)) schemas.push_back(schema);
    if (matches.value_or(false) || budget_.exceeded()) return schemas;
  }
  schemas.push_back(SchemaOfUndeclared(container));
  return schemas;
}

void Comparison::CompareRemovedElement(const Node& reader, const Node& element,
                                       const std::string& name) {
  if (IsOpen(reader) || element.kind == Kind::kFalse) return;
  const std::string_view term = TermsOf(reader).element;
  for (const Node* covering : CoveringSchemas(reader, name)) {
    if (!covering) {
      ReportIfStrict(reader, {term, "_REMOVED_FROM_CLOSED_CONTENT_MODEL"}, "allows no value");
    } else if (!Compare(*covering, element)) {
      ReportIfStrict(reader, {term, "_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"},
                     "neither declares nor otherwise accepts the value");
    }
  }
}

void Comparison::CompareAddedElement(const Node& element, const Node& writer,
                                     const std::string& name) {
  for (const Node* covering : CoveringSchemas(writer, name)) {
    if (!covering || Compare(element, *covering)) continue;
    ReportIfStrict(writer,
                   {TermsOf(writer).element, "_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL"},
                   "restricts an undeclared value");
  }
}

void Comparison::CompareProperties(const Node& reader, const Node& writer) {
  for (const std::string& name : reader.required) {
    if (writer.required.contains(name)) continue;
    // CompareAddedProperty judges one that only the reader declares.
    const auto property = reader.properties.find(name);
    if (property != reader.properties.end() &&
        (property->second->has_default || !writer.properties.contains(name)))
      continue;
    const PathSegment keyword(*this, "required");
    const PathSegment segment(*this, name);
    Report({"REQUIRED_ATTRIBUTE_ADDED"}, "requires a property that has no default");
  }
  const PathSegment keyword(*this, "properties");
  for (const auto& [name, written] : writer.properties) {
    const PathSegment segment(*this, name);
    if (const auto read = reader.properties.find(name); read != reader.properties.end()) {
      Compare(*read->second, *written);
    } else {
      CompareRemovedElement(reader, *written, name);
    }
  }
  for (const auto& [name, read] : reader.properties) {
    if (!writer.properties.contains(name)) CompareAddedProperty(reader, writer, name);
  }
}

void Comparison::CompareAddedProperty(const Node& reader, const Node& writer,
                                      const std::string& name) {
  const PathSegment segment(*this, name);
  const Node& property = *reader.properties.at(name);
  const bool open = IsOpen(writer);
  const bool required = reader.required.contains(name);
  if (open && property.kind == Kind::kEmpty && (!required || writer.required.contains(name)))
    return;
  CompareAddedElement(property, writer, name);
  if (required && !property.has_default) {
    Report({"REQUIRED_PROPERTY_ADDED_TO_", open ? "OPEN" : "UNOPEN", "_CONTENT_MODEL"},
           "adds a required property that has no default");
  } else if (open) {
    ReportIfStrict(writer,
                   {required ? "REQUIRED_PROPERTY_WITH_DEFAULT" : "OPTIONAL_PROPERTY",
                    "_ADDED_TO_OPEN_CONTENT_MODEL"},
                   "adds a property where additionalProperties allowed any value");
  }
}

void Comparison::CompareDependencies(const Node& reader, const Node& writer) {
  const PathSegment keyword(*this, "dependencies");
  for (const auto& [name, needed] : reader.dependent_required) {
    const PathSegment segment(*this, name);
    const auto written = writer.dependent_required.find(name);
    if (written == writer.dependent_required.end()) {
      Report({"DEPENDENCY_ARRAY_ADDED"}, "adds a dependency");
    } else if (!std::ranges::includes(written->second, needed)) {
      const bool extended = std::ranges::includes(needed, written->second);
      Report({"DEPENDENCY_ARRAY_", extended ? "EXTENDED" : "CHANGED"}, "adds a dependency");
    }
  }
  for (const auto& [name, schema] : reader.dependent_schemas) {
    const PathSegment segment(*this, name);
    const auto written = writer.dependent_schemas.find(name);
    if (written == writer.dependent_schemas.end()) {
      Report({"DEPENDENCY_SCHEMA_ADDED"}, "adds a dependency");
    } else {
      Compare(*schema, *written->second);
    }
  }
}

void Comparison::CompareItems(const Node& reader, const Node& writer) {
  if (reader.unique_items && !writer.unique_items) {
    const PathSegment keyword(*this, "uniqueItems");
    Report({"UNIQUE_ITEMS_ADDED"}, "forbids equal items");
  }
  if (!reader.inner) return;
  const PathSegment keyword(*this, "items");
  if (!writer.inner) return Report({"SCHEMA_ADDED"}, "adds a schema for all items");
  Compare(*reader.inner, *writer.inner);
}

void Comparison::CompareTuples(const Node& reader, const Node& writer) {
  const PathSegment keyword(*this, "items");
  for (std::size_t i = 0; i < std::max(reader.members.size(), writer.members.size()); ++i) {
    const std::string position = std::to_string(i);
    const PathSegment segment(*this, position);
    if (i >= reader.members.size()) {
      CompareRemovedElement(reader, *writer.members[i], position);
    } else if (i < writer.members.size()) {
      Compare(*reader.members[i], *writer.members[i]);
    } else if (!IsOpen(writer)) {
      CompareAddedElement(*reader.members[i], writer, position);
    } else if (reader.members[i]->kind != Kind::kEmpty) {
      Report({"ITEM_ADDED_TO_OPEN_CONTENT_MODEL"}, "adds an item where any value was allowed");
    }
  }
}

void Comparison::CompareAdditional(const Node& reader, const Node& writer) {
  if (writer.closed || (!reader.closed && !reader.additional)) return;
  const PathSegment keyword(*this, TermsOf(reader).additional);
  if (reader.additional && writer.additional) {
    Compare(*reader.additional, *writer.additional);
    return;
  }
  ReportIfStrict(
      reader, {"ADDITIONAL_", TermsOf(reader).elements, reader.closed ? "_REMOVED" : "_NARROWED"},
      "restricts undeclared values");
}

void Comparison::CompareUnevaluated(const Node& reader, const Node& writer) {
  const Node* read = reader.unevaluated;
  const Node* written = writer.unevaluated;
  if (!read || IsOfKind(written, Kind::kFalse) || (written && read->kind == Kind::kEmpty)) return;
  const PathSegment keyword(*this, TermsOf(reader).unevaluated);
  const bool forbidden = read->kind == Kind::kFalse;
  if (!forbidden && written && written->kind != Kind::kEmpty) {
    Compare(*read, *written);
    return;
  }
  ReportIfStrict(reader,
                 {"UNEVALUATED_", TermsOf(reader).elements, forbidden ? "_REMOVED" : "_NARROWED"},
                 "restricts undeclared values");
}

}  // namespace gneiss::registry::json_schema
