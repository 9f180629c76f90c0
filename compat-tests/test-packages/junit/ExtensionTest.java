// SPDX-License-Identifier: Apache-2.0
package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import gneiss.junit.EmbeddedGneiss;
import gneiss.junit.GneissBroker;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@EmbeddedGneiss(seed = "orders.yaml")
class ExtensionTest {
  static final String PROPERTY = "spring.embedded.kafka.brokers";

  /** The offset of a new order. */
  static long produce(GneissBroker broker, int partition) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", broker.getBootstrapServers());
    var text = new StringSerializer();
    try (var producer = new KafkaProducer<>(settings, text, text)) {
      return producer.send(new ProducerRecord<>("orders", partition, "c", "new")).get().offset();
    }
  }

  @RepeatedTest(2)
  void eachTestStartsFromTheSeed(GneissBroker broker) throws Exception {
    assertEquals(broker.getBootstrapServers(), System.getProperty(PROPERTY));
    assertEquals(2, produce(broker, 0));
  }

  @Test
  void aSnapshotStaysUnchanged(GneissBroker broker, @TempDir Path snapshot) throws Exception {
    String to = URLEncoder.encode(snapshot.toString(), "UTF-8").replace("+", "%20");
    var request = HttpRequest.newBuilder(URI.create(broker.getHttpUrl() + "/snapshot?to=" + to));
    request.POST(HttpRequest.BodyPublishers.noBody());
    var taken = HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
    assertEquals(200, taken.statusCode(), taken.body());
    for (int i = 0; i < 2; i++) {
      try (var copy = GneissBroker.builder().snapshot(snapshot).start()) {
        assertEquals(2, produce(copy, 0));
      }
    }
  }

  @Test
  void closeIsCompleteAndRepeatable(GneissBroker broker) {
    assertTrue(Files.exists(broker.getDataDir()));
    broker.close();
    assertFalse(Files.exists(broker.getDataDir()));
    assertTrue(broker.getLog().contains("started"));
  }

  @Test
  void aFailedStartSaysWhy() {
    var builder = GneissBroker.builder().brokerProperties("num.partitions=many");
    String message = assertThrows(IllegalStateException.class, builder::start).getMessage();
    assertTrue(message.contains("num.partitions"), message);
  }

  @AfterAll
  static void nothingIsLeft() {
    assertNull(System.getProperty(PROPERTY));
    assertEquals(0, ProcessHandle.current().descendants().count());
  }

  @Nested
  @EmbeddedGneiss(schemaRegistry = true)
  class WithSchemaRegistry {
    @Test
    void publishesItsUrl(GneissBroker broker) throws Exception {
      String url = broker.getSchemaRegistryUrl();
      assertEquals(url, System.getProperty("spring.kafka.properties.schema.registry.url"));
      var request = HttpRequest.newBuilder(URI.create(url + "/subjects")).build();
      var listed = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
      assertEquals("[]", listed.body());
    }
  }

  @Nested
  class WithoutAnnotation {
    @Test
    void hasTheOptionsOfTheEnclosingClass(GneissBroker broker) throws Exception {
      assertEquals(2, produce(broker, 0));
    }
  }

  @Nested
  @EmbeddedGneiss(
      perClass = true,
      topics = "orders",
      partitions = 3,
      brokerProperties = "auto.create.topics.enable=false")
  class PerClass {
    static GneissBroker shared;

    @BeforeAll
    static void remember(GneissBroker broker) {
      shared = broker;
    }

    @RepeatedTest(2)
    void sharesOneBroker(GneissBroker broker, RepetitionInfo run) throws Exception {
      assertSame(shared, broker);
      assertEquals(run.getCurrentRepetition() - 1, produce(broker, 2));
    }
  }
}
