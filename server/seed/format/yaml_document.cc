// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>
#include <new>
#include <set>

#include <re2/re2.h>
#include <yaml.h>

#include "protocol/base/utf8.h"
#include "server/base/text.h"
#include "server/seed/format/document.h"

namespace gneiss::seed {
namespace {

constexpr std::size_t kAliasBytesMax = std::size_t{64} << 20;

std::string YamlText(const yaml_char_t* text) {
  return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

int LineOf(const yaml_mark_t& mark) { return static_cast<int>(mark.line) + 1; }

// "<<: *defaults" adds the fields that the mapping does not have itself.
void ApplyMergeKey(Node& mapping) {
  const auto merge = std::ranges::find(mapping.children, "<<", &Node::name);
  if (merge == mapping.children.end() || !merge->has_plain_name || !merge->is_collection()) return;
  std::vector<Node> sources =
      merge->kind == Node::Kind::kList ? merge->children : std::vector<Node>{*merge};
  if (std::ranges::count(sources, Node::Kind::kMapping, &Node::kind) != std::ssize(sources)) return;
  mapping.children.erase(merge);
  std::set<std::string> names;
  for (const Node& child : mapping.children) names.insert(child.name);
  for (Node& source : sources) {
    for (Node& child : source.children) {
      if (names.insert(child.name).second) mapping.children.push_back(std::move(child));
    }
  }
}

// Finds the text at libyaml's marks, which count characters. It only moves forward.
class MarkCursor {
 public:
  explicit MarkCursor(std::string_view text) : text_(text) {}

  std::size_t OffsetOf(const yaml_mark_t& mark) {
    for (; index_ < mark.index && offset_ < text_.size(); ++index_) {
      do {
        ++offset_;
      } while (offset_ < text_.size() && (text_[offset_] & 0xc0) == 0x80);
    }
    return offset_;
  }

 private:
  std::string_view text_;
  std::size_t index_ = 0;
  std::size_t offset_ = 0;
};

void OpenParser(yaml_parser_t& parser, std::string_view text) {
  if (yaml_parser_initialize(&parser) == 0) throw std::bad_alloc();
  yaml_parser_set_input_string(&parser, reinterpret_cast<const yaml_char_t*>(text.data()),
                               text.size());
}

// Debian 13's RE2 takes Abseil's own string_view, to which the standard one does not convert.
re2::StringPiece AsRe2Input(std::string_view text) { return {text.data(), text.size()}; }

const RE2& SurrogatePair() {
  static const RE2& pair =
      *new RE2(R"(\\u([dD][89abAB][[:xdigit:]]{2})\\u([dD][c-fC-F][[:xdigit:]]{2}))");
  return pair;
}

void AppendJoiningSurrogates(std::string_view quoted, std::string& out) {
  constexpr std::size_t kPairSize = 12;
  while (!quoted.empty()) {
    std::size_t size = quoted.starts_with('\\') ? 2 : 1;
    unsigned high = 0;
    unsigned low = 0;
    if (size == 2 && RE2::FullMatch(AsRe2Input(quoted.substr(0, kPairSize)), SurrogatePair(),
                                    RE2::Hex(&high), RE2::Hex(&low))) {
      AppendUtf8(0x10000 + ((high & 0x3ff) << 10) + (low & 0x3ff), out);
      size = kPairSize;
    } else {
      out += quoted.substr(0, size);
    }
    quoted.remove_prefix(std::min(size, quoted.size()));
  }
}

// libyaml rejects "\ud83d\ude00", which is an escape only in double quotes. A first pass over a
// copy with harmless escapes finds those.
std::string JoinSurrogatePairs(std::string_view text) {
  std::string harmless(text);
  RE2::GlobalReplace(&harmless, SurrogatePair(), R"(\\u0020\\u0020)");
  yaml_parser_t parser{};
  OpenParser(parser, harmless);
  MarkCursor cursor(text);
  std::string joined;
  std::size_t copied = 0;
  yaml_token_t token;
  while (std::cmp_less_equal(parser.flow_level, kDocumentDepthMax) &&
         yaml_parser_scan(&parser, &token) != 0 && token.type != YAML_STREAM_END_TOKEN) {
    if (token.type == YAML_SCALAR_TOKEN &&
        token.data.scalar.style == YAML_DOUBLE_QUOTED_SCALAR_STYLE) {
      const std::size_t start = cursor.OffsetOf(token.start_mark);
      joined += text.substr(copied, start - copied);
      copied = cursor.OffsetOf(token.end_mark);
      AppendJoiningSurrogates(text.substr(start, copied - start), joined);
    }
    yaml_token_delete(&token);
  }
  yaml_parser_delete(&parser);
  return joined.append(text.substr(copied));
}

class YamlReader {
 public:
  YamlReader(std::string_view text, DocumentBuilder& builder, std::size_t& alias_bytes)
      : text_(text), builder_(builder), alias_bytes_(alias_bytes) {
    OpenParser(parser_, text);
  }
  ~YamlReader() { yaml_parser_delete(&parser_); }
  YamlReader(const YamlReader&) = delete;
  YamlReader& operator=(const YamlReader&) = delete;

  Status Read() {
    while (true) {
      yaml_event_t event;
      if (yaml_parser_parse(&parser_, &event) == 0) return SyntaxError();
      const bool is_last = event.type == YAML_STREAM_END_EVENT;
      Status status = Handle(event);
      yaml_event_delete(&event);
      if (!status || is_last) return status;
    }
  }

 private:
  Status Handle(const yaml_event_t& event) {
    const int line = LineOf(event.start_mark);
    switch (event.type) {
      case YAML_SCALAR_EVENT:
        return AddScalar(event);
      case YAML_ALIAS_EVENT:
        return AddAlias(YamlText(event.data.alias.anchor), line);
      case YAML_SEQUENCE_START_EVENT:
        open_anchors_.push_back(YamlText(event.data.sequence_start.anchor));
        return builder_.Open(Node::Kind::kList, line);
      case YAML_MAPPING_START_EVENT:
        open_anchors_.push_back(YamlText(event.data.mapping_start.anchor));
        return builder_.Open(Node::Kind::kMapping, line);
      case YAML_SEQUENCE_END_EVENT:
      case YAML_MAPPING_END_EVENT:
        return Close();
      default:
        return {};
    }
  }

  Status AddScalar(const yaml_event_t& event) {
    constexpr std::string_view kNulls[] = {"", "~", "null", "Null", "NULL"};
    const auto& scalar = event.data.scalar;
    Node node{.kind = Node::Kind::kString,
              .line = LineOf(event.start_mark),
              .text = {reinterpret_cast<const char*>(scalar.value), scalar.length}};
    const std::string tag = YamlText(scalar.tag);
    if (!tag.empty() && tag != YAML_STR_TAG) {
      return builder_.Refuse(node.line,
                             "YAML tags are not supported; quote text that begins with \"!\", and "
                             "use value_base64 for bytes");
    }
    if (tag.empty() && scalar.style == YAML_PLAIN_SCALAR_STYLE) {
      node.is_plain = true;
      if (node.text.empty()) GNEISS_RETURN_IF_ERROR(CheckNullIsMeant(event.start_mark));
      static const RE2& fields = *new RE2(R"([\w-]+:\S.* [\w-]+:\S.*)");
      if (event.end_mark.line > event.start_mark.line && builder_.pending_name() != nullptr &&
          RE2::FullMatch(node.text, fields)) {
        return builder_.Refuse(
            node.line,
            "these lines are read as one text; put a space after each colon, or quote the text");
      }
      node.kind = server::IsAmong(kNulls, node.text) ? Node::Kind::kNull : Node::Kind::kUnquoted;
    }
    return Add(std::move(node), YamlText(scalar.anchor));
  }

  // Valid YAML for null, but hardly meant so.
  Status CheckNullIsMeant(const yaml_mark_t& mark) {
    const std::size_t offset = cursor_.OffsetOf(mark);
    const Node* const name = builder_.pending_name();
    static const RE2& comment = *new RE2(R"(^[ \t]+#[^\s#])");
    if (RE2::PartialMatch(AsRe2Input(text_.substr(offset, 80)), comment)) {
      return builder_.Refuse(LineOf(mark),
                             "is null, since # begins a comment; quote the text, or write null");
    }
    if (name == nullptr || TrimWhitespace(text_.substr(0, offset)).ends_with(':')) return {};
    return builder_.Refuse(name->line,
                           "is read as a name without a value; put a space after a colon, and "
                           "quote text that has a comma");
  }

  Status AddAlias(const std::string& anchor, int line) {
    const auto found = anchors_.find(anchor);
    if (found == anchors_.end()) {
      return builder_.Refuse(line, "there is no anchor &" + server::Quotable(anchor));
    }
    GNEISS_RETURN_IF_ERROR(CountCopy(found->second, builder_.depth(), line));
    Node copy = found->second;
    copy.line = line;
    return builder_.Add(std::move(copy));
  }

  Status Close() {
    GNEISS_ASSIGN_OR_RETURN(Node node, builder_.Close());
    ApplyMergeKey(node);
    const std::string anchor = std::move(open_anchors_.back());
    open_anchors_.pop_back();
    return Add(std::move(node), anchor);
  }

  Status Add(Node node, const std::string& anchor) {
    if (!anchor.empty()) {
      GNEISS_RETURN_IF_ERROR(CountCopy(node, 0, node.line));
      anchors_[anchor] = node;
    }
    return builder_.Add(std::move(node));
  }

  // Aliases of aliases grow exponentially.
  Status CountCopy(const Node& node, std::size_t depth, int line) {
    alias_bytes_ += sizeof(Node) + node.name.size() + node.text.size();
    if (alias_bytes_ > kAliasBytesMax || depth > kDocumentDepthMax) {
      return builder_.Refuse(line, "aliases expand to more than " +
                                       std::to_string(kAliasBytesMax >> 20) + " MiB or " +
                                       std::to_string(kDocumentDepthMax) + " levels");
    }
    for (const Node& child : node.children)
      GNEISS_RETURN_IF_ERROR(CountCopy(child, depth + 1, line));
    return {};
  }

  Status SyntaxError() const {
    std::string problem = "invalid YAML: ";
    problem += parser_.problem != nullptr ? parser_.problem : "out of memory";
    if (parser_.error == YAML_READER_ERROR) {
      const auto before = std::ranges::count(text_.substr(0, parser_.problem_offset), '\n');
      return builder_.Refuse(static_cast<int>(before) + 1, problem);
    }
    const int line = LineOf(parser_.problem_mark);
    if (parser_.context != nullptr && LineOf(parser_.context_mark) != line) {
      problem += std::string(" ") + parser_.context + " that begins on line " +
                 std::to_string(LineOf(parser_.context_mark));
    }
    if (IsIndentedWithTab(line)) problem += "; indent with spaces, not tabs";
    return builder_.Refuse(line, problem);
  }

  bool IsIndentedWithTab(int line) const {
    std::string_view rest = text_;
    for (; line > 1 && rest.contains('\n'); --line) rest.remove_prefix(rest.find('\n') + 1);
    return rest.substr(0, rest.find_first_not_of(" \t")).contains('\t');
  }

  const std::string_view text_;
  MarkCursor cursor_{text_};
  DocumentBuilder& builder_;
  std::size_t& alias_bytes_;
  yaml_parser_t parser_{};
  std::vector<std::string> open_anchors_;  // one for each open collection; may be empty
  std::map<std::string, Node> anchors_;
};

}  // namespace

Status ParseYamlDocuments(std::string_view text, DocumentBuilder& builder,
                          std::size_t& alias_bytes) {
  if (!RE2::PartialMatch(AsRe2Input(text), SurrogatePair()))
    return YamlReader(text, builder, alias_bytes).Read();
  return YamlReader(JoinSurrogatePairs(text), builder, alias_bytes).Read();
}

}  // namespace gneiss::seed
