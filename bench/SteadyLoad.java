// SPDX-License-Identifier: Apache-2.0
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;

/**
 * SteadyLoad BOOTSTRAP RATE WARM_UP_SECONDS SECONDS TOPIC [IDLE_TOPIC...]: a producer and a group's
 * consumer with default settings, random keys and values of 1000 bytes. It prints "warm", and at
 * the end the latencies as JSON, from the time a record was due until it was consumed. A missing
 * or repeated record fails the run.
 */
public class SteadyLoad {
  private static final Duration POLL = Duration.ofMillis(100);
  private static final long DRAIN_NANOS = Duration.ofMinutes(2).toNanos();

  private final int rate, warmUpRecords, records;
  private final long start = System.nanoTime();

  private SteadyLoad(int rate, int warmUpSeconds, int seconds) {
    this.rate = rate;
    warmUpRecords = rate * warmUpSeconds;
    records = warmUpRecords + rate * seconds;
  }

  public static void main(String[] args) {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", args[0]),
        new IntegerSerializer(), new ByteArraySerializer());
    var consumer = new KafkaConsumer<>(
        Map.<String, Object>of(
            "bootstrap.servers", args[0], "group.id", "steady", "auto.offset.reset", "earliest"),
        new IntegerDeserializer(), new ByteArrayDeserializer());
    consumer.subscribe(List.of(args).subList(4, args.length));
    while (consumer.assignment().isEmpty()) consumer.poll(POLL);
    var load = new SteadyLoad(
        Integer.parseInt(args[1]), Integer.parseInt(args[2]), Integer.parseInt(args[3]));
    new Thread(() -> load.produce(producer, args[4])).start();
    float[] ms = load.consume(consumer);
    Arrays.sort(ms);
    System.out.printf(Locale.ROOT, "{\"p50_ms\": %f, \"p99_ms\": %f, \"p999_ms\": %f}%n",
        ms[ms.length / 2], ms[(int) (ms.length * 0.99)], ms[(int) (ms.length * 0.999)]);
    Runtime.getRuntime().halt(0);
  }

  private long nanosSinceDue(int number) {
    return System.nanoTime() - start - number * 1_000_000_000L / rate;
  }

  private void produce(KafkaProducer<Integer, byte[]> producer, String topic) {
    var random = new Random(1);
    byte[] filler = new byte[1000];
    random.nextBytes(filler);
    for (int number = 0; number < records; number++) {
      if (number == warmUpRecords) System.out.println("warm");
      while (nanosSinceDue(number) < 0) LockSupport.parkNanos(1_000_000);
      byte[] value = ByteBuffer.wrap(filler.clone()).putInt(number).array();
      producer.send(new ProducerRecord<>(topic, random.nextInt(), value));
    }
  }

  private float[] consume(KafkaConsumer<Integer, byte[]> consumer) {
    float[] ms = new float[records - warmUpRecords];
    var seen = new BitSet(records);
    for (int missing = records; missing > 0;) {
      if (nanosSinceDue(records) > DRAIN_NANOS) {
        throw new IllegalStateException(missing + " records are missing");
      }
      for (var record : consumer.poll(POLL)) {
        int number = ByteBuffer.wrap(record.value()).getInt();
        if (seen.get(number)) throw new IllegalStateException("record " + number + " came twice");
        seen.set(number);
        missing--;
        if (number >= warmUpRecords) ms[number - warmUpRecords] = nanosSinceDue(number) / 1e6f;
      }
    }
    return ms;
  }
}
