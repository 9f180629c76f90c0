// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

// The bounds on what clients can make the server do, each with its reason. Kafka's own bounds
// (socket.request.max.bytes, connections.max.idle.ms, ...) are in BrokerConfig.
namespace gneiss::server::limits {

// --- request frames ---

// What one read of an idle connection can take: most requests fit whole, size prefix included.
inline constexpr std::size_t kReadAheadBytes = 4096;

// A frame is charged to the memory budget as it arrives, from this step on, doubling: a thousand
// peers that announce 100 MB and send nothing cost 64 MB of budget, and no memory.
inline constexpr std::size_t kFrameChargeStep = std::size_t{64} << 10;

// Up to this size (a producer's usual largest batch) a frame's buffer is allocated whole, since
// untouched pages cost nothing; above it the buffer doubles with what has arrived.
inline constexpr std::size_t kFrameWholeBytesMax = std::size_t{1} << 20;

// Frames in memory, over all connections, unless queued.max.request.bytes says otherwise. Five of
// the largest requests, or the usual 1 MB batch of 500 producers at once.
inline constexpr std::size_t kRequestMemoryBytes = std::size_t{512} << 20;

// While somebody waits for memory, the frame that has been arriving for longest, and for this long,
// is given up with its connection: a few peers that stop in the middle of large frames must not
// starve the rest. How often that is looked at, on each loop.
inline constexpr std::chrono::seconds kFrameReadMax{10};
inline constexpr std::chrono::seconds kSweepInterval{2};

// How often a connection that waits for memory looks again, and how long nobody may get through
// before it is cut: its request may be larger than all that the process has left.
inline constexpr std::chrono::milliseconds kMemoryPollInterval{10};
inline constexpr std::chrono::seconds kMemoryWaitMax{30};

// --- requests in flight and responses ---

// Produces of one connection whose order is fixed but which are not committed yet. librdkafka and
// the Java producer keep at most 5 (idempotent) or a few dozen in flight.
inline constexpr std::size_t kProducesInFlightMax = 64;

// Their frames together, unless a single one is larger. It does for four fsyncs' worth of records:
// while one is under way the next ones are there.
inline constexpr std::size_t kProduceBytesInFlightMax = std::size_t{32} << 20;

// A connection starts no further request while this much of its answers is not written yet.
inline constexpr std::size_t kResponseFragmentsQueuedMax = 1024;
inline constexpr std::size_t kResponseBytesQueuedMax = std::size_t{1} << 20;

// A fetch response pins what it lies in: mapped files, which cost disk space once they are deleted,
// and memtables. How often it is looked at whether a peer takes its responses. Who reads steadily
// is served from there, however long it takes: all of these bytes at least from one look to the
// next, which is 6 KB/s. Others, and those with little left, get the rest from a copy. Who has
// taken nothing is cut when the copies of all connections together would be larger than this.
inline constexpr std::chrono::seconds kResponsePinnedMax{10};
// While nobody needs its memory, it has so many of these periods: more than clients' timeouts.
inline constexpr int kStalledPeriodsMax = 12;
inline constexpr std::size_t kSteadyReaderBytes = std::size_t{64} << 10;
inline constexpr std::size_t kRestCopiedMax = std::size_t{4} << 20;
inline constexpr std::size_t kResponseCopyBytes = std::size_t{256} << 20;

// What an answer takes in memory when its request may repeat names: as much as the largest request.
// To describe 10 000 groups of ten members takes half of it.
inline constexpr std::size_t kAnswerBytesMax = std::size_t{100} << 20;
// Offsets that are looked up at once, each with up to 4 KB of the client's own, to count them by.
inline constexpr std::size_t kOffsetsPerLookup = 1000;

// Batches of one Produce that are checked upon the event loop. A hop to a storage thread and back
// costs 50 us of CPU on a virtual machine; checking 1 MB of 1 KB records takes 30 us, 64 KB of lz4
// or zstd (unpacked: 256 KB at most) 70 to 150. What unpacks to more is begun again on a thread.
inline constexpr std::size_t kValidatedBytesOnLoopMax = std::size_t{1} << 20;
inline constexpr std::size_t kCompressedBytesOnLoopMax = std::size_t{64} << 10;  // lz4, snappy: 2x
inline constexpr std::size_t kUnpackedBytesOnLoopMax = std::size_t{256} << 10;   // of one batch
inline constexpr std::size_t kRequestUnpackedBytesOnLoopMax = std::size_t{1} << 20;

// A fetch reads at most this much upon its event loop, a matter of a millisecond when the batches
// are small; the rest waits for the next fetch or, if it was nothing yet, for a reader thread.
inline constexpr std::size_t kFetchBytesOnLoopMax = std::size_t{8} << 20;

// So long after they were read, records are taken to be in memory still.
inline constexpr std::chrono::milliseconds kStaysInPageCache{200};

// A fetch waits so long for a disk, and then responds with what its other partitions have.
inline constexpr std::chrono::milliseconds kConsumerDiskPatience{250}, kFollowerDiskPatience{10};
// One that has nothing else checks this often whether the partitions have another leader.
inline constexpr std::chrono::milliseconds kDiskWaitPollInterval{100};

// Partitions with records in one fetch response: each pins an iterator. The others get their turn
// with the next fetch, since sessions put partitions that were served last.
inline constexpr std::size_t kFetchViewsMax = 1000;

// Partitions in all fetch sessions together, 200 bytes each: a hundred consumers of all of 10 000.
// Beyond that clients get no session, and name all of their partitions each time.
inline constexpr std::size_t kFetchSessionPartitionsMax = 1'000'000;

// What is encrypted before it is sent: a second copy, which should still be in the cache then.
inline constexpr std::size_t kTlsBytesPerWrite = std::size_t{256} << 10;

// --- what an event loop does at a stretch ---

// A connection reads and writes so much before the others of its loop have their turn.
inline constexpr std::size_t kBytesPerLoopTurn = std::size_t{1} << 20;

// Requests that take longer than a few milliseconds are served by work loops. A hop there and back
// costs 50 us of CPU. Larger frames go there at once: 1000 partitions, or as many as 3500 names.
inline constexpr std::size_t kFrameBytesOnLoopMax = std::size_t{32} << 10;
// Those that ask for much in few words, when they have come to so many partitions, groups, settings
// or the like, of a microsecond each at most. They are begun again there.
inline constexpr std::size_t kElementsOnLoopMax = 2000;
// And the next of its kind from a connection whose last one took longer than this.
inline constexpr std::chrono::milliseconds kLoopStretchMax{5};

// One work loop has the frames above this size to itself.
inline constexpr std::size_t kLargestFrameBytes = std::size_t{1} << 20;

// Storage threads are shared too: who has much for them to do lets others in between.
inline constexpr std::chrono::milliseconds kStorageTurn{10};

// --- clients that nobody knows yet ---

// How long a connection has for its TLS handshake and its authentication together, unless
// connections.max.idle.ms is less.
inline constexpr std::chrono::seconds kAuthenticationMax{60};

// How often it is looked whether the files with a listener's certificates and users have changed;
// with the first connection that comes after.
inline constexpr std::chrono::seconds kCertificateCheckInterval{1};

// --- threads, start and stop ---

inline constexpr std::size_t kEventLoopsMax = 128;
inline constexpr std::size_t kIoThreadsMax = 256;
inline constexpr std::chrono::seconds kStopTimeout{20};  // then the stop is reported as unclean

// What a clean stop plans for closing the engine. Docker kills a container 10 s after SIGTERM.
inline constexpr std::chrono::seconds kEngineCloseMax{3};
inline constexpr std::chrono::milliseconds kAcceptRetryInterval{100};  // out of descriptors

// What a connection has left for the answers to its last requests when its listener is taken away:
// the change itself may have come by it, and fetches that wait for records would take any time.
inline constexpr std::chrono::seconds kRetiredConnectionMax{1};

// The same when its client sends nothing more. A client that only says so waits for its answers;
// one that has closed its socket looks alike, and its fetches, too, would take any time.
inline constexpr std::chrono::seconds kEndedInputMax{30};

// How often it is looked whether a burst of requests is over, and how few requests in that time are
// calm: a dozen waiting consumers poll this often.
inline constexpr std::chrono::seconds kIdleTrimInterval{5};
inline constexpr std::uint64_t kIdleTrimRequestsMax = 200;

// --- the HTTP port ---

// Scrapers and operators, not clients. Headers and bodies of what they send are short; a peer that
// takes longer than this to send a request or to take an answer is cut.
inline constexpr int kHttpConnectionsMax = 32;
// Requests with credentials, which take time to check and pause when they are wrong, have places of
// their own: they must not keep health checks out.
inline constexpr int kHttpAuthenticationsMax = 64;
inline constexpr std::uint32_t kHttpHeaderBytesMax = 16384;
inline constexpr std::uint32_t kHttpBodyBytesMax = 65536;  // unless the route has its own limit
inline constexpr std::chrono::seconds kHttpTimeout{30};
// How much of a rejected body is discarded before closing, so that the client sees the response.
inline constexpr std::size_t kHttpLingerBytesMax = std::size_t{16} << 20;
// A streamed response without data holds no thread, and is polled this often.
inline constexpr std::chrono::milliseconds kHttpStreamPollInterval{50};
// One for a snapshot, which may take minutes to another volume, and one for what must not wait for
// it.
inline constexpr std::size_t kHttpThreads = 2;
// The console has threads and connection slots of its own, so it delays no probe and no scrape.
inline constexpr std::size_t kHttpInteractiveThreads = 4;
inline constexpr int kHttpInteractiveRequestsMax = 32;  // running or queued; more get 503
// A broker's port also serves applications. These requests have threads of their own, and leave
// kHttpConnectionsMax connections to the others.
inline constexpr int kHttpBrokerConnectionsMax = 1100;
inline constexpr std::size_t kHttpApplicationThreads = 8;
inline constexpr std::chrono::seconds kHistoryWaitMax{5};
inline constexpr std::int32_t kHistoryRecordsMax = 10'000;   // of a page
inline constexpr std::size_t kHistoryPageBytes = 512 << 10;  // its last record may exceed them

// Partitions that have metrics of their own, the first by name: a scrape of 10 000 would be 3 MB.
inline constexpr std::size_t kMetricPartitionsMax = 1000;
// Likewise topics, groups, and the partitions in which groups have a lag.
inline constexpr std::size_t kMetricTopicsMax = 1000;
inline constexpr std::size_t kMetricGroupsMax = 500;
inline constexpr std::size_t kMetricGroupPartitionsMax = 1000;
// Open transactions, those that have been open for longest.
inline constexpr std::size_t kMetricTransactionsMax = 100;
// Partitions are named with the transaction that has held up their consumers for at least so long.
inline constexpr std::chrono::milliseconds kMetricHeldMin{10'000};
// For so long a scrape reads records to tell the age of what groups have not consumed; in cold
// files each takes milliseconds.
inline constexpr std::chrono::seconds kMetricLagReadMax{1};
// An event loop that does not answer a scrape in this time is shown as lagging by it.
inline constexpr std::chrono::seconds kLoopLagMax{1};

// --- metrics that clients push (KIP-714) ---

// Client instances whose grant is remembered, 300 bytes each; Kafka's bound too. A client that was
// forgotten asks again.
inline constexpr std::size_t kTelemetryInstancesMax = 16384;
// Numbers of clients on the metrics page: 300 bytes each. The Java producer has some 80 of its own.
inline constexpr std::size_t kTelemetrySeriesMax = 2000;
inline constexpr std::size_t kTelemetryPointsPerPushMax = 2000;
// What a push, of telemetry.max.bytes at most, may unpack to.
inline constexpr std::size_t kTelemetryUnpackedBytesMax = std::size_t{16} << 20;

// --- the log ---

// Lines about connections that were closed for cause, per interval; further ones are counted.
inline constexpr int kComplaintsPerInterval = 20;
inline constexpr std::chrono::seconds kComplaintInterval{10};

// --- transactions ---

// For so long a start waits until the transactions whose end was decided have ended in all
// partitions. It takes milliseconds, unless a disk is full.
inline constexpr std::chrono::seconds kTransactionSettleMax{2};

// --- other nodes of a cluster ---

// A broker that stops hands leadership over, as long as this at most.
inline constexpr std::chrono::seconds kLeaveMax{30};

// Calls to the controller that wait for one of the threads that make them. Each is a request of a
// client, which sends no other before it is answered.
inline constexpr int kForwardingThreads = 2;
inline constexpr std::size_t kForwardedCallsMax = 1000;

// Calls that wait for another broker: transactions that begin or end, many in one call.
inline constexpr std::size_t kPeerCallsMax = 1000;
inline constexpr std::size_t kAskedPerPeerCallMax = 1000;
// For so long a broker may take to accept a connection, and a connection is kept for the next call.
inline constexpr std::chrono::seconds kPeerConnectMax{5};
inline constexpr std::chrono::seconds kPeerIdleMax{60};

// --- groups ---

// Groups, and subscriptions of metrics, whose settings one DescribeConfigs tells. They need not
// exist, so a request could name millions; each makes up to 3 KB of answer.
inline constexpr std::size_t kGroupsDescribedMax = 10'000;

// The regular expression of a subscription: as long as the key of its record can be, and what its
// program and the work of matching may take. Expressions of clients are a hundred bytes; each is
// compiled when it is checked and when it is resolved, and not kept.
inline constexpr std::size_t kTopicPatternBytesMax = 32767;
inline constexpr std::int64_t kTopicPatternMemoryMax = std::int64_t{8} << 20;

// A batch for a topic with conditional append, delayed delivery or order by key. Every replica must
// be able to hold it decompressed and to hash its keys, or it would block all later records.
inline constexpr std::int32_t kEventBatchBytesMax = 8 << 20;
inline constexpr std::int32_t kEventBatchRecordsMax = 65'536;

}  // namespace gneiss::server::limits
