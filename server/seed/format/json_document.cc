// SPDX-License-Identifier: Apache-2.0
// JSON has a parser of its own because libyaml rejects surrogate pairs and some characters.

#include <boost/json/basic_parser_impl.hpp>

#include "protocol/base/text.h"
#include "server/seed/format/document.h"
#include "server/seed/format/seed.h"

namespace gneiss::seed {
namespace {

// The handler of Boost.JSON's event parser, which prescribes the names.
class JsonEvents {
 public:
  using Code = boost::system::error_code;
  using Text = boost::json::string_view;
  static constexpr std::size_t max_object_size = kSeedBytesMax;
  static constexpr std::size_t max_array_size = kSeedBytesMax;
  static constexpr std::size_t max_key_size = kSeedBytesMax;
  static constexpr std::size_t max_string_size = kSeedBytesMax;

  explicit JsonEvents(DocumentBuilder& builder) : builder_(builder) {}

  void set_line(int line) { line_ = line; }
  const Status& status() const { return status_; }

  bool on_document_begin(Code&) { return true; }
  bool on_document_end(Code&) { return true; }
  bool on_comment_part(Text, Code&) { return true; }
  bool on_comment(Text, Code&) { return true; }
  bool on_object_begin(Code& code) { return Note(builder_.Open(kMapping, line_), code); }
  bool on_array_begin(Code& code) { return Note(builder_.Open(kList, line_), code); }
  bool on_object_end(std::size_t, Code& code) { return Note(Close(), code); }
  bool on_array_end(std::size_t, Code& code) { return Note(Close(), code); }
  bool on_key_part(Text text, std::size_t, Code&) { return Append(text); }
  bool on_string_part(Text text, std::size_t, Code&) { return Append(text); }
  bool on_number_part(Text text, Code&) { return Append(text); }
  bool on_key(Text text, std::size_t, Code& code) { return Add(kString, text, code); }
  bool on_string(Text text, std::size_t, Code& code) { return Add(kString, text, code); }
  // NOLINTBEGIN(readability-identifier-naming)
  bool on_int64(std::int64_t, Text text, Code& code) { return Add(kUnquoted, text, code); }
  bool on_uint64(std::uint64_t, Text text, Code& code) { return Add(kUnquoted, text, code); }
  // NOLINTEND(readability-identifier-naming)
  bool on_double(double, Text text, Code& code) { return Add(kUnquoted, text, code); }
  bool on_bool(bool value, Code& code) { return Add(kUnquoted, value ? "true" : "false", code); }
  bool on_null(Code& code) { return Add(kNull, "", code); }

 private:
  using enum Node::Kind;

  bool Append(Text text) {
    text_.append(text.data(), text.size());
    return true;
  }
  bool Add(Node::Kind kind, Text text, Code& code) {
    Append(text);
    return Note(builder_.Add({.kind = kind, .line = line_, .text = std::exchange(text_, {})}),
                code);
  }
  Status Close() {
    GNEISS_ASSIGN_OR_RETURN(Node node, builder_.Close());
    return builder_.Add(std::move(node));
  }
  bool Note(Status status, Code& code) {
    status_ = std::move(status);
    if (!status_) code = boost::json::error::syntax;
    return status_.has_value();
  }

  DocumentBuilder& builder_;
  int line_ = 0;
  std::string text_;
  Status status_;
};

}  // namespace

Status ParseJsonDocuments(std::string_view text, DocumentBuilder& builder) {
  boost::json::parse_options options;
  options.max_depth = kDocumentDepthMax + 1;  // the builder reports it
  options.allow_trailing_commas = true;
  boost::json::basic_parser<JsonEvents> parser(options, builder);
  int first_line = 0;  // of the document being read; 0 between documents
  for (int number = 1; !text.empty(); ++number) {
    std::string_view line = text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
    text.remove_prefix(line.size());
    parser.handler().set_line(number);
    while (true) {
      const std::string_view content = TrimWhitespace(line);
      if (content.empty() || content.starts_with('#') || content.starts_with("//")) break;
      if (first_line == 0 && content == ",") break;
      if (first_line == 0) first_line = number;
      boost::system::error_code code;
      line.remove_prefix(parser.write_some(true, line.data(), line.size(), code));
      GNEISS_RETURN_IF_ERROR(parser.handler().status());
      if (code) {
        const std::string start = " in the entry that begins on line " + std::to_string(first_line);
        return builder.Refuse(
            number, "invalid JSON: " + code.message() + (first_line == number ? "" : start));
      }
      if (!parser.done()) break;
      parser.reset();
      first_line = 0;
    }
  }
  if (first_line != 0) return builder.Refuse(first_line, "invalid JSON: the entry is not closed");
  return {};
}

}  // namespace gneiss::seed
