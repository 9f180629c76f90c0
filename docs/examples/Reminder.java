// SPDX-License-Identifier: Apache-2.0

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Sets two reminders for tomorrow, cancels one, moves the other, and waits for it. Needs kafka-clients.
 *
 * <pre>
 * gneiss topics --bootstrap-server localhost:9092 --create --topic reminders
 * gneiss topics --bootstrap-server localhost:9092 --create --topic reminder-timers \
 *   --config gneiss.delay.target=reminders --config cleanup.policy=compact
 * java -cp 'kafka/libs/*' Reminder.java localhost:9092
 * </pre>
 */
public final class Reminder {
    private static final String TIMERS = "reminder-timers";
    private static final String TARGET = "reminders";

    public static void main(String[] arguments) throws Exception {
        var text = new StringSerializer();
        try (var producer = new KafkaProducer<>(Map.of("bootstrap.servers", arguments[0]), text, text)) {
            schedule(producer, "dentist", "Call the dentist", Duration.ofDays(1));
            schedule(producer, "plants", "Water the plants", Duration.ofDays(1));
            cancel(producer, "plants");
            schedule(producer, "dentist", "Call the dentist now", Duration.ofSeconds(1));
        }

        // The target is an ordinary topic. Delivery is at least once: a duplicate has the same
        // header gneiss.delay.source.
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", arguments[0], "group.id", "notifier", "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(TARGET));
            consumer.poll(Duration.ofMinutes(1)).forEach(record -> System.out.println(record.value()));
        }
    }

    /** Replaces the timer of this id, if there is one. */
    static void schedule(Producer<String, String> producer, String id, String text, Duration delay)
            throws Exception {
        long at = Instant.now().plus(delay).toEpochMilli();
        var record = new ProducerRecord<>(TIMERS, id, text);
        record.headers().add("gneiss.deliver.at", Long.toString(at).getBytes(UTF_8));
        producer.send(record).get();
    }

    static void cancel(Producer<String, String> producer, String id) throws Exception {
        producer.send(new ProducerRecord<>(TIMERS, id, null)).get(); // a tombstone
    }
}
