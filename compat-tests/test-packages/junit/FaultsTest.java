// SPDX-License-Identifier: Apache-2.0
package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import gneiss.junit.EmbeddedGneiss;
import gneiss.junit.Fault;
import gneiss.junit.GneissBroker;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

@EmbeddedGneiss(topics = "orders", faults = true)
class FaultsTest {
  /** How often the topic has the record afterwards. */
  static long sendAndLoseTheResponse(GneissBroker broker, boolean isIdempotent) throws Exception {
    broker.faults().add(Fault.dropResponse().api("Produce").clientId("producer-\\d+").count(1));
    Map<String, Object> settings =
        Map.of("bootstrap.servers", broker.getBootstrapServers(), "enable.idempotence", isIdempotent);
    var text = new StringSerializer();
    try (var producer = new KafkaProducer<>(settings, text, text)) {
      return producer.send(new ProducerRecord<>("orders", "paid")).get().offset() + 1;
    }
  }

  @Test
  void aProducerWithoutIdempotenceWritesADuplicate(GneissBroker broker) throws Exception {
    assertEquals(2, sendAndLoseTheResponse(broker, false));
  }

  @Test
  void anIdempotentOneDoesNot(GneissBroker broker) throws Exception {
    assertEquals(1, sendAndLoseTheResponse(broker, true));
    assertEquals(1, broker.faults().injected());
    broker.faults().clear();
    assertEquals(0, broker.faults().injected());
  }

  @Test
  void anErrorReachesAConsumerInAFetchSession(GneissBroker broker) {
    Fault denial = Fault.error("TOPIC_AUTHORIZATION_FAILED");
    assertThrows(IllegalArgumentException.class, () -> broker.faults().add(denial));
    broker.faults().add(denial.api("Fetch").skip(2).count(1));
    Map<String, Object> settings =
        Map.of("bootstrap.servers", broker.getBootstrapServers(), "fetch.max.wait.ms", 10);
    var text = new StringDeserializer();
    try (var consumer = new KafkaConsumer<>(settings, text, text)) {
      consumer.assign(List.of(new TopicPartition("orders", 0)));
      assertThrows(TopicAuthorizationException.class, () -> consumer.poll(Duration.ofMinutes(1)));
    }
  }
}
