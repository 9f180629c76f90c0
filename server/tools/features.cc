// SPDX-License-Identifier: Apache-2.0
// kafka-features

#include <algorithm>
#include <cstdint>
#include <iostream>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "protocol/messages/api_versions.h"
#include "protocol/messages/update_features.h"
#include "server/tools/cluster_calls.h"
#include "server/tools/feature_levels.h"
#include "server/tools/subcommands.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

using protocol::ApiVersionsRequest;
using protocol::ApiVersionsResponse;
using protocol::UpdateFeaturesRequest;
using protocol::UpdateFeaturesResponse;

constexpr OptionSpec kRelease = {"release-version", Takes::kValue, "release",
                                 "All features as in this release, e.g. 4.4."};
constexpr OptionSpec kMetadata = {"metadata", Takes::kValue, "release",
                                  "Old way to say --feature metadata.version."};
constexpr OptionSpec kFeatureLevel = {"feature", Takes::kValue, "name=level",
                                      "One feature. May be given several times."};
constexpr OptionSpec kDryRun = {"dry-run", Takes::kNothing, "",
                                "Only say whether it would be possible."};
constexpr OptionSpec kUnsafe = {"unsafe", Takes::kNothing, "", "Even if metadata are lost by it."};

constexpr OptionSpec kDescribeFeatures[] = {
    kBootstrapServer,
    kBootstrapController,
    kCommandConfig,
    {"node-id", Takes::kValue, "id", "Which node to ask; default: any."},
};
constexpr OptionSpec kUpgradeFeatures[] = {
    kBootstrapServer, kBootstrapController, kCommandConfig, kRelease,
    kMetadata,        kFeatureLevel,        kDryRun,
};
constexpr OptionSpec kDowngradeFeatures[] = {
    kBootstrapServer, kBootstrapController, kCommandConfig, kRelease,
    kMetadata,        kFeatureLevel,        kDryRun,        kUnsafe,
};
constexpr OptionSpec kDisableFeatures[] = {
    kBootstrapServer, kBootstrapController,
    kCommandConfig,   {"feature", Takes::kValue, "name", "Which one. May be given several times."},
    kDryRun,          kUnsafe,
};
constexpr OptionSpec kMapping[] = {kBootstrapServer, kBootstrapController, kCommandConfig,
                                   kRelease};
constexpr OptionSpec kDependencies[] = {kBootstrapServer, kBootstrapController, kCommandConfig,
                                        kFeatureLevel};

constexpr Subcommand kFeaturesSubcommands[] = {
    {"describe", "Show the levels of features.", kDescribeFeatures, kConnection, ""},
    {"upgrade", "Upgrade feature levels.", kUpgradeFeatures, kConnection, ""},
    {"downgrade", "Downgrade feature levels.", kDowngradeFeatures, kConnection, ""},
    {"disable", "Lower features to 0.", kDisableFeatures, kConnection, ""},
    {"version-mapping", "Show the levels that belong to a release.", kMapping, "",
     "r=release-version"},
    {"feature-dependencies", "Show the dependencies of a feature level.", kDependencies, "feature",
     "f=feature"},
};

enum class FeatureChange : std::int8_t { kUpgrade = 1, kSafeDowngrade = 2, kUnsafeDowngrade = 3 };
using FeatureLevels = std::map<std::string, std::int16_t>;  // by name

std::string FeatureLevelText(std::string_view feature, std::int16_t level) {
  if (feature != kMetadataFeature) return std::to_string(level);
  const std::optional<std::string_view> name = MetadataLevelName(level);
  return name ? std::string(*name) : "UNKNOWN " + std::to_string(level);
}

void PrintFeatures(Cluster& cluster, const Options& options) {
  const std::int32_t node = options.FindInt("node-id").value_or(Cluster::kAny);
  if (options.Has("node-id") && node < 0) {
    GiveUp("Invalid node id " + std::to_string(node) + ": must be non-negative.");
  }
  ApiVersionsRequest request;
  request.client_software_name = "gneiss-tools";
  request.client_software_version = "4.4.0";
  auto response = cluster.Call<ApiVersionsResponse>(request, node);
  Check(response.error_code);
  std::ranges::sort(response.supported_features, {},
                    &ApiVersionsResponse::SupportedFeatureKey::name);
  const std::int64_t epoch = response.finalized_features_epoch;
  for (const auto& [name, min, max] : response.supported_features) {
    const auto finalized = std::ranges::find(response.finalized_features, name,
                                             &ApiVersionsResponse::FinalizedFeatureKey::name);
    const bool is_finalized = finalized != response.finalized_features.end();
    const std::int16_t level = is_finalized ? finalized->max_version_level : std::int16_t{0};
    std::cout << "Feature: " << Padded(name, 40)
              << "  SupportedMinVersion: " << Padded(FeatureLevelText(name, min), 15)
              << "  SupportedMaxVersion: " << Padded(FeatureLevelText(name, max), 15)
              << "  FinalizedVersionLevel: " << Padded(FeatureLevelText(name, level), 15)
              << "  Epoch: " << (epoch < 0 ? "-" : std::to_string(epoch)) << "\n";
  }
}

std::int16_t ReadMetadataLevel(const std::string& release) {
  const std::optional<std::int16_t> level = MetadataLevel(release);
  if (!level) {
    GiveUp("Unknown metadata.version '" + release +
           "'. Supported metadata.version are: " + MetadataLevelNames());
  }
  return *level;
}

// "group.version=1"
std::pair<std::string, std::int16_t> ReadFeatureLevel(const std::string& text) {
  const std::size_t equals = text.find('=');
  const std::string mistake = "Can't parse feature=level string " + text + ": ";
  if (equals == std::string::npos) GiveUp(mistake + "equals sign not found.");
  const std::string level(TrimWhitespace(std::string_view(text).substr(equals + 1)));
  const std::optional<std::int32_t> number = ParseInt(level);
  if (!number || !std::in_range<std::int16_t>(*number)) {
    GiveUp(mistake + "unable to parse " + level + " as a short.");
  }
  return {std::string(TrimWhitespace(text.substr(0, equals))), static_cast<std::int16_t>(*number)};
}

void AddFeature(FeatureLevels& levels, const std::string& name, std::int16_t level) {
  if (levels.emplace(name, level).second) return;
  GiveUp("Feature " + name + " was specified more than once.");
}

FeatureLevels LevelsOfRelease(const std::string& release, FeatureChange change) {
  const std::int16_t metadata = ReadMetadataLevel(release);
  FeatureLevels levels{{std::string(kMetadataFeature), metadata}};
  for (const KnownFeature& feature : KnownFeatures()) {
    const std::int16_t level = feature.LevelWith(metadata);
    // To be raised to 0 is refused.
    if (change != FeatureChange::kUpgrade || level > 0) levels.emplace(feature.name, level);
  }
  return levels;
}

FeatureLevels AskedLevels(const Options& options, std::string_view command, FeatureChange change) {
  if (options.Has("release-version")) {
    if (options.Has("metadata") || options.Has("feature")) {
      GiveUp("Can not specify `release-version` with other feature flags.");
    }
    return LevelsOfRelease(options.Get("release-version"), change);
  }
  FeatureLevels levels;
  if (options.Has("metadata")) {
    std::cout << " `metadata` flag is deprecated and may be removed in a future release.\n";
    AddFeature(levels, std::string(kMetadataFeature), ReadMetadataLevel(options.Get("metadata")));
  }
  for (const std::string& text : options.All("feature")) {
    const auto [name, level] =
        command == "disable" ? std::pair(text, std::int16_t{0}) : ReadFeatureLevel(text);
    AddFeature(levels, name, level);
  }
  if (levels.empty()) {
    GiveUp("You must specify at least one feature to " + std::string(command));
  }
  return levels;
}

// From version 2 on an error is that of all.
std::optional<Failure> FailureFor(const std::string& feature,
                                  const UpdateFeaturesResponse& response) {
  if (response.error_code != 0) return Failure::Of(response.error_code, response.error_message);
  for (const auto& result : response.results) {
    if (result.feature == feature && result.error_code != 0) {
      return Failure::Of(result.error_code, result.error_message);
    }
  }
  return std::nullopt;
}

void ChangeFeatures(Cluster& cluster, const Options& options, std::string_view command) {
  const FeatureChange change = command == "upgrade"    ? FeatureChange::kUpgrade
                               : options.Has("unsafe") ? FeatureChange::kUnsafeDowngrade
                                                       : FeatureChange::kSafeDowngrade;
  const FeatureLevels levels = AskedLevels(options, command, change);
  const bool dry_run = options.Has("dry-run");
  UpdateFeaturesRequest request;
  request.timeout_ms = cluster.timeout_ms();
  request.validate_only = dry_run;
  for (const auto& [name, level] : levels) {
    UpdateFeaturesRequest::FeatureUpdateKey& update = request.feature_updates.emplace_back();
    update.feature = name;
    update.max_version_level = level;
    update.upgrade_type = static_cast<std::int8_t>(change);
  }
  const auto response = cluster.Call<UpdateFeaturesResponse>(request);
  std::size_t failed = 0;
  const std::string verb(command);
  for (const auto& [name, level] : levels) {
    const std::string to = " to " + std::to_string(level);
    if (const std::optional<Failure> failure = FailureFor(name, response)) {
      ++failed;
      std::cout << (dry_run ? "Can not " : "Could not ") << verb << " " << name
                << (command == "disable" ? "" : to) << ". " << failure->message() << "\n";
    } else {
      std::cout << name << (dry_run ? " can be " : " was ") << verb << "d"
                << (command == "disable" ? "" : to) << ".\n";
    }
  }
  if (failed == 0) return;
  GiveUp(std::to_string(failed) + " out of " + std::to_string(levels.size()) +
         " operation(s) failed.");
}

void PrintMapping(const Options& options) {
  const std::string release =
      options.Get("release-version", MetadataLevelName(LatestMetadataLevel()).value_or(""));
  const std::int16_t metadata = ReadMetadataLevel(release);
  std::cout << kMetadataFeature << "=" << metadata << " (" << release << ")\n";
  for (const KnownFeature& feature : KnownFeatures()) {
    std::cout << feature.name << "=" << feature.LevelWith(metadata) << "\n";
  }
}

void PrintDependencies(const Options& options) {
  for (const std::string& text : options.All("feature")) {
    const auto [name, level] = ReadFeatureLevel(text);
    const std::string shown = name + "=" + std::to_string(level);
    if (name == kMetadataFeature) {
      const std::optional<std::string_view> release = MetadataLevelName(level);
      if (!release) GiveUp("Unknown metadata.version " + std::to_string(level));
      std::cout << shown << " (" << *release << ") has no dependencies.\n";
      continue;
    }
    const auto feature = std::ranges::find(KnownFeatures(), name, &KnownFeature::name);
    if (feature == KnownFeatures().end()) GiveUp("Unknown feature: " + name);
    if (level < 0 || level > std::ssize(feature->since)) {
      GiveUp("No feature:" + name + " with feature level " + std::to_string(level));
    }
    if (name == "eligible.leader.replicas.version" && level == 1) {  // the only one that needs any
      std::cout << shown << " requires:\n    metadata.version=23 (4.0-IV1)\n";
    } else {
      std::cout << shown << " has no dependencies.\n";
    }
  }
}

void ManageFeatures(const SubcommandLine& line) {
  const Options& options = line.options();
  if (line.command() == "version-mapping") return PrintMapping(options);
  if (line.command() == "feature-dependencies") return PrintDependencies(options);
  Cluster cluster = ClusterOf(options, options.Get("command-config"));
  if (line.command() == "describe") return PrintFeatures(cluster, options);
  ChangeFeatures(cluster, options, line.command());
}

}  // namespace

int RunFeatures(const Arguments& arguments) {
  const SubcommandLine line("kafka-features", "This tool manages feature flags in Kafka.",
                            kFeaturesSubcommands, WithCommandFirst(arguments));
  try {
    ManageFeatures(line);
  } catch (const Failure& failure) {
    GiveUp(failure.ToString());
  }
  return 0;
}

}  // namespace gneiss::tools
