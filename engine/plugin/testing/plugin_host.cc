// SPDX-License-Identifier: Apache-2.0
//
// plugin_host STORE [LIBRARY]: a program that knows nothing of Gneiss. It loads a store's OPTIONS
// file, and prints the compaction filters that the file names. With LIBRARY it first adds that
// library's registrar to an ObjectRegistry of its own.
#include <dlfcn.h>
#include <rocksdb/compaction_filter.h>
#include <rocksdb/convenience.h>
#include <rocksdb/utilities/object_registry.h>
#include <rocksdb/utilities/options_util.h>

#include <iostream>
#include <string>
#include <vector>

int main(int argc, char** argv) {
  if (argc < 2) return 2;
  rocksdb::ConfigOptions config;
  config.ignore_unsupported_options = false;
  if (argc > 2) {
    void* const library = ::dlopen(argv[2], RTLD_NOW);
    void* const registrar = library != nullptr ? ::dlsym(library, "register_gneiss") : nullptr;
    if (registrar == nullptr) return 2;
    const auto own = config.registry->AddLibrary("gneiss");
    using Registrar = int (*)(rocksdb::ObjectLibrary&, const std::string&);
    std::cout << "registered " << own->Register(reinterpret_cast<Registrar>(registrar), "") << '\n';
  }
  rocksdb::DBOptions options;
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  const rocksdb::Status loaded = rocksdb::LoadLatestOptions(config, argv[1], &options, &families);
  if (!loaded.ok()) {
    std::cerr << loaded.ToString() << '\n';
    return 1;
  }
  for (const rocksdb::ColumnFamilyDescriptor& family : families) {
    const auto& filter = family.options.compaction_filter_factory;
    if (filter != nullptr) std::cout << family.name << ' ' << filter->Name() << '\n';
  }
  return 0;
}
