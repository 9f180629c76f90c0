// SPDX-License-Identifier: Apache-2.0
#include "server/config/config_providers.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <re2/re2.h>

#include "protocol/base/utf8.h"
#include "server/base/text.h"
#include "server/config/properties_file.h"

namespace gneiss::server {
namespace {

namespace fs = std::filesystem;

// What stands between "${" and "}": PROVIDER:KEY or PROVIDER:PATH:KEY.
struct Variable {
  std::string_view provider;
  std::string_view path;
  std::string_view key;
};

// Its parameters have Kafka's names, behind "config.providers.NAME.param.".
class Provider {
 public:
  virtual ~Provider() = default;
  // Why there is no value is the error, which ends a sentence.
  virtual Result<std::string> Get(const Variable& variable) const = 0;
  // The file that Get reads; empty: none.
  virtual fs::path FileOf(const Variable&) const { return {}; }
};

std::unexpected<Error> NoSuchValue(std::string why) {
  return Fail(Errc::kNotFound, std::move(why));
}

Result<std::string> CheckedText(std::string value) {
  if (!IsUtf8(value)) return NoSuchValue("its value is not UTF-8");
  return value;
}

// A parameter, or "".
std::string Parameter(const ConfigMap& settings, std::string_view provider, std::string_view name) {
  const auto it =
      settings.find("config.providers." + std::string(provider) + ".param." + std::string(name));
  return it == settings.end() ? std::string() : std::string(Trim(it->second));
}

class EnvironmentProvider final : public Provider {
 public:
  explicit EnvironmentProvider(const std::string& pattern)
      : allowed_(pattern.empty() ? ".*" : pattern, re2::RE2::Quiet) {}

  Result<std::string> Get(const Variable& variable) const override {
    if (!variable.path.empty()) return NoSuchValue("environment variables have no path");
    const std::string name(variable.key);
    if (!re2::RE2::FullMatch(name, allowed_))
      return NoSuchValue("allowlist.pattern does not allow it");
    const char* const value = std::getenv(name.c_str());
    if (value == nullptr) return NoSuchValue("the environment has no such variable");
    return CheckedText(value);
  }

 private:
  const re2::RE2 allowed_;
};

// Both providers of files read below allowed.paths only, if that is set.
class PathProvider : public Provider {
 public:
  explicit PathProvider(const std::string& allowed) {
    for (const std::string_view path : SplitList(allowed)) {
      allowed_.push_back(fs::path(path).lexically_normal());
    }
  }

  Result<std::string> Get(const Variable& variable) const final {
    if (variable.path.empty()) return NoSuchValue("it names no path");
    const fs::path path = fs::path(variable.path).lexically_normal();
    const auto is_above = [&path](const fs::path& above) {
      const auto ends = std::ranges::mismatch(above, path);
      return ends.in1 == above.end() || ends.in1->empty();  // "/a/" ends in an empty name
    };
    if (!allowed_.empty() && std::ranges::none_of(allowed_, is_above)) {
      return NoSuchValue("allowed.paths does not allow it");
    }
    return Read(path, std::string(variable.key));
  }

 protected:
  virtual Result<std::string> Read(const fs::path& path, const std::string& key) const = 0;

 private:
  std::vector<fs::path> allowed_;
};

class FileProvider final : public PathProvider {
 public:
  using PathProvider::PathProvider;
  fs::path FileOf(const Variable& variable) const override { return variable.path; }

 protected:
  Result<std::string> Read(const fs::path& path, const std::string& key) const override {
    GNEISS_ASSIGN_OR_RETURN(ConfigMap settings, ReadPropertiesFile(path));
    const auto found = settings.find(key);
    if (found == settings.end()) return NoSuchValue("the file has no such setting");
    return std::move(found->second);
  }
};

class DirectoryProvider final : public PathProvider {
 public:
  using PathProvider::PathProvider;
  fs::path FileOf(const Variable& variable) const override {
    return fs::path(variable.path) / variable.key;
  }

 protected:
  Result<std::string> Read(const fs::path& path, const std::string& key) const override {
    const fs::path file = path / key;
    std::error_code failed;
    // A key with a slash is the name of no file.
    if (file.filename() != key || !fs::is_regular_file(file, failed)) {
      return NoSuchValue("the directory has no such file");
    }
    std::ifstream content(file, std::ios::binary);
    if (!content) return NoSuchValue("the file cannot be read");
    return CheckedText({std::istreambuf_iterator<char>(content), {}});
  }
};

using Providers = std::map<std::string, std::unique_ptr<Provider>, std::less<>>;

Result<std::unique_ptr<Provider>> MakeProvider(const ConfigMap& settings, std::string_view name,
                                               std::string_view java_class) {
  const std::string_view kind = java_class.substr(java_class.rfind('.') + 1);
  if (kind == "EnvVarConfigProvider") {
    return std::make_unique<EnvironmentProvider>(Parameter(settings, name, "allowlist.pattern"));
  }
  const std::string allowed = Parameter(settings, name, "allowed.paths");
  if (kind == "FileConfigProvider") return std::make_unique<FileProvider>(allowed);
  if (kind == "DirectoryConfigProvider") return std::make_unique<DirectoryProvider>(allowed);
  return Fail(Errc::kInvalidArgument,
              "config.providers." + std::string(name) + ".class=" + Quotable(java_class) +
                  ": there are EnvVarConfigProvider, FileConfigProvider and "
                  "DirectoryConfigProvider of org.apache.kafka.common.config.provider");
}

// As in Kafka a provider without a class is none.
Result<Providers> MakeProviders(const ConfigMap& settings) {
  Providers providers;
  const auto names = settings.find("config.providers");
  if (names == settings.end()) return providers;
  for (const std::string_view name : SplitList(names->second)) {
    const auto java_class = settings.find("config.providers." + std::string(name) + ".class");
    if (java_class == settings.end()) continue;
    GNEISS_ASSIGN_OR_RETURN(providers[std::string(name)],
                            MakeProvider(settings, name, Trim(java_class->second)));
  }
  return providers;
}

Variable ParseVariable(std::string_view inside) {
  const std::size_t colon = inside.find(':');
  const std::string_view rest = inside.substr(colon + 1);
  const std::size_t second = rest.find(':');
  if (second == std::string_view::npos) return {inside.substr(0, colon), "", rest};
  return {inside.substr(0, colon), rest.substr(0, second), rest.substr(second + 1)};
}

// `value` with its variables replaced. What looks like one but has the name of no provider stays.
Result<std::string> Resolve(const Providers& providers, std::string_view value,
                            const BeforeProviderRead& before_read) {
  std::string resolved;
  while (true) {
    const std::size_t begin = value.find("${");
    const std::size_t end = begin == value.npos ? value.npos : value.find('}', begin);
    if (end == value.npos) return resolved.append(value);
    const std::string_view inside = value.substr(begin + 2, end - begin - 2);
    const Variable variable = ParseVariable(inside);
    const auto provider = providers.find(variable.provider);
    if (!inside.contains(':') || provider == providers.end()) {
      resolved.append(value.substr(0, begin + 2));
      value.remove_prefix(begin + 2);
      continue;
    }
    const fs::path file = provider->second->FileOf(variable).lexically_normal();
    if (before_read && !file.empty()) GNEISS_RETURN_IF_ERROR(before_read(file));
    const Result<std::string> found = provider->second->Get(variable);
    if (!found) {
      return Fail(Errc::kInvalidArgument,
                  Quotable(value.substr(begin, end + 1 - begin)) + ": " + found.error().detail);
    }
    resolved.append(value.substr(0, begin)).append(*found);
    value.remove_prefix(end + 1);
  }
}

}  // namespace

Result<ConfigMap> ResolveVariables(const ConfigMap& settings,
                                   const BeforeProviderRead& before_read) {
  GNEISS_ASSIGN_OR_RETURN(const Providers providers, MakeProviders(settings));
  if (providers.empty()) return settings;
  ConfigMap resolved;
  for (const auto& [name, value] : settings) {
    Result<std::string> text = Resolve(providers, value, before_read);
    if (!text) return Fail(Errc::kInvalidArgument, name + "=" + text.error().detail);
    resolved[name] = *std::move(text);
  }
  return resolved;
}

}  // namespace gneiss::server
