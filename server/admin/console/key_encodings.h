// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <utility>

#include "server/admin/console/console_routes.h"
#include "server/admin/console/record_filter.h"

namespace gneiss::server::console {

// KeyEncodings finds the bytes under which a key, as a user writes it, may be stored. The key index
// knows only those. Threads: the request's.
class KeyEncodings {
 public:
  // Starts with the forms that need no schema, the literal one first. The request's `key_format`
  // says how `text` is written.
  static Result<KeyEncodings> Parse(const ConsoleRequest& request, const std::string& text);

  // The versions of TOPIC-key.
  void AddVersionsOfSubject(const TopicImage& topic);
  // Serializes the key like that of each partition's newest record, with each version of its
  // subject. This covers the other subject name strategies, schema ids in headers, and Protobuf
  // messages other than the first.
  void AddSchemasInUse(const TopicImage& topic);

  const KeyForms& forms() const { return forms_; }
  // False if the key may be stored in yet another form, which only a scan finds.
  bool is_complete() const { return is_complete_ && status_.has_value(); }
  // An error if schemas or records could not be read.
  const Status& status() const { return status_; }

 private:
  KeyEncodings(const ConsoleRequest& request, std::string text, FieldFormat format)
      : request_(&request), text_(std::move(text)), format_(format) {}

  void AddStored(std::string bytes);
  void AddGuesses();
  void AddVersions(const std::string& name, std::string_view message);
  void AddLike(const TopicImage& topic, const records::RecordView& record, const DecodedField& key);
  std::vector<std::string> PayloadsFor(const registry::Schema& schema, std::string_view message);

  const ConsoleRequest* request_;
  std::string text_;
  FieldFormat format_;
  KeyForms forms_;
  std::set<std::pair<std::string, std::string>> added_;  // subjects and messages
  bool has_schemas_ = false;
  bool is_complete_ = true;
  Status status_;
};

}  // namespace gneiss::server::console
