// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <pthread.h>

#include <string>
#include <string_view>

namespace gneiss {

// For profiles and debuggers. Linux keeps 15 bytes, and a new thread inherits its creator's name.
inline void NameThisThread(std::string_view name) {
  ::pthread_setname_np(::pthread_self(), std::string(name.substr(0, 15)).c_str());
}

}  // namespace gneiss
