// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/tools/options.h"

namespace gneiss::tools {

// Kafka's command line tools, each as its Java original: the same options, the same lines on stdout
// and the same exit code, which is returned or thrown as Exit. A Failure that a tool lets through
// is for main to report.
int RunAcls(const Arguments& arguments);
int RunBackup(const Arguments& arguments);
int RunBrokerApiVersions(const Arguments& arguments);
int RunCluster(const Arguments& arguments);
int RunConfigs(const Arguments& arguments);
int RunConsoleConsumer(const Arguments& arguments);
int RunConsoleProducer(const Arguments& arguments);
int RunConsoleShareConsumer(const Arguments& arguments);
int RunConsumerGroups(const Arguments& arguments);
int RunConsumerPerfTest(const Arguments& arguments);
int RunDeadLetters(const Arguments& arguments);
int RunDeleteRecords(const Arguments& arguments);
int RunExport(const Arguments& arguments);
int RunFeatures(const Arguments& arguments);
int RunGetOffsets(const Arguments& arguments);
int RunGroups(const Arguments& arguments);
int RunLeaderElection(const Arguments& arguments);
int RunLogDirs(const Arguments& arguments);
int RunMetadataQuorum(const Arguments& arguments);
int RunProducerPerfTest(const Arguments& arguments);
int RunReassignPartitions(const Arguments& arguments);
int RunShareGroups(const Arguments& arguments);
int RunStorage(const Arguments& arguments);
int RunStreamsApplicationReset(const Arguments& arguments);
int RunStreamsGroups(const Arguments& arguments);
int RunTopics(const Arguments& arguments);
int RunTransactions(const Arguments& arguments);

}  // namespace gneiss::tools
