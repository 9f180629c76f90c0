// SPDX-License-Identifier: Apache-2.0
package example;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import gneiss.junit.EmbeddedGneiss;
import gneiss.junit.GneissBroker;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.annotation.DirtiesContext;

@SpringBootApplication
class Application {
  final BlockingQueue<String> orders = new LinkedBlockingQueue<>();

  @KafkaListener(topics = "orders", groupId = "billing", properties = "auto.offset.reset=earliest")
  void receive(String order) {
    orders.add(order);
  }
}

@SpringBootTest(properties = {"logging.level.root=warn", "app.topic=orders"})
@EmbeddedGneiss(topics = "${app.topic}")
class ApplicationTest {
  @Autowired Application application;
  @Autowired KafkaTemplate<String, String> template;

  @Value("${spring.embedded.kafka.brokers}")
  String address;

  @Test
  void receivesWhatItSends(GneissBroker broker, @Autowired GneissBroker bean) throws Exception {
    assertSame(bean, broker);
    assertEquals(broker.getBootstrapServers(), address);
    template.send("orders", "new");
    assertEquals("new", application.orders.poll(1, MINUTES));
  }
}

/** Shares the cached context, whose broker must outlive the class that runs first. */
class CachedContextTest extends ApplicationTest {}

@SpringBootTest(properties = {"logging.level.root=warn", "app.topic=orders"})
@EmbeddedGneiss(seed = "orders.yaml")
class SeededTest {
  @RepeatedTest(2)
  @DirtiesContext
  void resumesAtTheCommittedOffset(@Autowired Application application) throws Exception {
    assertEquals("open", application.orders.poll(1, MINUTES));
  }
}
