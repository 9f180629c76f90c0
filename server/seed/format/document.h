// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "server/seed/format/seed.h"

// YAML and JSON as one kind of tree, which keeps line numbers and the spelling of numbers.
namespace gneiss::seed {

inline constexpr std::size_t kDocumentDepthMax = 64;
inline constexpr std::size_t kDocumentNodesMax = 5'000'000;

struct Node {
  enum class Kind : std::uint8_t { kNull, kUnquoted, kString, kList, kMapping };

  Kind kind = Kind::kNull;
  bool is_plain = false;  // a scalar of YAML without quotes
  bool has_plain_name = false;
  int line = 0;        // in a mapping: the line of its name
  std::string name{};  // in a mapping
  std::string text{};
  std::vector<Node> children{};

  bool is_scalar() const { return kind == Kind::kUnquoted || kind == Kind::kString; }
  bool is_collection() const { return kind == Kind::kList || kind == Kind::kMapping; }
  const Node* Find(std::string_view child_name) const;
};

using DocumentSink = std::function<Status(const Node&)>;

// Assembles a parser's events and passes each complete document to the sink. Threads: one.
class DocumentBuilder {
 public:
  DocumentBuilder(std::string file, DocumentSink sink)
      : file_(std::move(file)), sink_(std::move(sink)) {}

  Status Open(Node::Kind kind, int line);
  // The innermost open collection, which the caller then adds. Refuses duplicate names.
  Result<Node> Close();
  // In a mapping, names and values alternate.
  Status Add(Node node);

  std::size_t depth() const { return open_.size(); }
  // The name that waits for its value, or null.
  const Node* pending_name() const;
  // Names the field that is being read, if there is one.
  std::unexpected<Error> Refuse(int line, std::string_view problem) const;

 private:
  struct OpenCollection {
    Node node;
    std::optional<Node> pending_name{};
  };

  const std::string file_;
  const DocumentSink sink_;
  std::vector<OpenCollection> open_;
  std::size_t node_count_ = 0;
};

// Both take UTF-8 with "\n" line ends, and any number of documents.
Status ParseJsonDocuments(std::string_view text, DocumentBuilder& builder);
// Adds what aliases expand to to `alias_bytes`, which is limited.
Status ParseYamlDocuments(std::string_view text, DocumentBuilder& builder,
                          std::size_t& alias_bytes);

// `text` in double quotes, valid in both JSON and YAML. REQUIRES: UTF-8.
std::string DoubleQuoted(std::string_view text);
// Compact, in the order written.
std::string ToJson(const Node& node);
// What ToJson() loses. For each scalar in order: its text if YAML may take it for a number or a
// boolean, then a space.
std::string PlainSpellings(const Node& node);

}  // namespace gneiss::seed
