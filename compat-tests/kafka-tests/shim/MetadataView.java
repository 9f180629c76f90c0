// SPDX-License-Identifier: Apache-2.0
package shim;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.internal.*;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.*;
import org.apache.kafka.metadata.MetadataRecordSerde;

/**
 * The metadata log of one cluster, fetched from the active controller and replayed into Kafka's
 * MetadataImage.
 */
final class MetadataView {
  private static final String TOPIC = "__cluster_metadata";
  final List<Node> nodes = new CopyOnWriteArrayList<>();
  volatile int leader = -1, epoch;
  private MetadataImage image = MetadataImage.EMPTY;
  private Wire wire;

  /** The newest image, or the last one while no controller is active. */
  synchronized MetadataImage refresh() {
    MetadataImage before = image;
    for (int attempt = 0; attempt < 3; attempt++) {
      try {
        while (!fetch()) continue;
        if (image != before)
          awaitBrokers();
        break;
      } catch (IOException e) {
        disconnect();
      }
    }
    for (Node node : nodes)
      if (node.isRunning())
        node.publish(image);
    return image;
  }

  /** For tests that hold on to a cache or a KafkaConfig and poll it. */
  void refreshQuietly() {
    try {
      if (nodes.stream().anyMatch(node -> node.isBroker && node.isRunning()))
        refresh();
    } catch (RuntimeException e) {
      e.printStackTrace();
    }
  }

  synchronized<T> T call(ApiMessage request, int version) throws IOException {
    if (standaloneBroker() != null)
      return standaloneBroker().call(request, version);
    if (wire == null) {
      List<Node> running =
          nodes.stream().filter(node -> node.isController && node.isRunning()).toList();
      if (running.isEmpty())
        throw new IOException("no controller is running");
      Node target =
          running.stream().filter(node -> node.id == leader).findAny().orElse(running.get(0));
      KafkaConfig client =
          nodes.stream().filter(node -> node.isBroker).findFirst().orElse(target).config;
      ListenerName listener = ListenerName.normalised(client.controllerListenerNames().get(0));
      wire = new Wire(client, listener, client.saslMechanismControllerProtocol(),
          target.ports.get(listener.value()));
    }
    return wire.call(request, version);
  }

  synchronized void disconnect() {
    if (wire != null)
      wire.close();
    wire = null;
  }

  /** Returns whether the image has reached the high watermark. */
  private boolean fetch() throws IOException {
    if (standaloneBroker() != null) {
      leader = nodes.stream().filter(node -> node.isController).findAny().orElseThrow().id;
      image = StoredMetadata.catchUp(image, standaloneBroker().config.logDirs().get(0));
      return true;
    }
    var wanted = new FetchRequestData.FetchPartition()
                     .setCurrentLeaderEpoch(epoch)
                     .setFetchOffset(image.offset() + 1)
                     .setLastFetchedEpoch(Math.max(0, image.provenance().lastContainedEpoch()));
    FetchResponseData response =
        call(new FetchRequestData().setTopics(List.of(
                 new FetchRequestData.FetchTopic().setTopic(TOPIC).setPartitions(List.of(wanted)))),
            12);
    if (response.errorCode() != 0)
      throw new IOException("error " + response.errorCode());
    var partition = response.responses().get(0).partitions().get(0);
    leader = partition.currentLeader().leaderId();
    epoch = Math.max(epoch, partition.currentLeader().leaderEpoch());
    if (partition.errorCode() != 0)
      throw new IOException("error " + partition.errorCode());
    if (partition.divergingEpoch().epoch() >= 0) {
      image = MetadataImage.EMPTY;
    } else if (partition.snapshotId().endOffset() >= 0) {
      var id = new FetchSnapshotRequestData.SnapshotId()
                   .setEndOffset(partition.snapshotId().endOffset())
                   .setEpoch(partition.snapshotId().epoch());
      FetchSnapshotResponseData snapshot = call(
          new FetchSnapshotRequestData().setTopics(
              List.of(new FetchSnapshotRequestData.TopicSnapshot().setName(TOPIC).setPartitions(
                  List.of(new FetchSnapshotRequestData.PartitionSnapshot()
                          .setCurrentLeaderEpoch(epoch)
                          .setSnapshotId(id))))),
          0);
      var piece = snapshot.topics().get(0).partitions().get(0);
      if (piece.errorCode() != 0)
        throw new IOException("error " + piece.errorCode());
      image = replay(MetadataImage.EMPTY, ((MemoryRecords) piece.unalignedRecords()).batches(),
          id.endOffset() - 1, id.epoch());
    } else {
      for (RecordBatch batch : ((MemoryRecords) partition.records()).batches())
        image = replay(image, List.of(batch), batch.lastOffset(), batch.partitionLeaderEpoch());
    }
    return image.offset() + 1 >= partition.highWatermark();
  }

  private static MetadataImage replay(
      MetadataImage base, Iterable<? extends RecordBatch> batches, long offset, int epoch) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(base).build();
    for (RecordBatch batch : batches) {
      if (batch.isControlBatch())
        continue;
      for (var record : batch) replay(delta, record.value());
    }
    return delta.apply(new MetadataProvenance(offset, epoch, 0, true));
  }

  static void replay(MetadataDelta delta, ByteBuffer frame) {
    ApiMessage message =
        MetadataRecordSerde.INSTANCE.read(new ByteBufferAccessor(frame), frame.remaining())
            .message();
    if (!message.getClass().getName().endsWith("TransactionRecord"))
      delta.replay(message);
  }

  /** Null in a quorum. */
  private Node standaloneBroker() throws IOException {
    if (!nodes.get(0).job.isStandalone())
      return null;
    return nodes.stream()
        .filter(Node::isReady)
        .findAny()
        .orElseThrow(() -> new IOException("the broker is not running"));
  }

  /**
   * A test takes what it sees here for the broker's own knowledge, so the view must not be ahead
   * of the brokers.
   */
  private void awaitBrokers() throws IOException {
    if (standaloneBroker() != null) {
      Utils.sleep(30);
      return;
    }
    for (int attempt = 0; attempt < 100; attempt++) {
      DescribeQuorumResponseData quorum = call(
          new DescribeQuorumRequestData().setTopics(
              List.of(new DescribeQuorumRequestData.TopicData().setTopicName(TOPIC).setPartitions(
                  List.of(new DescribeQuorumRequestData.PartitionData())))),
          0);
      Utils.sleep(30); // no request tells when a broker has applied what it has fetched
      if (quorum.topics().isEmpty()
          || quorum.topics().get(0).partitions().get(0).observers().stream().noneMatch(observer
              -> observer.logEndOffset() <= image.offset()
                  && nodes.stream().anyMatch(
                      node -> node.id == observer.replicaId() && node.isRunning())))
        return;
    }
  }
}
