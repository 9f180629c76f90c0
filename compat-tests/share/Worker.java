// SPDX-License-Identifier: Apache-2.0

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** {@code Worker BOOTSTRAP GROUP TOPIC JOURNAL NAME ACQUIRE_MODE}; see journal.py. */
public final class Worker {
    private static final Map<Character, AcknowledgeType> TYPES = Map.of(
            'A', AcknowledgeType.ACCEPT, 'L', AcknowledgeType.RELEASE, 'R', AcknowledgeType.REJECT);

    private final FileOutputStream journal;
    private final String name;

    private Worker(FileOutputStream journal, String name) {
        this.journal = journal;
        this.name = name;
    }

    public static void main(String[] arguments) throws IOException {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", arguments[0], "group.id", arguments[1],
                "share.acknowledgement.mode", "explicit", "share.acquire.mode", arguments[5],
                "reconnect.backoff.max.ms", 200);
        var text = new StringDeserializer();
        try (var journal = new FileOutputStream(arguments[3], true);
                var consumer = new KafkaShareConsumer<>(settings, text, text)) {
            consumer.subscribe(List.of(arguments[2]));
            Worker worker = new Worker(journal, arguments[4]);
            while (true) {
                worker.poll(consumer);
            }
        }
    }

    private void poll(KafkaShareConsumer<String, String> consumer) throws IOException {
        log("poll");
        for (var record : consumer.poll(Duration.ofMillis(200))) {
            int count = record.deliveryCount().orElseThrow();
            String plan = record.value();
            log("delivered " + record.partition() + " " + record.offset() + " " + count + " " + plan);
            consumer.acknowledge(record, TYPES.get(plan.charAt(Math.min(count, plan.length()) - 1)));
        }
        for (var result : consumer.commitSync().entrySet()) {
            log((result.getValue().isEmpty() ? "confirmed " : "failed ") + result.getKey().partition());
        }
    }

    private void log(String event) throws IOException {
        journal.write((name + " " + event + "\n").getBytes(StandardCharsets.UTF_8));
    }
}
