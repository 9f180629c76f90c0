// SPDX-License-Identifier: Apache-2.0
#include <string>

// Cold libraries have unoptimized copies of the members that optimized code inlines. The program
// would export those, and RocksDB would call them in place of libstdc++'s.
template class std::basic_string<char>;
