// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "server/base/host_port.h"
#include "server/base/security_protocol.h"
#include "server/config/adopted_defaults.h"
#include "server/config/authorizer_config.h"
#include "server/config/replica_fetch_settings.h"
#include "server/metadata/scram_credential.h"
#include "server/metadata/topic_config.h"

namespace gneiss::server {

struct ListenerConfig {
  std::string name;  // "PLAINTEXT", or a name of listener.security.protocol.map
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  std::string host;        // empty: every interface
  std::uint16_t port = 0;  // 0: the system picks
};

// What single listeners may take in, of what the broker may.
struct ListenerLimits {
  std::int32_t connections = 2'147'483'647;
  std::int32_t connection_creation_rate = 2'147'483'647;  // per second
};

// Tokens that clients log in with in the place of their owners (KIP-48).
struct DelegationTokenConfig {
  std::string secret_key;  // what is secret of them follows from it; empty: there are none
  std::chrono::milliseconds lifetime_max{std::chrono::hours(24 * 7)};
  std::chrono::milliseconds renewal{std::chrono::hours(24)};  // how long one lives if not prolonged
  std::chrono::milliseconds expiry_check_interval{std::chrono::hours(1)};
};

// Whether a group goes over from the classic protocol to the new one, or back, when a member that
// speaks the other joins (KIP-848).
enum class GroupMigrationPolicy { kDisabled, kUpgrade, kDowngrade, kBidirectional };

// How a member of a cluster works with the controllers, who decide for it.
struct QuorumConfig {
  std::vector<HostPort> servers;        // at least one
  std::map<BrokerId, HostPort> voters;  // of a static quorum
  std::string listener_name;            // theirs; its settings are those of our connections
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  std::chrono::milliseconds heartbeat_interval{2000};
  std::chrono::milliseconds session_timeout{9000};  // the controllers' own counts
  std::chrono::milliseconds registration_timeout{60'000};
};

// Where a controller with an empty directory takes the initial voter set from.
enum class InitialVoters {
  kListed,            // ControllerConfig::voters, which has this node
  kBootstrapServers,  // the nodes at QuorumConfig::servers, if this node is one of them
  kNone,              // it never bootstraps a quorum: it joins the one at QuorumConfig::servers
};

// The controller role of a node in a Raft quorum.
struct ControllerConfig {
  std::vector<ListenerConfig> listeners;             // in the order of controller.listener.names
  std::vector<ListenerConfig> advertised_listeners;  // one for each of them
  InitialVoters initial_voters = InitialVoters::kListed;
  std::map<BrokerId, HostPort> voters;
  std::map<BrokerId, Uuid> initial_directory_ids;  // of those that are listed with one
  bool auto_join = false;                          // a node outside the voter set asks to be added
  std::chrono::milliseconds election_timeout{1000};
  std::chrono::milliseconds request_timeout{2000};
  bool auto_leader_rebalance = true;
  std::chrono::seconds leader_imbalance_check_interval{300};
  std::chrono::milliseconds unclean_leader_election_interval{300'000};
  // The feature levels of a new cluster. Those not named have the default of its metadata.version.
  std::map<std::string, std::int16_t> bootstrap_features;
};

// BrokerConfig is what flags and server.properties say, parsed and checked. It does not change
// while the broker runs; dynamic changes are in the MetadataImage and win over it
// (ResolveBrokerConfig).
// Defaults are Kafka 4.4's unless a comment says why not.
struct BrokerConfig {
  BrokerId node_id{1};
  std::optional<std::string> rack;
  std::optional<QuorumConfig> quorum;          // none: this node runs alone and decides for itself
  std::optional<ControllerConfig> controller;  // only with `quorum`: this node is in it
  bool has_broker_role = true;                 // false: `listeners` is empty
  std::vector<ListenerConfig> listeners{
      {"PLAINTEXT", SecurityProtocol::kPlaintext, "127.0.0.1", 9092}};
  std::vector<ListenerConfig> advertised_listeners;  // empty: the connection's own local address
  std::string inter_broker_listener = "PLAINTEXT";
  std::vector<std::filesystem::path> log_dirs{"./gneiss-data"};
  std::optional<std::filesystem::path> metadata_log_dir;
  std::filesystem::path metadata_dir() const { return metadata_log_dir.value_or(log_dirs.front()); }
  std::int64_t metadata_log_max_record_bytes_between_snapshots = 20'971'520;
  std::chrono::milliseconds metadata_log_max_snapshot_interval{3'600'000};  // 0: none

  bool auto_create_topics = true;
  bool delete_topics = true;
  std::int32_t num_partitions = 1;
  std::int16_t default_replication_factor = 1;
  std::int32_t offsets_topic_num_partitions = 50;
  std::int16_t offsets_topic_replication_factor = 3;  // in a cluster; one broker alone has 1
  std::int32_t offsets_topic_segment_bytes = 104'857'600;
  std::int32_t offset_metadata_max_bytes = 4096;
  std::chrono::milliseconds offsets_commit_timeout{5000};  // also of all else that groups write
  std::chrono::minutes offsets_retention{10080};
  std::chrono::milliseconds offsets_retention_check_interval{600'000};
  std::chrono::milliseconds group_initial_rebalance_delay{3000};
  std::chrono::milliseconds group_min_session_timeout{6000};
  std::chrono::milliseconds group_max_session_timeout{1'800'000};
  std::int32_t group_max_size = 2'147'483'647;
  std::int32_t group_consumer_max_size = 2'147'483'647;
  std::vector<std::string> group_consumer_assignors{"uniform", "range"};  // the default one first
  GroupMigrationPolicy group_consumer_migration_policy = GroupMigrationPolicy::kBidirectional;
  std::int32_t share_state_topic_num_partitions = 50;
  std::int16_t share_state_topic_replication_factor = 3;
  std::int32_t share_state_topic_min_isr = 2;
  std::int32_t share_state_topic_segment_bytes = 104'857'600;
  std::chrono::milliseconds share_coordinator_write_timeout{5000};
  std::int32_t transaction_topic_num_partitions = 50;
  std::int16_t transaction_topic_replication_factor = 3;  // in a cluster, as its min.isr
  std::int32_t transaction_topic_min_isr = 2;
  std::int32_t transaction_topic_segment_bytes = 104'857'600;
  std::chrono::milliseconds transaction_max_timeout{900'000};
  std::chrono::milliseconds transaction_abort_interval{10'000};  // looks for those that are late
  std::chrono::milliseconds transaction_expiry_interval{3'600'000};  // and for idle ids
  std::chrono::milliseconds transactional_id_expiration{std::chrono::hours(24 * 7)};
  // How long a call waits within the broker while the transaction before is being ended.
  std::chrono::milliseconds transaction_wait_max{100};
  std::int32_t fetch_max_bytes = 57'671'680;
  std::chrono::milliseconds replica_lag_time_max{30'000};  // then it is not in sync any more
  std::int32_t socket_request_max_bytes = 104'857'600;
  std::int32_t socket_listen_backlog = 50;
  std::int32_t socket_send_buffer_bytes = 102'400;
  std::int32_t socket_receive_buffer_bytes = 102'400;
  std::chrono::milliseconds connections_max_idle{600'000};
  std::chrono::milliseconds failed_login_delay{100};
  std::int32_t max_connections = 2'147'483'647;
  std::int32_t max_connections_per_ip = 2'147'483'647;
  std::map<std::string, std::int32_t> max_connections_per_ip_overrides;
  std::int32_t max_connection_creation_rate = 2'147'483'647;  // per second
  std::map<std::string, ListenerLimits> listener_limits;      // by the listener's name
  std::int64_t queued_max_request_bytes = -1;
  std::optional<std::int64_t> memory_max_bytes;  // none: server/broker/memory_plan.h
  std::int32_t quota_window_num = 11;
  std::chrono::seconds quota_window_size{1};
  std::int32_t controller_quota_window_num = 11;
  std::chrono::seconds controller_quota_window_size{1};
  std::int32_t replication_quota_window_num = 11;
  std::chrono::seconds replication_quota_window_size{1};
  std::int32_t max_incremental_fetch_session_cache_slots = 1000;
  std::int32_t max_request_partition_size_limit = 2000;
  std::int32_t telemetry_max_bytes = 1'048'576;
  std::chrono::milliseconds log_retention_check_interval{300'000};
  bool log_cleaner_enable = true;
  std::int32_t log_cleaner_threads = 1;
  std::int64_t log_cleaner_dedupe_buffer_bytes = 134'217'728;
  double log_cleaner_io_max_bytes_per_second = 1.7976931348623157e308;
  std::chrono::milliseconds log_cleaner_backoff{15'000};

  ReplicaFetchSettings replica_fetch;
  AuthorizerConfig authorizer;
  DelegationTokenConfig delegation_tokens;

  // Who can log in from the first start on, and the id that the cluster gets then, if it is not to
  // be a random one. Later starts look at the users only if nobody could log in without them.
  std::vector<ScramUser> first_scram_users;
  std::string first_cluster_id;

  // Of a container: the address that connections have which come by a published port of the machine
  // around it. Without advertised.listeners such clients are told localhost. Empty: nobody is.
  std::string host_gateway;
  // It runs in a container outside Kubernetes, where other machines reach only published ports.
  bool has_private_network = false;

  // Every property that was given, as text, for DescribeConfigs (source: static file).
  ConfigMap static_values;
  // Those of TLS and SASL that come from config.providers, as they were given: "${directory:...}".
  ConfigMap provided_values;
  // Shared by its copies, and never null. It has no setting of static_values.
  std::shared_ptr<AdoptedDefaults> adopted = std::make_shared<AdoptedDefaults>();
};

}  // namespace gneiss::server
