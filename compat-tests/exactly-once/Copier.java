// SPDX-License-Identifier: Apache-2.0

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Copies a topic by transactions on the Java client, as a process of its own: the arguments, the
 * headers and the end of copier.py. Its group has the protocol of KIP-848.
 *
 * <p>Threads: the main one.
 */
public final class Copier {
    private static final int BATCH = 20;
    private static final double ABORTED = 0.15; // of all transactions, on purpose
    private static final Duration POLL = Duration.ofMillis(100);

    private final String target;
    private final String life = UUID.randomUUID().toString().substring(0, 8);
    private final KafkaProducer<byte[], byte[]> producer;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final Random random;
    private int count;

    private Copier(String bootstrap, String group, String target, String transactionalId) {
        this.target = target;
        random = new Random(Long.getLong("seed", 1) + transactionalId.hashCode());
        Map<String, Object> reconnect = Map.of("bootstrap.servers", bootstrap,
                "reconnect.backoff.ms", 20, "reconnect.backoff.max.ms", 200);
        Map<String, Object> forProducer = new HashMap<>(reconnect);
        forProducer.putAll(Map.of("transactional.id", transactionalId,
                "transaction.timeout.ms", 10_000));
        producer = new KafkaProducer<>(forProducer, new ByteArraySerializer(),
                new ByteArraySerializer());
        Map<String, Object> forConsumer = new HashMap<>(reconnect);
        forConsumer.putAll(Map.of("group.id", group, "group.protocol", "consumer",
                "isolation.level", "read_committed", "enable.auto.commit", false,
                "auto.offset.reset", "earliest", "max.poll.records", BATCH));
        consumer = new KafkaConsumer<>(forConsumer, new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
    }

    public static void main(String[] arguments) {
        try {
            new Copier(arguments[0], arguments[1], arguments[3], arguments[4]).run(arguments[2]);
        } catch (RuntimeException error) {
            error.printStackTrace();
        }
        // Not exit(): whatever the clients would still do, somebody starts this program again.
        Runtime.getRuntime().halt(1);
    }

    private void run(String source) {
        producer.initTransactions();
        consumer.subscribe(List.of(source));
        while (true) {
            ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
            if (!records.isEmpty()) {
                copy(records);
            }
        }
    }

    private void copy(ConsumerRecords<byte[], byte[]> records) {
        byte[] transaction = (life + "-" + ++count + "/" + records.count())
                .getBytes(StandardCharsets.UTF_8);
        producer.beginTransaction();
        try {
            for (ConsumerRecord<byte[], byte[]> record : records) {
                ProducerRecord<byte[], byte[]> copy =
                        new ProducerRecord<>(target, record.partition(), null, record.value());
                copy.headers().add("transaction", transaction);
                producer.send(copy);
            }
            producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
            if (random.nextDouble() >= ABORTED) {
                commit();
                return;
            }
        } catch (ProducerFencedException fatal) {
            throw fatal;
        } catch (KafkaException refused) {
            System.err.println("retrying after " + refused);
        }
        producer.abortTransaction();
        rewind();
    }

    /** A commit that took too long is made again: whether it was done is not known. */
    private void commit() {
        while (true) {
            try {
                producer.commitTransaction();
                return;
            } catch (TimeoutException late) {
                System.err.println("commits again after " + late);
            }
        }
    }

    /** To what is committed. */
    private void rewind() {
        Set<TopicPartition> assigned = consumer.assignment();
        Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(assigned);
        for (TopicPartition partition : assigned) {
            OffsetAndMetadata offset = committed.get(partition);
            consumer.seek(partition, offset == null ? 0 : offset.offset());
        }
    }
}
