// SPDX-License-Identifier: Apache-2.0

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes a record and reads it back by kafka-clients; see README.md. */
public final class Client {
  private static final int GIVE_UP_MS = 20_000;
  private static final String MODULES = "org.apache.kafka.common.security.";
  private static String token;

  public static void main(String[] arguments) throws Exception {
    Properties given = new Properties();
    given.load(System.in);
    token = given.getProperty("token");
    Properties settings = settingsFor(given);
    String topic = given.getProperty("topic");
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>(topic, "hello")).get(GIVE_UP_MS, TimeUnit.MILLISECONDS);
    }
    settings.put("group.id", topic);
    settings.put("auto.offset.reset", "earliest");
    Instant end = Instant.now().plusMillis(GIVE_UP_MS);
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (Instant.now().isBefore(end)) {
        for (var message : consumer.poll(Duration.ofMillis(100))) {
          System.out.println(message.value());
          return;
        }
      }
    }
    throw new IllegalStateException("no record in time");
  }

  private static Properties settingsFor(Properties given) {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", given.getProperty("bootstrap"));
    settings.put("security.protocol", given.getProperty("protocol"));
    settings.put("max.block.ms", GIVE_UP_MS);
    if (given.containsKey("authority")) {
      settings.put("ssl.truststore.type", "PEM");
      settings.put("ssl.truststore.location", given.getProperty("authority"));
    }
    if (given.containsKey("certificate")) {
      settings.put("ssl.keystore.type", "PEM");
      settings.put("ssl.keystore.location", given.getProperty("certificate"));
    }
    String mechanism = given.getProperty("mechanism");
    if (mechanism == null) return settings;
    settings.put("sasl.mechanism", mechanism);
    if (mechanism.equals("GSSAPI")) {
      settings.put("sasl.jaas.config", given.getProperty("jaas"));
      settings.put("sasl.kerberos.service.name", "kafka");
      return settings;
    }
    if (token != null) {
      settings.put("sasl.login.callback.handler.class", TokenHandler.class.getName());
      settings.put(
          "sasl.jaas.config", MODULES + "oauthbearer.OAuthBearerLoginModule required;");
      return settings;
    }
    String module =
        mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
    settings.put(
        "sasl.jaas.config",
        "%s%s required username=\"%s\" password=\"%s\";"
            .formatted(
                MODULES, module, given.getProperty("user"), given.getProperty("password")));
    return settings;
  }

  /** Hands out the token that was given. */
  public static final class TokenHandler implements AuthenticateCallbackHandler {
    @Override
    public void configure(
        Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {}

    @Override
    public void handle(Callback[] callbacks) {
      for (Callback callback : callbacks) {
        if (callback instanceof OAuthBearerTokenCallback wanted) wanted.token(new Token());
      }
    }

    @Override
    public void close() {}
  }

  private static final class Token implements OAuthBearerToken {
    @Override
    public String value() {
      return token;
    }

    @Override
    public Set<String> scope() {
      return Set.of();
    }

    @Override
    public long lifetimeMs() {
      return System.currentTimeMillis() + 3_600_000;
    }

    @Override
    public String principalName() {
      return "robot";
    }

    @Override
    public Long startTimeMs() {
      return null;
    }
  }
}
