// SPDX-License-Identifier: Apache-2.0
package shim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.server.UncleanLeaderElectionTest;
import org.apache.kafka.server.log.remote.storage.LocalTieredStorageCondition;
import org.apache.kafka.test.TestUtils;
import org.apache.kafka.tiered.storage.TieredStorageTestAction;
import org.apache.kafka.tiered.storage.TieredStorageTestContext;
import org.apache.kafka.tiered.storage.integration.TransactionsTestHelper;
import org.apache.kafka.tiered.storage.utils.BrokerLocalStorage;
import org.apache.kafka.tiered.storage.utils.TieredStorageTestUtils;

/**
 * Like Diverted, for checks of Kafka's JMX metrics, segment files and storage plugin. The scenarios
 * of tiered storage then only check that records leave the local disks, and that consumers still
 * get them.
 */
public final class Adapted {
  public static void note() {
    Job.current().isAdapted = true;
  }

  public static long UncleanLeaderElectionTest_getLeaderElectionCount(
      UncleanLeaderElectionTest test) throws IOException {
    note();
    Node controller = Job.current()
                          .nodes.stream()
                          .filter(node -> node.isController && node.isRunning())
                          .findAny()
                          .orElseThrow();
    return controller.metric("gneiss_controller_unclean_elections_total");
  }

  /**
   * Kafka's index settings make a segment of each batch. Here the newest file has them all, so it
   * has to go as well.
   */
  public static Map<String, String> TieredStorageTestUtils_createTopicConfigForRemoteStorage(
      boolean isTiered, int batches) {
    Map<String, String> configs =
        TieredStorageTestUtils.createTopicConfigForRemoteStorage(isTiered, batches);
    configs.put("local.retention.bytes", "0");
    return configs;
  }

  public static void TransactionsTestHelper$TransactionHooks_maybeVerifyLocalLogStartOffsets(
      TransactionsTestHelper.TransactionHooks hooks, Map<TopicPartition, Long> offsets)
      throws InterruptedException {
    for (Node node : Job.current().nodes) {
      if (!node.isBroker || !node.config.getBoolean("remote.log.storage.system.enable"))
        continue;
      for (var entry : offsets.entrySet())
        awaitLocalStart(new StandIns.Log(node, entry.getKey(), false), entry.getValue());
    }
  }

  public static List<?> TieredStorageTestContext_remoteStorageManagers(Collection<?> brokers) {
    return List.of();
  }
  public static void TieredStorageTestContext_printReport(
      TieredStorageTestContext context, java.io.PrintStream out) {}
  public static void LocalTieredStorageCondition_waitUntilTrue(
      LocalTieredStorageCondition condition, long timeout, TimeUnit unit) {
    throw Job.current().notApplicable("plugin: waits for events of LocalTieredStorage");
  }

  public static boolean BrokerLocalStorage_dirContainsTopicPartition(BrokerLocalStorage storage,
      TopicPartition partition, java.io.File directory) throws IOException {
    return directory.getPath().equals(log(storage, partition).parentDir());
  }

  public static void BrokerLocalStorage_waitForAtLeastEarliestLocalOffset(
      BrokerLocalStorage storage, TopicPartition partition, Long offset)
      throws InterruptedException {
    awaitLocalStart(log(storage, partition), offset);
  }

  private static void awaitLocalStart(StandIns.Log log, long offset) throws InterruptedException {
    note();
    TestUtils.waitForCondition(
        ()
            -> log.offset(ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP) >= offset,
        60_000, "broker " + log.node().id + " keeps " + log.partition() + " below " + offset);
  }

  public static void TieredStorageTestAction_doExecute(
      TieredStorageTestAction action, TieredStorageTestContext context) throws Exception {
    note();
    String kind = action.getClass().getSimpleName();
    if (kind.equals("ProduceAction"))
      produce(action, context);
    else if (kind.equals("ConsumeAction"))
      consume(action, context);
    else if (kind.equals("DeleteRecordsAction"))
      deleteRecords(action, context);
    else if (kind.equals("ExpectEmptyRemoteStorageAction"))
      awaitNoObjectBelow(Hollow.field(action, "topicPartition"), Long.MAX_VALUE);
    else if (kind.equals("DeleteTopicAction"))
      awaitDeletions(action, context);
    else if (!dependsOnSegments(action, kind))
      action.doExecute(context);
  }

  private static boolean dependsOnSegments(Object action, String kind)
      throws ReflectiveOperationException {
    if (kind.equals("ExpectListOffsetsAction"))
      return Hollow.field(action, "spec")
          .getClass()
          .getName()
          .matches(".*(Local|Tiered|Upload)Spec");
    return kind.matches("Expect(LeaderEpochCheckpoint|TopicIdToMatch|UserTopicMapped).*");
  }

  private static void produce(Object action, TieredStorageTestContext context) throws Exception {
    TopicPartition partition = Hollow.field(action, "topicPartition");
    List<ProducerRecord<String, String>> records = Hollow.field(action, "recordsToProduce");
    long start = context.nextOffset(partition);
    int batchSize = Hollow.field(action, "batchSize");
    long localStart = Hollow.field(action, "expectedEarliestLocalOffset");
    // One batch at a time, so that each becomes an object, as it becomes a segment in Kafka.
    for (int from = 0; from < records.size(); from += batchSize) {
      int to = Math.min(from + batchSize, records.size());
      context.produce(records.subList(from, to), batchSize);
      for (BrokerLocalStorage storage : context.localStorages()) {
        if (context.isAssignedReplica(partition, storage.getBrokerId()))
          awaitLocalStart(log(storage, partition), localStart > start ? start + to : localStart);
      }
    }
    assertEquals(records.stream().map(record -> record.key() + "=" + record.value()).toList(),
        context.consume(partition, records.size(), start)
            .stream()
            .map(record -> record.key() + "=" + record.value())
            .toList());
  }

  /** The scenarios that count deleted segments have one record in each. */
  private static void awaitDeletions(Object action, TieredStorageTestContext context)
      throws Exception {
    if (Hollow.<Boolean>field(action, "shouldDelete"))
      context.deleteTopic(Hollow.field(action, "topic"));
    for (Object spec : Hollow.<List<?>>field(action, "deleteSegmentSpecs")) {
      int count = Hollow.field(spec, "eventCount");
      awaitNoObjectBelow(Hollow.field(spec, "topicPartition"), count);
      Job.current().deletedBefore = count;
    }
  }

  private static void awaitNoObjectBelow(TopicPartition partition, long offset)
      throws InterruptedException {
    Pattern key = Pattern.compile(
        "/" + Pattern.quote(partition.topic()) + "\\.[^/]+/" + partition.partition() + "/(\\d+)-");
    TestUtils.waitForCondition(() -> {
      try (var files = Files.walk(Job.current().bucket)) {
        return files.map(file -> key.matcher(file.toString()))
            .noneMatch(found -> found.find() && Long.parseLong(found.group(1)) < offset);
      }
    }, 60_000, "the bucket keeps objects of " + partition + " below " + offset);
  }

  private static void deleteRecords(Object action, TieredStorageTestContext context)
      throws Exception {
    long offset = Hollow.field(action, "beforeOffset");
    context.admin()
        .deleteRecords(
            Map.of(Hollow.field(action, "partition"), RecordsToDelete.beforeOffset(offset)))
        .all()
        .get();
    Job.current().deletedBefore = offset;
  }

  private static void consume(Object action, TieredStorageTestContext context) throws Exception {
    long offset = Hollow.field(action, "fetchOffset");
    var records = context.consume(
        Hollow.field(action, "topicPartition"), Hollow.field(action, "expectedTotalCount"), offset);
    offset = Math.max(offset, Job.current().deletedBefore);
    for (var record : records) assertEquals(offset++, record.offset());
  }

  private static StandIns.Log log(BrokerLocalStorage storage, TopicPartition partition) {
    Node broker = Job.current()
                      .nodes.stream()
                      .filter(node -> node.id == storage.getBrokerId() && node.isRunning())
                      .findAny()
                      .orElseThrow();
    return new StandIns.Log(broker, partition, false);
  }
}
