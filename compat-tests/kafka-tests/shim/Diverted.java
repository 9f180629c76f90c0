// SPDX-License-Identifier: Apache-2.0
package shim;

import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.security.KeyPair;
import java.util.*;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import javax.security.auth.login.Configuration;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.test.AdminUtils;
import org.apache.kafka.common.test.ClusterInstance;
import org.apache.kafka.common.test.api.*;
import org.apache.kafka.common.utils.internals.Exit;
import org.apache.kafka.connect.integration.RuntimeHandles;
import org.apache.kafka.connect.runtime.isolation.PluginDiscoveryMode;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.server.ServerSocketFactory;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.storage.internals.log.LogManager;
import org.apache.kafka.test.TestSslUtils;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * A use of Class.member in Kafka's code goes to Class_member here if the types match. This also
 * holds in a reference run.
 */
public final class Diverted {
  private static final Map<String, KeyPair> KEY_PAIRS = new HashMap<>();
  private static final AtomicInteger PORTS = new AtomicInteger();

  // Tests run side by side, so state of the JVM becomes state of the job, and foreign threads are
  // no leak.
  public static PrintStream System_out() {
    return Job.current().out;
  }
  public static PrintStream System_err() {
    return Job.current().err;
  }
  public static void System_setOut(PrintStream stream) {
    Job.current().out = stream;
  }
  public static void System_setErr(PrintStream stream) {
    Job.current().err = stream;
  }
  public static String System_clearProperty(String key) {
    return Job.current().ownsJaas ? System.clearProperty(key) : null;
  }
  public static void Configuration_setConfiguration(Configuration jaas) {
    if (Job.current().ownsJaas)
      Configuration.setConfiguration(jaas);
  }
  public static void Exit_setExitProcedure(Exit.Procedure procedure) {
    Job.current().exit = procedure;
  }
  public static void Exit_resetExitProcedure() {
    Job.current().exit = null;
  }
  public static void Exit_halt(int code, String message) {
    Exit_exit(code, message);
  }
  public static void Exit_exit(int code) {
    Exit_exit(code, null);
  }
  public static void Exit_exit(int code, String message) {
    Objects.requireNonNull(Job.current().exit, "exit " + code + ": " + message)
        .execute(code, message);
  }
  public static void Exit_addShutdownHook(String name, Runnable hook) {}
  public static DetectThreadLeak DetectThreadLeak_of(Predicate<Thread> filter) {
    return List::of;
  }
  public static void QuorumTestHarness$_verifyNoUnexpectedThreads(
      kafka.server.QuorumTestHarness$ self, String when) {}
  public static synchronized RuntimeHandles RuntimeHandles_get()
      throws ReflectiveOperationException {
    var constructor = RuntimeHandles.class.getDeclaredConstructor();
    constructor.setAccessible(true);
    if (Job.current().connectHandles == null)
      Job.current().connectHandles = constructor.newInstance();
    return (RuntimeHandles) Job.current().connectHandles;
  }
  public static void Exit_setHaltProcedure(Exit.Procedure procedure) {}

  // To save time: each Connect worker would scan all classes for plugins.
  public static PluginDiscoveryMode WorkerConfig_pluginDiscovery(Map<String, String> settings) {
    return PluginDiscoveryMode.SERVICE_LOAD;
  }

  // To save time: every cluster generates a key, and most tests run once with dedicated and once
  // with combined controllers.
  public static synchronized KeyPair TestSslUtils_generateKeyPair(String algorithm)
      throws Exception {
    String slot = algorithm + Job.current().keyPairs.incrementAndGet() % 16;
    if (!KEY_PAIRS.containsKey(slot))
      KEY_PAIRS.put(slot, TestSslUtils.generateKeyPair(algorithm));
    return KEY_PAIRS.get(slot);
  }
  public static Set<Type> ClusterConfig_clusterTypes(ClusterConfig config) {
    boolean stopsBrokers = Job.current().directory.toString().contains(
        "integration.Transactions"); // and asks for combined nodes
    if (config.clusterTypes().size() == 1 && !stopsBrokers)
      return config.clusterTypes();
    return Set.of(Job.current().layout.equals("combined") ? Type.CO_KRAFT : Type.KRAFT);
  }

  // The harness turns on unreleased versions, which a released broker does not serve.
  public static short ApiMessageType_highestSupportedVersion(ApiMessageType api, boolean unstable) {
    return api.highestSupportedVersion(false);
  }
  public static MetadataVersion ClusterConfig_metadataVersion(ClusterConfig config) {
    return config.metadataVersion().isProduction() ? config.metadataVersion()
                                                   : MetadataVersion.latestProduction();
  }

  // A port is unbound while its process starts, so it must not come from the range of outgoing
  // connections.
  public static ServerSocketChannel ServerSocketFactory_openServerSocket(
      ServerSocketFactory sockets, String listener, InetSocketAddress address, int backlog,
      int buffer) throws IOException {
    return sockets.openServerSocket(listener,
        address.getPort() != 0 ? address : new InetSocketAddress("localhost", newPort()), backlog,
        buffer);
  }
  static int newPort() {
    return 10_000 + PORTS.incrementAndGet() % 20_000;
  }

  // Node reads the feature levels, first users and first voters from it.
  public static Formatter Formatter_setNodeId(Formatter formatter, int id) {
    Job.current().formatters.put(id, formatter);
    return formatter.setNodeId(id);
  }

  // What the tests of 4.3.1 call and 4.4.0 has changed.
  public static void TestUtils_clearYammerMetrics() {}
  public static ProducerRecord<byte[], byte[]>
  TestUtils_producerRecordWithExpectedTransactionStatus(
      String topic, Integer partition, String key, String value, boolean commits) {
    return kafka.utils.TestUtils.producerRecordWithExpectedTransactionStatus(
        topic, partition, key.getBytes(), value.getBytes(), commits);
  }
  public static int ClusterInstance_waitUntilLeaderIsElectedOrChangedWithAdmin(
      ClusterInstance cluster, Admin admin, String topic, int partition, long timeoutMs)
      throws Exception {
    return AdminUtils.fetchOrWaitForLeader(admin, topic, partition, timeoutMs);
  }
  public static scala.Option<?> LogManager_getLog(
      LogManager logs, TopicPartition partition, boolean isFuture) {
    return OptionConverters.toScala(logs.getLog(partition, isFuture));
  }
  public static scala.collection.Seq<File> LogManager_liveLogDirs(LogManager logs) {
    return CollectionConverters.asScala(List.copyOf(logs.liveLogDirs()));
  }
  public static Properties GroupCoordinator_groupMetadataTopicConfigs(
      GroupCoordinator coordinator) {
    Properties configs = new Properties();
    configs.putAll(coordinator.groupMetadataTopicConfigs());
    return configs;
  }
}
