// SPDX-License-Identifier: Apache-2.0
package gneiss.junit;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** The broker of an annotation. System properties have the address of the newest running one. */
final class PublishedBroker {
  // Brokers of cached Spring contexts and of parallel tests stop in any order.
  private static final List<PublishedBroker> RUNNING = new ArrayList<>();
  private static final Map<String, String> ORIGINAL_VALUES = new HashMap<>();

  final GneissBroker broker;
  final Map<String, Object> properties = new HashMap<>();

  /** Starts the broker. {@code resolve} replaces placeholders in the annotation's strings. */
  PublishedBroker(EmbeddedGneiss options, UnaryOperator<String> resolve) {
    GneissBroker.Builder builder = GneissBroker.builder().partitions(options.partitions());
    if (!options.seed().isEmpty()) {
      builder.seed(Path.of(resolve.apply(options.seed())));
    }
    if (!options.snapshot().isEmpty()) {
      builder.snapshot(Path.of(resolve.apply(options.snapshot())));
    }
    for (String topic : options.topics()) {
      builder.topics(resolve.apply(topic));
    }
    for (String property : options.brokerProperties()) {
      builder.brokerProperties(resolve.apply(property));
    }
    if (options.schemaRegistry()) {
      builder.schemaRegistry();
    }
    if (options.faults()) {
      builder.faults();
    }
    broker = builder.start();
    if (options.schemaRegistry()) {
      properties.put("spring.kafka.properties.schema.registry.url", broker.getSchemaRegistryUrl());
    }
    properties.put("spring.embedded.kafka.brokers", broker.getBootstrapServers());
    if (!options.bootstrapServersProperty().isEmpty()) {
      properties.put(options.bootstrapServersProperty(), broker.getBootstrapServers());
    }
    synchronized (RUNNING) {
      for (String name : properties.keySet()) {
        if (!ORIGINAL_VALUES.containsKey(name)) {
          ORIGINAL_VALUES.put(name, System.getProperty(name));
        }
      }
      RUNNING.add(this);
      properties.keySet().forEach(PublishedBroker::publish);
    }
  }

  void stop() {
    synchronized (RUNNING) {
      if (RUNNING.remove(this)) {
        properties.keySet().forEach(PublishedBroker::publish);
      }
    }
    broker.close();
  }

  private static void publish(String name) {
    for (int i = RUNNING.size() - 1; i >= 0; i--) {
      if (RUNNING.get(i).properties.containsKey(name)) {
        System.setProperty(name, RUNNING.get(i).properties.get(name).toString());
        return;
      }
    }
    String original = ORIGINAL_VALUES.remove(name);
    if (original == null) {
      System.clearProperty(name);
    } else {
      System.setProperty(name, original);
    }
  }
}
