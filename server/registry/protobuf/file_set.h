// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <list>
#include <map>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/registry/protobuf/proto_file.h"

namespace gneiss::registry::protobuf {

// Linked files and their symbols. As in Confluent's registry, a file sees the symbols of all files
// before it, imported or not.
// Threads: any, after the last Add.
class FileSet {
 public:
  struct Symbol {
    std::string_view full_name{};
    const ProtoFile* file = nullptr;
    const Message* message = nullptr;
    const Enum* enumeration = nullptr;
    const Field* extension = nullptr;
  };

  explicit FileSet(const FileSet* base) : base_(base) {}
  FileSet(const FileSet&) = delete;
  FileSet& operator=(const FileSet&) = delete;

  // Resolves the file's type names. Its symbols hide earlier ones of the same name.
  Status Add(std::string_view path, ProtoFile unlinked);

  const ProtoFile& last() const { return files_.back(); }
  const ProtoFile* FindFile(std::string_view path) const;
  // These search `scope`, then the scopes around it.
  const Symbol* FindType(std::string_view name, std::string_view scope = {}) const;
  const Symbol* FindExtension(std::string_view name, std::string_view scope) const;

 private:
  using Symbols = std::map<std::string, Symbol, std::less<>>;

  const Symbol* Find(Symbols FileSet::* table, std::string_view name, std::string_view scope) const;
  Status Define(Symbols& table, const std::string& full_name, Symbol symbol);
  Status DefineMembers(Message& message);
  Status Resolve(TypeReference& type, std::string_view scope, std::string_view user) const;
  Status Link(Field& field, const Message& scope) const;
  Status Link(Message& message) const;

  const FileSet* base_;
  std::list<ProtoFile> files_;
  Symbols types_;
  Symbols extensions_;
};

}  // namespace gneiss::registry::protobuf
