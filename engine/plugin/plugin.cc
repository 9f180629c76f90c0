// SPDX-License-Identifier: Apache-2.0
//
// The part of the plugin that is built for one release of RocksDB; plugin_loader.cc loads it.
#include "engine/plugin/registration.h"

namespace {

[[gnu::constructor]] void Register() { register_gneiss(*rocksdb::ObjectLibrary::Default(), ""); }

}  // namespace
