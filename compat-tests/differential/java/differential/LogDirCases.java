// SPDX-License-Identifier: Apache-2.0
package differential;

import static differential.Run.partition;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterReplicaLogDirsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
import org.apache.kafka.clients.admin.DescribeReplicaLogDirsOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;

/** describeLogDirs, describeReplicaLogDirs, alterReplicaLogDirs, cordoned.log.dirs. */
final class LogDirCases {
  private static final TopicPartitionReplica HERE =
      new TopicPartitionReplica("moved", 0, Run.BROKER);
  private static final TopicPartitionReplica ABSENT =
      new TopicPartitionReplica("absent", 0, Run.BROKER);
  private static final TopicPartitionReplica ELSEWHERE = new TopicPartitionReplica("moved", 0, 7);

  private static final long MOVE_SECONDS = 60;

  private LogDirCases() {}

  static void run(Run run) {
    run.topic("moved", 1, Map.of("retention.ms", "-1"));
    run.produce(partition("moved", 0), 1, 2, 3);
    run.call("describeLogDirs/one",
        admin
        -> admin.describeLogDirs(List.of(Run.BROKER))
            .allDescriptions()
            .thenApply(LogDirCases::together));
    run.call("describeLogDirs/none", admin -> admin.describeLogDirs(List.of()));
    run.call("describeLogDirs/another broker",
        admin -> admin.describeLogDirs(List.of(7), new DescribeLogDirsOptions().timeoutMs(700)));
    run.call("describeReplicaLogDirs/several",
        admin -> admin.describeReplicaLogDirs(List.of(HERE, ABSENT)));
    run.call("describeReplicaLogDirs/elsewhere",
        admin
        -> admin.describeReplicaLogDirs(
            List.of(ELSEWHERE), new DescribeReplicaLogDirsOptions().timeoutMs(700)));
    move(run);
  }

  /**
   * Which directory a new partition comes to is the broker's choice, so that replicas stand
   * together.
   */
  private static Map<String, Object> together(
      Map<Integer, Map<String, LogDirDescription>> brokers) {
    Map<String, Object> all = new TreeMap<>();
    brokers.forEach((broker, directories) -> directories.forEach((path, directory) -> {
      all.put(broker + " " + path,
          List.of("" + directory.error(), directory.totalBytes().getAsLong() > 0,
              directory.usableBytes().getAsLong() > 0, directory.isCordoned()));
      directory.replicaInfos().forEach(
          (replica, details) -> all.put(broker + " " + replica, details));
    }));
    return all;
  }

  private static String directory(Run run) {
    return Run.get(run.admin.describeReplicaLogDirs(List.of(HERE)).values().get(HERE))
        .getCurrentReplicaLogDir();
  }

  private static void move(Run run) {
    String before = directory(run);
    String other = Run.get(run.admin.describeLogDirs(List.of(Run.BROKER)).allDescriptions())
                       .get(Run.BROKER)
                       .keySet()
                       .stream()
                       .filter(name -> !name.equals(before))
                       .findFirst()
                       .orElse(before);
    run.call("alterReplicaLogDirs/where it is",
        admin -> admin.alterReplicaLogDirs(Map.of(HERE, before)));
    run.call("alterReplicaLogDirs/unknown directory",
        admin -> admin.alterReplicaLogDirs(Map.of(HERE, "/no/such/directory")));
    run.call("alterReplicaLogDirs/relative directory",
        admin -> admin.alterReplicaLogDirs(Map.of(HERE, "relative")));
    run.call("alterReplicaLogDirs/unknown topic",
        admin -> admin.alterReplicaLogDirs(Map.of(ABSENT, other)));
    run.call("alterReplicaLogDirs/none", admin -> admin.alterReplicaLogDirs(Map.of()));
    run.call("alterReplicaLogDirs/another broker",
        admin
        -> admin.alterReplicaLogDirs(
            Map.of(ELSEWHERE, other), new AlterReplicaLogDirsOptions().timeoutMs(700)));
    run.call("alterReplicaLogDirs/other", admin -> admin.alterReplicaLogDirs(Map.of(HERE, other)));
    run.document.add("alterReplicaLogDirs/other/moved",
        Run.within(MOVE_SECONDS, () -> directory(run).equals(other)));
    remember(run, other);
    cordon(run, before, other);
  }

  /** A partition that there is not yet goes where it was asked for, whatever the answer was. */
  private static void remember(Run run, String directory) {
    Map<TopicPartitionReplica, String> wishes = new HashMap<>();
    for (int i = 0; i < 6; ++i) {
      wishes.put(new TopicPartitionReplica("coming", i, Run.BROKER), directory);
    }
    run.call("alterReplicaLogDirs/to come", admin -> admin.alterReplicaLogDirs(wishes));
    run.topic("coming", wishes.size(), Map.of());
    run.document.add("alterReplicaLogDirs/to come/there",
        Run.within(MOVE_SECONDS, ()
            -> Run.get(run.admin.describeReplicaLogDirs(wishes.keySet()).all())
                   .values()
                   .stream()
                   .allMatch(info -> directory.equals(info.getCurrentReplicaLogDir()))));
  }

  private static void cordon(Run run, String free, String taken) {
    set(run, "some and all", "*," + free);
    set(run, "one and nowhere", free + ",/nowhere");
    set(run, "free", free);
    describe(run, "free");
    run.call("cordoned/move there", admin -> admin.alterReplicaLogDirs(Map.of(HERE, free)));
    run.call("cordoned/stay", admin -> admin.alterReplicaLogDirs(Map.of(HERE, taken)));
    set(run, "all", "*");
    describe(run, "all");
    run.call("cordoned/stay where nothing may go",
        admin -> admin.alterReplicaLogDirs(Map.of(HERE, taken)));
    // The controller hears of it a moment later.
    CreateTopicsOptions only = new CreateTopicsOptions().validateOnly(true);
    List<NewTopic> placed = List.of(new NewTopic("cordoned", 1, (short) 1));
    List<NewTopic> assigned = List.of(new NewTopic("cordoned", Map.of(0, List.of(Run.BROKER))));
    run.document.add("cordoned/no topics", Run.within(MOVE_SECONDS, () -> {
      try {
        run.admin.createTopics(placed, only).all().get();
        return false;
      } catch (ExecutionException e) {
        return e.getCause() instanceof InvalidReplicationFactorException;
      }
    }));
    run.call("cordoned/assigned", admin -> admin.createTopics(assigned, only).all());
    run.call("cordoned/more partitions",
        admin
        -> admin.createPartitions(Map.of("moved", NewPartitions.increaseTo(2)),
            new CreatePartitionsOptions().validateOnly(true)));
    set(run, "none", "");
    describe(run, "none");
  }

  private static void set(Run run, String name, String value) {
    ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, "" + Run.BROKER);
    AlterConfigOp op =
        new AlterConfigOp(new ConfigEntry("cordoned.log.dirs", value), AlterConfigOp.OpType.SET);
    run.change("cordoned/set " + name,
        admin -> admin.incrementalAlterConfigs(Map.of(broker, List.of(op))));
  }

  private static void describe(Run run, String name) {
    run.document.add("cordoned/directories/" + name,
        Run.get(run.admin.describeLogDirs(List.of(Run.BROKER)).allDescriptions())
            .get(Run.BROKER)
            .values()
            .stream()
            .filter(LogDirDescription::isCordoned)
            .count());
  }
}
