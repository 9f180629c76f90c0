// SPDX-License-Identifier: Apache-2.0

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Two writers withdraw from one account at the same time, and never overdraw it. Needs kafka-clients and
 * jackson-databind, which are both in Kafka's libs/.
 *
 * <pre>
 * gneiss topics --bootstrap-server localhost:9092 --create --topic accounts \
 *   --config gneiss.conditional.append=true --config retention.ms=-1
 * java -cp 'kafka/libs/*' Account.java localhost:9092 http://localhost:9644
 * </pre>
 */
public final class Account implements AutoCloseable {
    private static final String TOPIC = "accounts";
    private static final int ATTEMPTS = 100;
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    /** The offset is the one to expect. */
    record State(long balance, long offset, Set<String> eventIds) {}

    private final String http;
    private final String key;
    // Each writer has its own, because a conflict fails the whole batch.
    private final KafkaProducer<String, String> producer;

    Account(String bootstrap, String http, String key) {
        var text = new StringSerializer();
        this.http = http;
        this.key = key;
        this.producer = new KafkaProducer<>(Map.of("bootstrap.servers", bootstrap), text, text);
    }

    public static void main(String[] arguments) throws Exception {
        String key = "account-" + UUID.randomUUID();
        try (var alice = new Account(arguments[0], arguments[1], key);
                var bob = new Account(arguments[0], arguments[1], key)) {
            alice.add(100);
            var byBob = new FutureTask<>(bob::withdrawAll);
            new Thread(byBob).start();
            int withdrawals = alice.withdrawAll() + byBob.get();
            System.out.println(withdrawals + " withdrawals, balance " + alice.read().balance());
        }
    }

    int withdrawAll() throws Exception {
        int withdrawals = 0;
        while (add(-10)) {
            withdrawals++;
        }
        return withdrawals;
    }

    /** Books the amount once. Returns false if it would overdraw the account. */
    boolean add(long amount) throws Exception {
        String id = UUID.randomUUID().toString(); // the same in all attempts
        String event = JSON.writeValueAsString(Map.of("id", id, "amount", amount));
        for (int attempt = 0; ; attempt++) {
            State state = read();
            if (state.eventIds().contains(id)) {
                return true; // stored, despite the error
            }
            if (state.balance() + amount < 0) {
                return false;
            }
            var record = new ProducerRecord<>(TOPIC, key, event);
            record.headers().add("gneiss.expected.offset", Long.toString(state.offset()).getBytes(UTF_8));
            try {
                producer.send(record).get();
                return true;
            } catch (ExecutionException error) {
                boolean isMisuse = error.getCause() instanceof PolicyViolationException;
                if (isMisuse || attempt == ATTEMPTS) {
                    throw error;
                }
                // A conflict, or an unknown outcome. Either way, read and decide again.
                Thread.sleep(10L * attempt);
            }
        }
    }

    State read() throws IOException, InterruptedException {
        String url = http + "/topics/" + TOPIC + "/history?key=" + URLEncoder.encode(key, UTF_8);
        long balance = 0;
        var eventIds = new HashSet<String>();
        for (JsonNode page = get(url); ; page = get(url + "&from=" + page.get("next").asLong())) {
            for (JsonNode record : page.get("records")) {
                if (record.get("value").isNull()) { // a tombstone closes the account
                    balance = 0;
                    continue;
                }
                JsonNode event = JSON.readTree(record.get("value").binaryValue());
                balance += event.get("amount").asLong();
                eventIds.add(event.get("id").asText());
            }
            if (page.get("next").isNull()) {
                return new State(balance, page.get("expected_offset").asLong(), eventIds);
            }
        }
    }

    private static JsonNode get(String url) throws IOException, InterruptedException {
        var request = HttpRequest.newBuilder(URI.create(url)).timeout(Duration.ofSeconds(30)).build();
        for (int attempt = 0; ; attempt++) {
            var response = HTTP.send(request, BodyHandlers.ofString());
            if (response.statusCode() == 200) {
                return JSON.readTree(response.body());
            }
            // A quota, or a wait as after a failover.
            if (!Set.of(429, 503).contains(response.statusCode()) || attempt == ATTEMPTS) {
                throw new IOException(response.statusCode() + " " + response.body());
            }
            Thread.sleep(200);
        }
    }

    @Override
    public void close() {
        producer.close();
    }
}
