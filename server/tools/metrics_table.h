// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

namespace gneiss::tools {

// Prints the table of --print-metrics. A name has the form "group:name:{client-id=x}".
void PrintMetrics(const std::map<std::string, double>& metrics);

// Java's %.Nf.
std::string FixedPoint(double number, int decimals);

}  // namespace gneiss::tools
