// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace gneiss::server {

// From here on what is logged goes to stderr with one line for each message: line ends and escape
// codes within it are spelled out. So whoever names a group, or writes a settings file, cannot add
// lines of their own to the log or colour a terminal.
// Does nothing if the flags of glog send the log elsewhere, or coloured. Call it once, before there
// are other threads.
void LogMessagesOnOneLine();
// In its place: each message goes to stderr as a JSON object, whatever the flags of glog say.
void LogMessagesAsJson();

// For lines that are printed at every log level and have no prefix as text. Threads: any.
void PrintToStderr(std::string_view level, std::string_view lines);

}  // namespace gneiss::server
