// SPDX-License-Identifier: Apache-2.0
#include "server/security/jaas_config.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <utility>

#include "protocol/base/text.h"
#include "server/base/text.h"
#include "server/config/config_schema.h"

// Java reads these texts with its StreamTokenizer, whose rules this follows: words, quoted strings
// with backslashes, comments of C++ and of C. It is more lenient in one point: a password of digits
// needs no quotes.

namespace gneiss::server {
namespace {

std::unexpected<Error> Misread(std::string why) {
  return Fail(Errc::kInvalidArgument, std::move(why));
}

class JaasTokens {
 public:
  enum class Kind { kText, kSymbol, kEnd };

  explicit JaasTokens(std::string_view text) : rest_(text) {}

  Kind kind() const { return kind_; }
  bool Is(char symbol) const { return kind_ == Kind::kSymbol && text_.front() == symbol; }
  const std::string& text() const { return text_; }

  Status Next() {
    SkipBlanks();
    text_.clear();
    if (rest_.empty()) {
      kind_ = Kind::kEnd;
      return {};
    }
    if (rest_.front() == '"' || rest_.front() == '\'') return ReadQuoted();
    while (!rest_.empty() && IsOfWord(rest_.front())) text_ += Take();
    kind_ = text_.empty() ? Kind::kSymbol : Kind::kText;
    if (text_.empty()) text_ = Take();
    return {};
  }

 private:
  static bool IsOfWord(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '-' || c == '_' || c == '$' || c == '*' || static_cast<unsigned char>(c) >= 0x80;
  }

  char Take() {
    const char first = rest_.front();
    rest_.remove_prefix(1);
    return first;
  }

  void SkipUntil(std::string_view end) {
    const std::size_t at = rest_.find(end);
    rest_.remove_prefix(at == std::string_view::npos ? rest_.size() : at + end.size());
  }

  void SkipBlanks() {
    while (!rest_.empty()) {
      if (static_cast<unsigned char>(rest_.front()) <= ' ') {
        rest_.remove_prefix(1);
      } else if (rest_.starts_with("/*")) {
        rest_.remove_prefix(2);
        SkipUntil("*/");
      } else if (rest_.starts_with("//")) {
        rest_.remove_prefix(std::min(rest_.find_first_of("\r\n"), rest_.size()));
      } else {
        return;
      }
    }
  }

  Status ReadQuoted() {
    kind_ = Kind::kText;
    const char quote = Take();
    while (!rest_.empty() && rest_.front() != '\n') {
      const char c = Take();
      if (c == quote) return {};
      text_ += c == '\\' && !rest_.empty() ? TakeEscaped() : c;
    }
    return Misread("a quote is not closed");
  }

  // Behind a backslash: a control character, up to three octal digits, or the character itself.
  char TakeEscaped() {
    constexpr std::string_view kEscapes = "abfnrtv";
    constexpr std::string_view kControls = "\a\b\f\n\r\t\v";
    const char c = Take();
    if (const std::size_t at = kEscapes.find(c); at != std::string_view::npos) return kControls[at];
    if (c < '0' || c > '7') return c;
    int code = c - '0';
    const int digits_max = c <= '3' ? 3 : 2;
    for (int i = 1; i < digits_max && !rest_.empty(); ++i) {
      if (rest_.front() < '0' || rest_.front() > '7') break;
      code = code * 8 + (Take() - '0');
    }
    return static_cast<char>(code);
  }

  std::string_view rest_;
  Kind kind_ = Kind::kEnd;
  std::string text_;
};

Status CheckControlFlag(const JaasTokens& in) {
  for (const char* flag : {"required", "requisite", "sufficient", "optional"}) {
    if (in.kind() == JaasTokens::Kind::kText && EqualsIgnoringCase(in.text(), flag)) return {};
  }
  return Misread("the name of a login module must be followed by the word required");
}

// The present token is the module's name; afterwards it is the one behind the semicolon.
Result<JaasEntry> ReadEntry(JaasTokens& in) {
  JaasEntry entry;
  if (in.kind() != JaasTokens::Kind::kText) return Misread("it must begin with a login module");
  entry.module = in.text();
  GNEISS_RETURN_IF_ERROR(in.Next());
  GNEISS_RETURN_IF_ERROR(CheckControlFlag(in));
  entry.is_required = LowerCase(in.text()).starts_with("requi");
  GNEISS_RETURN_IF_ERROR(in.Next());
  while (in.kind() == JaasTokens::Kind::kText) {
    const std::string key = in.text();
    GNEISS_RETURN_IF_ERROR(in.Next());
    const bool has_equals = in.Is('=');
    if (has_equals) GNEISS_RETURN_IF_ERROR(in.Next());
    if (!has_equals || in.kind() != JaasTokens::Kind::kText) {
      return Misread("each option is name=\"value\"; the value may need quotes");
    }
    entry.options[key] = in.text();
    GNEISS_RETURN_IF_ERROR(in.Next());
  }
  if (!in.Is(';')) return Misread("a login module and its options must end with a semicolon");
  GNEISS_RETURN_IF_ERROR(in.Next());
  return entry;
}

// Those that a JVM has without -D, as far as they occur in paths and principals.
std::string BuiltInJavaProperty(std::string_view name) {
  if (name == "/" || name == "file.separator") return "/";
  if (std::error_code error; name == "user.dir") return std::filesystem::current_path(error);
  if (name != "user.name" && name != "user.home") return "";
  std::array<char, 4096> buffer{};
  passwd entry{};
  passwd* user = nullptr;
  ::getpwuid_r(::getuid(), &entry, buffer.data(), buffer.size(), &user);
  if (user == nullptr) return "";
  return name == "user.name" ? user->pw_name : user->pw_dir;
}

}  // namespace

Result<std::vector<JaasEntry>> ParseJaasConfig(std::string_view text) {
  JaasTokens in(text);
  GNEISS_RETURN_IF_ERROR(in.Next());
  std::vector<JaasEntry> entries;
  do {
    GNEISS_ASSIGN_OR_RETURN(JaasEntry entry, ReadEntry(in));
    entries.push_back(std::move(entry));
  } while (in.kind() != JaasTokens::Kind::kEnd);
  return entries;
}

Result<std::map<std::string, std::vector<JaasEntry>>> ParseJaasFile(std::string_view text) {
  text = WithoutByteOrderMark(text);
  JaasTokens in(text);
  GNEISS_RETURN_IF_ERROR(in.Next());
  std::map<std::string, std::vector<JaasEntry>> sections;
  while (in.kind() != JaasTokens::Kind::kEnd) {
    const std::string name = in.text();
    GNEISS_RETURN_IF_ERROR(in.Next());
    if (!in.Is('{')) return Misread("a section is NAME { login modules };");
    GNEISS_RETURN_IF_ERROR(in.Next());
    std::vector<JaasEntry>& entries = sections[name];
    while (!in.Is('}')) {
      GNEISS_ASSIGN_OR_RETURN(JaasEntry entry, ReadEntry(in));
      entries.push_back(std::move(entry));
    }
    GNEISS_RETURN_IF_ERROR(in.Next());
    if (!in.Is(';')) return Misread("the closing brace of a section is followed by a semicolon");
    GNEISS_RETURN_IF_ERROR(in.Next());
  }
  return sections;
}

std::string JavaPropertyIn(const std::string& java_options, std::string_view name) {
  const std::string property = "-D" + std::string(name) + "=";
  std::istringstream words(java_options);  // on lines of their own in some compose files
  std::string value;
  for (std::string option; words >> option;) {
    if (option.starts_with(property)) value = option.substr(property.size());
  }
  return value.empty() ? BuiltInJavaProperty(name) : value;
}

void ExpandJavaProperties(const std::string& java_options, std::string& value) {
  for (std::size_t at = 0; (at = value.find("${", at)) != value.npos;) {
    const std::size_t end = value.find('}', at);
    if (end == value.npos) return;
    const std::string found = JavaPropertyIn(java_options, value.substr(at + 2, end - at - 2));
    if (!found.empty()) value.replace(at, end + 1 - at, found);
    at = found.empty() ? end : at + found.size();
  }
}

std::string JavaOptionsOfBroker() {
  std::string options;
  for (const char* const name : kBrokerJavaVariables) {
    if (const char* const value = std::getenv(name)) options.append(value) += ' ';
  }
  return options;
}

std::string JaasFileIn(const std::string& java_options) {
  std::string path = JavaPropertyIn(java_options, kJaasFileKey);
  // A second '=' tells Java to read no other file. The value may be a URL.
  for (const std::string_view prefix : {"=", "file://", "file:"}) {
    if (path.starts_with(prefix)) path.erase(0, prefix.size());
  }
  return path;
}

}  // namespace gneiss::server
