// SPDX-License-Identifier: Apache-2.0
#include "server/seed/format/reader.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>
#include <system_error>

#include <re2/re2.h>

#include "protocol/base/utf8.h"
#include "server/base/text.h"
#include "server/seed/format/entries.h"

namespace gneiss::seed {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kYamlExtensions[] = {".yaml", ".yml"};
constexpr std::string_view kJsonExtensions[] = {".json", ".jsonl", ".ndjson"};

std::string ExtensionOf(const fs::path& path) { return LowerCase(path.extension().string()); }

// UTF-8 with "\n" after every line.
Result<std::string> NormalizeText(const std::string& name, std::string_view bytes) {
  std::string text;
  for (int number = 1; !bytes.empty(); ++number) {
    while (bytes.starts_with("\ufeff"))
      bytes.remove_prefix(3);  // on any line of concatenated files
    const std::string_view line = bytes.substr(0, bytes.find_first_of("\r\n"));
    bytes.remove_prefix(line.size());
    if (bytes.starts_with('\r')) bytes.remove_prefix(1);
    if (bytes.starts_with('\n')) bytes.remove_prefix(1);
    if (line.contains('\0') || !IsUtf8(line))
      return ErrorAt(name, number, "", "not UTF-8; save the file in that encoding");
    text += line;
    text += '\n';
  }
  return text;
}

bool IsJson(const std::string& name, const std::string& text) {
  static const RE2& start = *new RE2(R"(^(\s|(#|//).*\n)*[{\[])");
  return !server::IsAmong(kYamlExtensions, ExtensionOf(name)) && RE2::PartialMatch(text, start);
}

std::unexpected<Error> CannotRead(const fs::path& path, const std::string& reason) {
  return Fail(Errc::kInvalidArgument, "cannot read the seed " + path.string() + ": " + reason);
}

Result<std::string> ReadAtMost(const fs::path& path, std::size_t bytes_max) {
  std::ifstream file(path, std::ios::binary);
  std::string bytes;
  std::array<char, 1 << 16> block;
  while (file) {
    file.read(block.data(), block.size());
    const auto size = static_cast<std::size_t>(file.gcount());
    if (bytes.size() + size > bytes_max) {
      return CannotRead(path, "a seed has at most " + std::to_string(kSeedBytesMax >> 20) +
                                  " MiB; use a snapshot for more");
    }
    bytes.append(block.data(), size);
  }
  if (!file.eof()) return CannotRead(path, std::generic_category().message(errno));
  return bytes;
}

Result<std::vector<fs::path>> SeedFilesOf(const fs::path& path, Seed& seed) {
  std::error_code error;
  if (!fs::is_directory(path, error)) return std::vector{path};
  std::vector<fs::path> files;
  for (fs::directory_iterator it(path, error), end; !error && it != end; it.increment(error)) {
    // Editors, macOS and Kubernetes keep their own files under such names.
    if (it->path().filename().string().starts_with('.')) continue;
    const std::string extension = ExtensionOf(it->path());
    if (server::IsAmong(kYamlExtensions, extension) ||
        server::IsAmong(kJsonExtensions, extension)) {
      files.push_back(it->path());
    } else if (extension != ".avsc" && extension != ".proto") {  // which schemas refer to
      seed.warnings.push_back(it->path().string() + ": not a seed file by its name, ignored");
    }
  }
  if (error) return CannotRead(path, error.message());
  if (files.empty()) {
    return CannotRead(path, "the directory has no file that ends in " +
                                Join(kYamlExtensions, ", ") + ", " + Join(kJsonExtensions, ", "));
  }
  std::ranges::sort(files);
  return files;
}

}  // namespace

Status AddSeedFile(const std::string& name, std::string_view bytes, Seed& seed) {
  GNEISS_ASSIGN_OR_RETURN(const std::string text, NormalizeText(name, bytes));
  const auto file = std::make_shared<const std::string>(name);
  DocumentBuilder builder(name,
                          [&](const Node& document) { return AddEntries(document, file, seed); });
  return IsJson(name, text) ? ParseJsonDocuments(text, builder)
                            : ParseYamlDocuments(text, builder, seed.alias_bytes);
}

Result<Seed> ReadSeed(const fs::path& path) {
  Seed seed;
  std::size_t bytes_left = kSeedBytesMax;
  GNEISS_ASSIGN_OR_RETURN(const std::vector<fs::path> files, SeedFilesOf(path, seed));
  for (const fs::path& file : files) {
    GNEISS_ASSIGN_OR_RETURN(const std::string bytes, ReadAtMost(file, bytes_left));
    bytes_left -= bytes.size();
    if (bytes.empty()) seed.warnings.push_back(file.string() + ": the file is empty");
    GNEISS_RETURN_IF_ERROR(AddSeedFile(file.string(), bytes, seed));
  }
  return seed;
}

}  // namespace gneiss::seed
