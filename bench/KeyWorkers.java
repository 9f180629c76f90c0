// SPDX-License-Identifier: Apache-2.0

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * KeyWorkers BOOTSTRAP TOPIC WORKERS JOBS, for events.py. Writes a backlog of 100-byte jobs with 200 keys. Then share
 * consumers with default settings take 10 ms for each. Time counts from the first delivery; a job out of order fails the run.
 */
public final class KeyWorkers {
    private static final int KEYS = 200;
    private static final AtomicIntegerArray FINISHED_OF_KEY = new AtomicIntegerArray(KEYS);
    private static final AtomicInteger FINISHED = new AtomicInteger();
    private static final AtomicLong START = new AtomicLong();
    private static final AtomicLong END = new AtomicLong();

    private KeyWorkers() {}

    public static void main(String[] arguments) throws InterruptedException {
        String bootstrap = arguments[0];
        String topic = arguments[1];
        int jobs = Integer.parseInt(arguments[3]);
        var text = new StringSerializer();
        try (var producer = new KafkaProducer<>(Map.of("bootstrap.servers", bootstrap), text, text)) {
            for (int i = 0; i < jobs; i++) {
                producer.send(new ProducerRecord<>(topic, Integer.toString(i % KEYS), "%0100d".formatted(i / KEYS)));
            }
        }
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        List<Thread> workers = new ArrayList<>();
        for (int i = 0; i < Integer.parseInt(arguments[2]); i++) {
            workers.add(new Thread(() -> work(bootstrap, topic, jobs)));
            workers.get(i).start();
        }
        for (Thread worker : workers) {
            worker.join();
        }
        System.out.println("{\"jobs/s\": " + jobs * 1e9 / (END.get() - START.get()) + "}");
    }

    private static void work(String bootstrap, String topic, int jobs) {
        var text = new StringDeserializer();
        try (var consumer = new KafkaShareConsumer<>(Map.of("bootstrap.servers", bootstrap, "group.id", topic), text, text)) {
            consumer.subscribe(List.of(topic));
            while (FINISHED.get() < jobs) {
                for (var job : consumer.poll(Duration.ofMillis(100))) {
                    START.compareAndSet(0, System.nanoTime());
                    Thread.sleep(10);
                    if (FINISHED_OF_KEY.getAndIncrement(Integer.parseInt(job.key())) != Integer.parseInt(job.value())) {
                        throw new IllegalStateException("offset " + job.offset() + " is out of order");
                    }
                    if (FINISHED.incrementAndGet() == jobs) {
                        END.set(System.nanoTime());
                    }
                }
            }
            consumer.commitSync(); // or the close would release the last jobs
        } catch (InterruptedException error) {
            throw new IllegalStateException(error);
        }
    }
}
