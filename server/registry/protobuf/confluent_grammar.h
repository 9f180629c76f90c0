// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <google/protobuf/message.h>
#include <optional>
#include <string>
#include <string_view>

// What Confluent's registry accepts or writes, and libprotobuf's parser rejects.
namespace gneiss::registry::protobuf {

// Escapes NUL in strings, drops empty oneof and extend blocks, and disguises names that have a
// hyphen or begin with a digit.
std::string ToProtocGrammar(std::string_view text);
// Undo the disguise.
void RestoreNames(std::string& text);
void RestoreNames(google::protobuf::Message& descriptor);

// Confluent stores the default of a bytes field without quotes and escapes.
std::string QuoteBytesDefaults(std::string_view stored);
// It reads the escape \376 as the character U+00FE. None if `canonical` has no such escape.
std::optional<std::string> WithLatin1Characters(std::string_view canonical);

}  // namespace gneiss::registry::protobuf
