// SPDX-License-Identifier: Apache-2.0

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

/**
 * The load of share.py: {@code ShareLoad BOOTSTRAP TOPIC}. One JVM serves all runs, to stay warm.
 *
 * <p>Commands on stdin: "start GROUP MODE WORKERS", "count" and "stop". Each is answered with the
 * number of acknowledgements that the broker has confirmed in this run.
 */
public final class ShareLoad {
    private final LongAdder confirmed = new LongAdder();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean stopping;

    public static void main(String[] arguments) throws InterruptedException {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
        Scanner input = new Scanner(System.in);
        ShareLoad load = null;
        while (input.hasNext()) {
            String command = input.next();
            if (command.equals("start")) {
                load = new ShareLoad();
                load.start(settings(arguments[0], input.next(), input.next()), arguments[1], input.nextInt());
            } else if (command.equals("stop")) {
                load.stop();
            }
            System.out.println(load.confirmed.sum());
        }
        System.exit(0);
    }

    private static Map<String, Object> settings(String bootstrap, String group, String mode) {
        boolean single = mode.equals("single");
        return Map.of("bootstrap.servers", bootstrap, "group.id", group,
                "share.acknowledgement.mode", mode.equals("explicit") ? "explicit" : "implicit",
                "share.acquire.mode", single ? "record_limit" : "batch_optimized",
                "max.poll.records", single ? 1 : 500);
    }

    private static void fail(Throwable error) {
        error.printStackTrace();
        System.exit(1);
    }

    /** Returns when every worker has had a record. */
    private void start(Map<String, Object> settings, String topic, int workers) throws InterruptedException {
        CountDownLatch joining = new CountDownLatch(workers);
        for (int i = 0; i < workers; i++) {
            threads.add(new Thread(() -> work(settings, topic, joining)));
        }
        threads.forEach(Thread::start);
        if (!joining.await(2, TimeUnit.MINUTES)) {
            throw new IllegalStateException(joining.getCount() + " workers got no record");
        }
    }

    private void stop() throws InterruptedException {
        stopping = true;
        for (Thread thread : threads) {
            thread.join();
        }
    }

    private void work(Map<String, Object> settings, String topic, CountDownLatch joining) {
        boolean explicit = settings.get("share.acknowledgement.mode").equals("explicit");
        var bytes = new ByteBufferDeserializer();
        try (var consumer = new KafkaShareConsumer<>(settings, bytes, bytes)) {
            consumer.setAcknowledgementCommitCallback((offsets, error) -> {
                if (error != null) {
                    fail(error);
                }
                offsets.values().forEach(partition -> confirmed.add(partition.size()));
            });
            consumer.subscribe(List.of(topic));
            boolean joined = false;
            while (!stopping) {
                var records = consumer.poll(Duration.ofMillis(200));
                if (explicit) {
                    records.forEach(record -> consumer.acknowledge(record));
                }
                if (!joined && !records.isEmpty()) {
                    joined = true;
                    joining.countDown();
                }
                if (joined && joining.getCount() > 0) {
                    // Saves the backlog for the measurement, without holding locks.
                    consumer.commitSync();
                    joining.await(1, TimeUnit.SECONDS);
                }
            }
        } catch (InterruptedException error) {
            fail(error);
        }
    }
}
