// SPDX-License-Identifier: Apache-2.0
package gneiss.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Starts a broker for each test of the class, and passes it to {@link GneissBroker} parameters. In a
 * Spring test the broker is a bean, and lives as long as the application context.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(GneissExtension.class)
public @interface EmbeddedGneiss {
  /** The path of a seed file or directory. */
  String seed() default "";

  /** The path of a snapshot, of which the broker gets a copy. */
  String snapshot() default "";

  /** Empty topics to create, instead of a seed. */
  String[] topics() default {};

  /** The partition count of {@link #topics} and of automatically created topics. */
  int partitions() default 1;

  /** Serves the Schema Registry, and sets {@code spring.kafka.properties.schema.registry.url}. */
  boolean schemaRegistry() default false;

  /** Puts a proxy in front of the broker, which injects {@link GneissBroker#faults}. */
  boolean faults() default false;

  /** Broker settings by Kafka's names, each as {@code name=value}. */
  String[] brokerProperties() default {};

  /** A property to set to the broker's address, besides {@code spring.embedded.kafka.brokers}. */
  String bootstrapServersProperty() default "spring.kafka.bootstrap-servers";

  /** Whether the tests of the class share one broker. Ignored in Spring tests. */
  boolean perClass() default false;
}
