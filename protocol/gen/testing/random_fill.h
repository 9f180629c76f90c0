// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "protocol/base/shared_bytes.h"
#include "protocol/base/uuid.h"
#include "protocol/wire/form.h"
#include "protocol/wire/records.h"

namespace gneiss::protocol::testing {

// RandomFill makes up field values: mostly small ones, often the extremes and the defaults, now and
// then a text or byte field that needs a longer length prefix or goes by reference. A test may say
// which values fields of some name get instead.
// The same seed gives the same values. Threads: one at a time.
class RandomFill {
 public:
  explicit RandomFill(std::uint64_t seed) : engine_(seed) {}

  // A number in [0, bound).
  std::size_t Below(std::size_t bound) { return engine_() % bound; }
  bool OneIn(std::size_t n) { return Below(n) == 0; }

  // From now on each field of this name gets one of `values`, all numbers as std::int64_t. Its name
  // is what the schema says that it names ("topicName"), else its own ("topicId"). Not empty.
  template <class T>
  void Offer(const std::string& field, std::vector<T> values) {
    std::get<Offers<T>>(offers_).by_field[field] = std::move(values);
  }

  // The value of a field with a name, of whatever type.
  template <class T>
  void Fill(std::string_view field, T& value) {
    using Offered = std::conditional_t<std::is_arithmetic_v<T>, std::int64_t, T>;
    const auto& offers = std::get<Offers<Offered>>(offers_).by_field;
    const auto found = offers.find(field);
    if (found == offers.end()) return Fill(value);
    value = static_cast<T>(found->second[Below(found->second.size())]);
  }

  void Fill(bool& value) { value = OneIn(2); }
  void Fill(std::integral auto& value) {
    using Int = std::remove_reference_t<decltype(value)>;
    switch (Below(6)) {
      case 0:
        value = 0;
        break;
      case 1:
        value = static_cast<Int>(-1);
        break;
      case 2:
        value = std::numeric_limits<Int>::min();
        break;
      case 3:
        value = std::numeric_limits<Int>::max();
        break;
      case 4:
        value = static_cast<Int>(Below(100));
        break;
      default:
        value = static_cast<Int>(engine_());
    }
  }
  // Eighths, which are exact in binary and in a few decimals.
  void Fill(double& value) {
    value = OneIn(4) ? 0.0 : (static_cast<double>(Below(1U << 30)) - (1 << 29)) / 8;
  }
  void Fill(Uuid& value);
  void Fill(std::string& value);
  void Fill(SharedBytes& value);
  void Fill(wire::Records& value);

  template <class T>
  void FillNullable(std::string_view field, wire::Null null, std::optional<T>& value) {
    value.reset();
    if (null == wire::Null::kForbidden || !OneIn(3)) Fill(field, value.emplace());
  }
  template <class T, class FillOne>
  void FillArray(std::vector<T>& value, FillOne fill_one) {
    std::vector<T>(ArrayCount()).swap(value);
    for (std::size_t i = 0; i < value.size(); ++i) fill_one(value[i]);
  }
  template <class T, class FillOne>
  void FillNullableArray(wire::Null null, std::optional<std::vector<T>>& value, FillOne fill_one) {
    value.reset();
    if (null == wire::Null::kForbidden || !OneIn(4)) FillArray(value.emplace(), fill_one);
  }

 private:
  std::size_t ArrayCount() { return OneIn(40) ? 3 + Below(4) : Below(3); }
  std::size_t TextSize();
  std::string RandomBytes(std::size_t size);

  template <class T>
  struct Offers {
    std::map<std::string, std::vector<T>, std::less<>> by_field;
  };

  std::mt19937_64 engine_;
  std::tuple<Offers<std::int64_t>, Offers<std::string>, Offers<Uuid>, Offers<SharedBytes>,
             Offers<wire::Records>>
      offers_;
};

}  // namespace gneiss::protocol::testing
