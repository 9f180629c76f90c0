// SPDX-License-Identifier: Apache-2.0

import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.KTable;

/**
 * Adds up orders by the country of their customer, exactly once: a join with a table, a topic by
 * which records change their partition, an aggregation in a store with a changelog.
 *
 * <p>{@code Totals BOOTSTRAP STATE_DIRECTORY GROUP_PROTOCOL}. Each order gives a record "count sum"
 * of its country.
 *
 * <p>Threads: those of Kafka Streams.
 */
public final class Totals {
    private Totals() {}

    public static void main(String[] arguments) {
        Properties settings = new Properties();
        settings.putAll(Map.of(
                "bootstrap.servers", arguments[0], "state.dir", arguments[1],
                "application.id", "totals", "processing.guarantee", "exactly_once_v2",
                "default.key.serde", Serdes.StringSerde.class.getName(),
                "default.value.serde", Serdes.StringSerde.class.getName(),
                // So that each order shows.
                "statestore.cache.max.bytes", 0, "commit.interval.ms", 100));
        // Those who take over wait for the transaction of a dead one to end.
        settings.putAll(Map.of("transaction.timeout.ms", 4000, "reconnect.backoff.max.ms", 200));
        settings.put("group.protocol", arguments[2]);
        if (arguments[2].equals("classic")) {
            settings.putAll(Map.of("session.timeout.ms", 3000, "heartbeat.interval.ms", 300));
        }
        StreamsBuilder builder = new StreamsBuilder();
        KTable<String, String> countries = builder.table("customers");
        builder.<String, String>stream("orders")
                .join(countries, (amount, country) -> country + " " + amount)
                .groupBy((customer, joined) -> joined.split(" ")[0])
                .aggregate(() -> "0 0", (country, joined, total) -> add(total, joined))
                .toStream()
                .to("totals");
        KafkaStreams streams = new KafkaStreams(builder.build(), settings);
        streams.setUncaughtExceptionHandler(error -> {
            System.err.println("retrying after " + error);
            error.printStackTrace();
            return StreamThreadExceptionResponse.REPLACE_THREAD;
        });
        // After a kill Streams discards its local state anyway, and if it is killed during that,
        // it cannot open what is left.
        streams.cleanUp();
        streams.start();
    }

    private static String add(String total, String joined) {
        String[] numbers = total.split(" ");
        long amount = Long.parseLong(joined.split(" ")[1]);
        return (Long.parseLong(numbers[0]) + 1) + " " + (Long.parseLong(numbers[1]) + amount);
    }
}
