// SPDX-License-Identifier: Apache-2.0

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * {@code GroupLifecycle BOOTSTRAP GROUP TOPIC}: a read_committed share group from its first record
 * to its deletion. The topic is empty and has one partition.
 */
public record GroupLifecycle(String bootstrap, String group, TopicPartition partition, Admin admin) {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    public static void main(String[] arguments) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", arguments[0]))) {
            var partition = new TopicPartition(arguments[2], 0);
            var lifecycle = new GroupLifecycle(arguments[0], arguments[1], partition, admin);
            lifecycle.produce();
            lifecycle.renewReleaseAndAccept();
            lifecycle.rewind();
            lifecycle.delete();
        }
    }

    /** Records at offsets 0, 2 and 4, each followed by its marker. */
    private void produce() throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "transactional.id", group);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            for (String value : List.of("first", "aborted", "second")) {
                producer.beginTransaction();
                producer.send(new ProducerRecord<>(partition.topic(), value)).get();
                if (value.equals("aborted")) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
        }
        var end = new ListOffsetsOptions(IsolationLevel.READ_COMMITTED);
        await(6L, () -> admin.listOffsets(Map.of(partition, OffsetSpec.latest()), end)
                .partitionResult(partition).get().offset());
    }

    private void renewReleaseAndAccept() throws Exception {
        try (var consumer = subscribe()) {
            receive(consumer, AcknowledgeType.RENEW, "first 1", "second 1");
            receive(consumer, AcknowledgeType.RELEASE, "first 1", "second 1");
            receive(consumer, AcknowledgeType.ACCEPT, "first 2", "second 2");
            await(List.of(Set.of(partition)), () -> describe().members().stream()
                    .map(member -> member.assignment().topicPartitions()).toList());
        }
        await(GroupState.EMPTY, () -> describe().groupState());
        await(Optional.of(0L), () -> offsets().get(partition).lag());
    }

    private void rewind() throws Exception {
        admin.alterShareGroupOffsets(group, Map.of(partition, 2L)).all().get();
        expect(2L, offsets().get(partition).startOffset());
        try (var consumer = subscribe()) {
            receive(consumer, AcknowledgeType.REJECT, "second 1");
        }
        await(GroupState.EMPTY, () -> describe().groupState());
    }

    private void delete() throws Exception {
        admin.deleteShareGroupOffsets(group, Set.of(partition.topic())).all().get();
        expect(Map.of(), offsets());
        expect(List.of(group), groups());
        admin.deleteShareGroups(List.of(group)).all().get();
        expect(List.of(), groups());
    }

    private KafkaShareConsumer<String, String> subscribe() {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", bootstrap, "group.id", group, "share.acknowledgement.mode", "explicit");
        var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(partition.topic()));
        return consumer;
    }

    /** Each of {@code expected} is a value and its delivery count. */
    private static void receive(KafkaShareConsumer<String, String> consumer, AcknowledgeType type,
            String... expected) throws Exception {
        List<String> received = new ArrayList<>();
        await(true, () -> {
            for (var record : consumer.poll(Duration.ofMillis(200))) {
                received.add(record.value() + " " + record.deliveryCount().orElseThrow());
                consumer.acknowledge(record, type);
            }
            return received.size() >= expected.length;
        });
        expect(List.of(expected), received);
        expect(List.of(Optional.empty()), List.copyOf(consumer.commitSync().values()));
    }

    private ShareGroupDescription describe() throws Exception {
        return admin.describeShareGroups(List.of(group)).all().get().get(group);
    }

    private Map<TopicPartition, SharePartitionOffsetInfo> offsets() throws Exception {
        return admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec())).all().get().get(group);
    }

    private List<String> groups() throws Exception {
        return admin.listGroups(ListGroupsOptions.forShareGroups()).all().get().stream()
                .map(GroupListing::groupId).toList();
    }

    private static void await(Object expected, Callable<Object> actual) throws Exception {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        Object last = actual.call();
        while (!expected.equals(last) && System.nanoTime() < deadline) {
            Thread.sleep(50);
            last = actual.call();
        }
        expect(expected, last);
    }

    private static void expect(Object expected, Object actual) {
        if (!expected.equals(actual)) {
            throw new AssertionError("expected " + expected + ", got " + actual);
        }
    }
}
