// SPDX-License-Identifier: Apache-2.0
package shim;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.io.File;
import java.io.IOException;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCache;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.metadata.*;
import org.apache.kafka.metadata.authorizer.*;
import org.apache.kafka.security.CredentialProvider;
import org.apache.kafka.server.authorizer.*;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import scala.Option;

/**
 * What tests ask a server object, mostly to wait for something, answered from the metadata log and
 * by requests. See Hollow.
 */
final class StandIns {
  public static class Server {
    final Node node;

    Server(Node node) {
      this.node = node;
    }
    public void startup() throws Exception {
      node.start();
    }
    public void awaitShutdown() {}
    public boolean isShutdown() {
      return !node.isRunning();
    }
    public Object config() {
      return node.config;
    }
    public Object sharedServer() {
      return node;
    }
    public Object raftManager() {
      return node.raftManager();
    }
    public String clusterId() {
      return node.metaPropsEnsemble().clusterId().get();
    }
    public Object socketServer() {
      return this;
    }
    public int boundPort(ListenerName listener) {
      return node.ports.get(listener.value());
    }

    public void shutdown() throws Exception {
      boolean isTearDown = Thread.currentThread().getName().startsWith("kafka-cluster-test-kit");
      if (node.isBroker && node.isController && node.cluster.nodes.size() > 1) {
        if (!isTearDown)
          throw node.job.notApplicable("internals: stops one role of a combined node");
        if (this instanceof Broker)
          return; // the other brokers still need the quorum
      }
      node.stop();
    }

    public Object metadataCache() {
      node.cluster.refresh();
      return node.cache;
    }

    public Option<?> authorizerPlugin() throws Exception {
      if (node.config.getString("authorizer.class.name").isEmpty())
        return Option.empty();
      return Option.apply(Plugin.wrapInstance(
          Hollow.of(Authorizer.class, new Acls(node.cluster)), null, "authorizer.class.name"));
    }
  }

  public static final class Controller extends Server {
    private final CompletableFuture<Integer> port = new CompletableFuture<>();

    Controller(Node node) {
      super(node);
    }
    public Object socketServerFirstBoundPortFuture() {
      return port;
    }
    public Object controller() {
      return this;
    }
    public Object findAllTopicIds() {
      return completedFuture(new HashMap<>(node.cluster.refresh().topics().topicNameToIdView()));
    }

    @Override
    public void startup() throws Exception {
      node.start();
      port.complete(node.ports.get(node.config.controllerListenerNames().get(0).toUpperCase()));
    }

    @Override
    public int boundPort(ListenerName listener) {
      if (node.job.isStandalone())
        throw node.job.notApplicable("nodes: uses the controller listener");
      return super.boundPort(listener);
    }

    public boolean isActive() {
      node.cluster.refresh();
      return node.cluster.leader == node.id;
    }

    public Object waitForReadyBrokers(int count) throws InterruptedException {
      while (node.cluster.refresh()
                 .cluster()
                 .brokers()
                 .values()
                 .stream()
                 .filter(broker -> !broker.fenced())
                 .count()
          < count)
        Thread.sleep(50);
      return completedFuture(null);
    }

    public Object findTopicIds(Object context, Collection<String> names) {
      Map<String, Uuid> known = node.cluster.refresh().topics().topicNameToIdView();
      Map<String, ResultOrError<Uuid>> found = new HashMap<>();
      for (String name : names)
        found.put(name,
            known.containsKey(name) ? ResultOrError.of(known.get(name))
                                    : new ResultOrError<>(Errors.UNKNOWN_TOPIC_OR_PARTITION, name));
      return completedFuture(found);
    }
  }

  public static final class Broker extends Server {
    Broker(Node node) {
      super(node);
    }
    public Object brokerState() {
      return node.isRunning()    ? BrokerState.RUNNING
          : node.ports.isEmpty() ? BrokerState.NOT_RUNNING
                                 : BrokerState.SHUTTING_DOWN;
    }

    // One object plays all parts of the broker.
    public Object dataPlaneRequestProcessor() {
      return this;
    }
    public Object lifecycleManager() {
      return this;
    }
    public Object groupCoordinator() {
      return this;
    }
    public Object groupConfigManager() {
      return this;
    }
    public Object replicaManager() {
      return this;
    }
    public Object logManager() {
      return this;
    }

    public int brokerId() {
      return node.id;
    }
    public long brokerEpoch() {
      return node.cluster.refresh().cluster().brokerEpoch(node.id);
    }
    public Object liveLogDirs() {
      return node.config.logDirs().stream().map(File::new).toList();
    }
    public Object getLog(TopicPartition partition) throws Exception {
      return getLog(partition, false);
    }
    public Object localLog(TopicPartition partition) throws Exception {
      return Option.apply(getLog(partition, false).orElse(null));
    }
    public Object localLogOrException(TopicPartition partition) throws Exception {
      return getLog(partition, false).orElseThrow();
    }

    public boolean isConsumerGroupProtocolEnabled() {
      return node.config.getList("group.coordinator.rebalance.protocols").contains("consumer")
          && node.cluster.refresh().features().finalizedVersions().getOrDefault(
                 "group.version", (short) 0)
          > 0;
    }

    public Object groupMetadataTopicConfigs() {
      return new HashMap<>(Map.of("cleanup.policy", "compact", "compression.type", "producer",
          "segment.bytes", "" + node.config.getInt("offsets.topic.segment.bytes")));
    }

    public Object groupConfig(String group) {
      Properties configs = node.cluster.refresh().configs().configProperties(
          new ConfigResource(ConfigResource.Type.GROUP, group));
      return configs.isEmpty() ? Optional.empty() : Optional.of(new GroupConfig(configs));
    }

    public DelegationTokenCache tokenCache() {
      DelegationTokenCache tokens = new DelegationTokenCache(ScramMechanism.mechanismNames());
      node.cluster.refresh().delegationTokens().tokens().forEach(
          (id, token) -> tokens.addToken(id, token.tokenInformation()));
      return tokens;
    }

    public Object credentialProvider() {
      CredentialProvider provider =
          new CredentialProvider(ScramMechanism.mechanismNames(), tokenCache());
      node.cluster.refresh().scram().mechanisms().forEach(
          (mechanism, users)
              -> users.forEach(
                  (user, data) -> provider.updateCredential(mechanism, user, data.toCredential())));
      return provider;
    }

    public Optional<?> getLog(TopicPartition partition, boolean isFuture) throws Exception {
      Log log = new Log(node, partition, isFuture);
      return log.parentDir() == null ? Optional.empty()
                                     : Optional.of(Hollow.of(UnifiedLog.class, log));
    }

    public Option<?> onlinePartition(TopicPartition partition) throws Exception {
      var topic = node.cluster.refresh().topics().getTopic(partition.topic());
      PartitionRegistration state =
          topic == null ? null : topic.partitions().get(partition.partition());
      if (state == null || !node.isRunning() || getLog(partition, false).isEmpty())
        return Option.empty();
      return Option.apply(Hollow.of(kafka.cluster.Partition.class, new Object() {
        public int getLeaderEpoch() {
          return state.leaderEpoch;
        }
        public Object leaderReplicaIdOpt() {
          return Option.apply(state.leader < 0 ? null : state.leader);
        }
        public Object leaderIdIfLocal() {
          return Option.apply(state.leader == node.id ? state.leader : null);
        }
        public Object leaderLogIfLocal() throws Exception {
          return state.leader == node.id ? localLog(partition) : Option.empty();
        }
      }));
    }
  }

  public record Log(Node node, TopicPartition partition, boolean isFuture) {
    public File dir() throws IOException {
      return new File(parentDir(), partition.toString());
    }
    public long logStartOffset() throws IOException {
      return offset(ListOffsetsRequest.EARLIEST_TIMESTAMP);
    }
    public long logEndOffset() throws IOException {
      return offset(ListOffsetsRequest.LATEST_TIMESTAMP);
    }

    public String parentDir() throws IOException {
      if (!node.isRunning())
        throw node.job.notApplicable("internals: the log of a stopped broker");
      DescribeLogDirsResponseData response =
          node.call(new DescribeLogDirsRequestData().setTopics(null), 4);
      for (var directory : response.results())
        for (var topic : directory.topics())
          for (var replica : topic.partitions())
            if (partition.equals(new TopicPartition(topic.name(), replica.partitionIndex()))
                && replica.isFutureKey() == isFuture)
              return directory.logDir();
      return null;
    }

    public Object config() throws IOException {
      DescribeConfigsResponseData response =
          node.call(new DescribeConfigsRequestData().setResources(
                        List.of(new DescribeConfigsRequestData.DescribeConfigsResource()
                                .setResourceType(ConfigResource.Type.TOPIC.id())
                                .setResourceName(partition.topic())
                                .setConfigurationKeys(null))),
              4);
      Map<String, String> values = new HashMap<>();
      response.results().get(0).configs().forEach(entry -> values.put(entry.name(), entry.value()));
      return new LogConfig(values);
    }

    long offset(long timestamp) throws IOException {
      ListOffsetsResponseData response = node.call(
          new ListOffsetsRequestData()
              .setReplicaId(ListOffsetsRequest.DEBUGGING_REPLICA_ID)
              .setTopics(List.of(new ListOffsetsRequestData.ListOffsetsTopic()
                      .setName(partition.topic())
                      .setPartitions(List.of(new ListOffsetsRequestData.ListOffsetsPartition()
                              .setPartitionIndex(partition.partition())
                              .setTimestamp(timestamp))))),
          8);
      return response.topics().get(0).partitions().get(0).offset();
    }
  }

  public record Acls(MetadataView cluster) {
    public Object acls(AclBindingFilter filter) {
      return cluster.refresh()
          .acls()
          .acls()
          .values()
          .stream()
          .map(StandardAcl::toBinding)
          .filter(filter::matches)
          .toList();
    }

    public Object createAcls(Object context, List<AclBinding> acls) throws IOException {
      CreateAclsResponseData response =
          cluster.call(new CreateAclsRequestData().setCreations(
                           acls.stream().map(CreateAclsRequest::aclCreation).toList()),
              3);
      return response.results()
          .stream()
          .map(result
              -> completedFuture(result.errorCode() == 0
                      ? AclCreateResult.SUCCESS
                      : new AclCreateResult(
                            Errors.forCode(result.errorCode()).exception(result.errorMessage()))))
          .toList();
    }

    public Object deleteAcls(Object context, List<AclBindingFilter> filters) throws IOException {
      DeleteAclsResponseData response =
          cluster.call(new DeleteAclsRequestData().setFilters(
                           filters.stream().map(DeleteAclsRequest::deleteAclsFilter).toList()),
              3);
      return response.filterResults()
          .stream()
          .map(result
              -> completedFuture(result.errorCode() != 0
                      ? new AclDeleteResult(
                            Errors.forCode(result.errorCode()).exception(result.errorMessage()))
                      : new AclDeleteResult(result.matchingAcls()
                                .stream()
                                .map(acl
                                    -> new AclDeleteResult.AclBindingDeleteResult(
                                        DeleteAclsResponse.aclBinding(acl)))
                                .toList())))
          .toList();
    }
  }
}
