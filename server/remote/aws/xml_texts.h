// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace gneiss::server::remote {

// Loads Expat. The error is a sentence for an operator.
Status LoadXmlParser();

// The texts of a document's elements, by name. Empty if it is not well-formed or has a DOCTYPE.
// REQUIRES: LoadXmlParser has succeeded.
using XmlTexts = std::map<std::string, std::vector<std::string>>;
XmlTexts ReadXmlTexts(std::string_view document);

}  // namespace gneiss::server::remote
