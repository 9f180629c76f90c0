// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <dlfcn.h>

#include "protocol/base/result.h"

namespace gneiss::server {

// The base of a table of functions from a library that only one feature needs. It stays loaded.
class SharedLibrary {
 public:
  SharedLibrary(const char* file, const char* if_missing)
      : handle_(::dlopen(file, RTLD_NOW | RTLD_LOCAL)), if_missing_(if_missing) {}

  // OK if all functions were found.
  Status Check() const {
    if (is_complete_) return {};
    return Fail(Errc::kInvalidArgument, if_missing_);
  }

 protected:
  template <class Function>
  Function* Find(const char* name) {
    void* const found = handle_ != nullptr ? ::dlsym(handle_, name) : nullptr;
    is_complete_ = is_complete_ && found != nullptr;
    return reinterpret_cast<Function*>(found);
  }

 private:
  void* const handle_;
  const char* const if_missing_;
  bool is_complete_ = true;
};

#define GNEISS_LIBRARY_FUNCTION(member, name) \
  decltype(name)* const member = Find<decltype(name)>(#name)

}  // namespace gneiss::server
