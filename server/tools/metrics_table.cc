// SPDX-License-Identifier: Apache-2.0
#include "server/tools/metrics_table.h"

#include <algorithm>
#include <cmath>
#include <iomanip>
#include <iostream>
#include <sstream>

#include "server/tools/text.h"

namespace gneiss::tools {

void PrintMetrics(const std::map<std::string, double>& metrics) {
  std::size_t width = 0;
  for (const auto& [name, value] : metrics) width = std::max(width, name.size());
  std::cout << "\n" << Padded("Metric Name", width) << "   Value\n";
  for (const auto& [name, value] : metrics) {
    std::cout << Padded(name, width) << " : " << FixedPoint(value, 3) << "\n";
  }
}

std::string FixedPoint(double number, int decimals) {
  if (!std::isfinite(number)) return JavaDouble(number);
  std::ostringstream text;
  text << std::fixed << std::setprecision(decimals) << number;
  return text.str();
}

}  // namespace gneiss::tools
