// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "server/registry/protobuf/file_set.h"

namespace gneiss::registry::protobuf {

std::string Indented(std::string_view lines);
std::string QuotedString(std::string_view text);
std::string OptionText(const Option& option);          // name = value
std::string BracketedOptions(const Options& options);  // with a leading space; "" for none

// Sorted, with full names and decimal numbers, and with the parts of one option joined.
Options NormalizeOptions(Options options, const FileSet& files, std::string_view scope);

}  // namespace gneiss::registry::protobuf
