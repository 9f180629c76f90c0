// SPDX-License-Identifier: Apache-2.0
#include "server/base/address_text.h"

#include <charconv>
#include <cstddef>

#include "server/base/text.h"

namespace gneiss::server {

asio::ip::address Unmapped(const asio::ip::address& address) {
  if (address.is_v6() && address.to_v6().is_v4_mapped()) {
    return asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6());
  }
  return address;
}

std::string JavaAddress(const asio::ip::address& address) {
  if (address.is_v4()) return "/" + address.to_string();
  const asio::ip::address_v6::bytes_type bytes = address.to_v6().to_bytes();
  std::string text;
  for (std::size_t i = 0; i < bytes.size(); i += 2) {
    char group[4];
    const int value = bytes[i] << 8 | bytes[i + 1];
    const auto end = std::to_chars(group, group + sizeof group, value, 16).ptr;
    text += i == 0 ? '/' : ':';
    text.append(group, end);
  }
  return text;
}

bool IsLoopbackHost(const std::string& host) {
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(host, error);
  return error ? EqualsIgnoringCase(host, "localhost") : Unmapped(address).is_loopback();
}

std::optional<std::string> PlainAddress(const std::string& text) {
  boost::system::error_code error;
  const asio::ip::address address = asio::ip::make_address(text, error);
  if (error) return std::nullopt;
  return Unmapped(address).to_string();
}

}  // namespace gneiss::server
