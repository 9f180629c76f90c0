// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "server/tools/failure.h"
#include "server/tools/options.h"

// What the tools for consumer, share and streams groups have in common. `type` is one of these
// words.
namespace gneiss::tools {

std::vector<OptionSpec> GroupOptionsWith(std::span<const OptionSpec> own);

// These end the tool with its usage.
void RequireOneAction(const Options& options, std::span<const std::string_view> actions);
void RequireGroups(const Options& options);
void CheckDescribe(const Options& options);
void CheckResetScenario(const Options& options);

// The elements of --state or --type, in lower case; empty: all.
std::set<std::string> ReadFilter(const Options& options, std::string_view name,
                                 std::span<const std::string_view> valid);

// "\nError: ..." on stdout.
void PrintGroupError(std::string_view message);
void PrintActiveGroupError(const std::string& group, const std::string& state);
void ReportGroupFailure(const Options& options, const std::string& type, const Failure& failure);

// False if `delete_group` threw for every group.
bool DeleteAndReport(const std::string& type, const std::vector<std::string>& groups,
                     const std::function<void(const std::string&)>& delete_group);

}  // namespace gneiss::tools
