// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "protocol/base/result.h"

namespace gneiss::server {

// Rules for the names of security settings, which may have a listener's prefix and behind it a SASL
// mechanism's: listener.name.internal.oauthbearer.sasl.jaas.config. Threads: any.

// Whether it is a setting of TLS or SASL.
bool IsSecurityKey(std::string_view name);

// Whether it is one that cannot change for a listener that exists.
bool IsReadOnlySecurityKey(std::string_view name);

// Whether only the broker's file may give it, also for a new listener: the URL of the keys of
// tokens, the JAAS file, and what is read-only and has no listener's prefix.
bool IsFileOnlySecurityKey(std::string_view name);

// Refuses an invalid value behind a mechanism's prefix, and Java classes that decide who is
// authenticated, and as whom: without their checks others could get in.
Status CheckSecuritySetting(std::string_view name, std::string_view value);

}  // namespace gneiss::server
