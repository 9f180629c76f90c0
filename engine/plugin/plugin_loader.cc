// SPDX-License-Identifier: Apache-2.0
//
// libgneiss_rocksdb_plugin.so: whichever program links or preloads it can make what our OPTIONS
// files name. It does not link RocksDB, since two releases in one process end it before any of our
// code runs. It loads gneiss/plugin-rocksdb-MAJOR.MINOR.so for the release that the program has.
#include <dlfcn.h>
#include <link.h>

#include <cstdio>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

#include "engine/plugin/registration.h"

namespace {

using Registrar = decltype(&register_gneiss);

void Tell(const std::string& text) { std::fprintf(stderr, "gneiss plugin: %s\n", text.c_str()); }

// MAJOR.MINOR; empty if the program shows no RocksDB.
std::string ReleaseInProcess() {
  constexpr char kVersionSymbol[] = "_ZN7rocksdb23GetRocksVersionAsStringB5cxx11Eb";
  void* version = ::dlsym(RTLD_DEFAULT, kVersionSymbol);
  std::string library;  // one that was loaded with RTLD_LOCAL
  const auto visit = [](dl_phdr_info* loaded, std::size_t, void* found) {
    if (!std::string_view(loaded->dlpi_name).contains("/librocksdb")) return 0;
    *static_cast<std::string*>(found) = loaded->dlpi_name;
    return 1;
  };
  if (version == nullptr && ::dl_iterate_phdr(visit, &library) != 0) {
    if (void* const handle = ::dlopen(library.c_str(), RTLD_LAZY | RTLD_NOLOAD)) {
      version = ::dlsym(handle, kVersionSymbol);
    }
  }
  return version != nullptr ? reinterpret_cast<std::string (*)(bool)>(version)(/*with_patch=*/false)
                            : "";
}

Registrar Load() {
  std::string release = ReleaseInProcess();
  if (release.empty()) {
    release = GNEISS_PLUGIN_RELEASE;
    Tell("this program has not loaded RocksDB as a shared library. Only librocksdb " + release +
         " gets the plugin, and not a RocksDB that a program or binding has built in");
  }
  Dl_info own;
  if (::dladdr(reinterpret_cast<void*>(&Load), &own) == 0) return nullptr;
  std::error_code error;
  const std::filesystem::path file =
      std::filesystem::canonical(own.dli_fname, error)
          .replace_filename("gneiss/plugin-rocksdb-" + release + ".so");
  if (release != GNEISS_PLUGIN_RELEASE && !std::filesystem::exists(file, error)) {
    Tell("it was built for RocksDB " GNEISS_PLUGIN_RELEASE ", but this program has " + release +
         ", and goes on without it. Use gneiss-ldb, or build Gneiss with that RocksDB");
    return nullptr;
  }
  void* const part = ::dlopen(file.c_str(), RTLD_NOW | RTLD_LOCAL);
  void* const registrar = part != nullptr ? ::dlsym(part, "register_gneiss") : nullptr;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): glibc keeps the text for each thread
  if (registrar == nullptr) Tell(std::string("the program goes on without it: ") + ::dlerror());
  return reinterpret_cast<Registrar>(registrar);
}

Registrar Loaded() {
  static const Registrar kRegistrar = Load();
  return kRegistrar;
}

[[gnu::constructor]] void LoadAtStart() { Loaded(); }

}  // namespace

int register_gneiss(rocksdb::ObjectLibrary& library, const std::string& argument) {
  return Loaded() != nullptr ? Loaded()(library, argument) : 0;
}
