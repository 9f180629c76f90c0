// SPDX-License-Identifier: Apache-2.0

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import kafka.tools.StorageTool;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;

/**
 * WarmUp DIRECTORY PORT CONTROLLER_PORT: loads the classes that Kafka's nodes and clients commonly
 * need, so that the JVM can list them for class-data sharing.
 */
public final class WarmUp {
  private static final String SETTINGS = """
      process.roles=broker,controller
      node.id=1
      log.dirs=%1$s/data
      listeners=PLAINTEXT://127.0.0.1:%2$s,CONTROLLER://127.0.0.1:%3$s
      controller.quorum.voters=1@127.0.0.1:%3$s
      controller.listener.names=CONTROLLER
      offsets.topic.num.partitions=1
      offsets.topic.replication.factor=1
      group.initial.rebalance.delay.ms=0
      """;

  public static void main(String[] args) throws Exception {
    Path file = Path.of(args[0], "server.properties");
    Files.writeString(file, SETTINGS.formatted((Object[]) args));
    String[] format = {"format", "-t", Uuid.randomUuid().toString(), "-c", file.toString()};
    StorageTool.execute(format, System.out);
    KafkaConfig settings = KafkaConfig.fromProps(Utils.loadProps(file.toString()));
    KafkaRaftServer server = new KafkaRaftServer(settings, Time.SYSTEM);
    server.startup();
    try {
      exchangeRecord("127.0.0.1:" + args[1]);
    } finally {
      server.shutdown();
    }
    System.exit(0);
  }

  private static void exchangeRecord(String bootstrap) throws Exception {
    Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", bootstrap));
    try (var admin = Admin.create(config)) {
      admin.listTopics().names().get();
    }
    var serializer = new StringSerializer();
    try (var producer = new KafkaProducer<>(config, serializer, serializer)) {
      producer.send(new ProducerRecord<>("topic", "value")).get();
    }
    config.putAll(Map.of("group.id", "group", "auto.offset.reset", "earliest"));
    var deserializer = new StringDeserializer();
    try (var consumer = new KafkaConsumer<>(config, deserializer, deserializer)) {
      consumer.subscribe(List.of("topic"));
      consumer.poll(Duration.ofSeconds(60));
    }
  }
}
