// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// Aborts upstream's open transactions in a former cache or mirror that this broker leads: their
// markers will never be copied, so read_committed consumers would wait for ever. To be called
// before clients can find `partition`. `before` is its previous entry if that led too, or null.
void AbortCopiedTransactions(const Partition& partition, const Partition* before);

}  // namespace gneiss::server
