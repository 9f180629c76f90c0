// SPDX-License-Identifier: Apache-2.0

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.StringJoiner;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** kafka-clients behind the commands of drivers.py. */
public final class Driver {
    private KafkaProducer<String, String> producer;
    private KafkaShareConsumer<String, String> consumer;
    private AutoCloseable client;

    public static void main(String[] arguments) throws Exception {
        PrintStream responses = System.out;
        Driver driver = new Driver();
        for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
            responses.println(driver.run(lines.nextLine().split(" ")));
        }
    }

    private String run(String[] words) throws Exception {
        switch (words[0]) {
            case "producer" -> openProducer(Map.of("bootstrap.servers", words[1]));
            case "transactional" -> {
                openProducer(Map.of("bootstrap.servers", words[1], "transactional.id", words[2]));
                producer.initTransactions();
            }
            case "worker" -> {
                var text = new StringDeserializer();
                Map<String, Object> settings = Map.of(
                        "bootstrap.servers", words[1], "group.id", words[2], "fetch.max.wait.ms", 50);
                client = consumer = new KafkaShareConsumer<>(settings, text, text);
                consumer.subscribe(List.of(words[2]));
            }
            case "close" -> client.close();
            case "begin" -> producer.beginTransaction();
            case "commit" -> producer.commitTransaction();
            case "abort" -> producer.abortTransaction();
            case "send" -> {
                return send(words);
            }
            case "poll" -> {
                return poll();
            }
            case "example" -> {
                return example(words[1], Arrays.copyOfRange(words, 2, words.length));
            }
            default -> throw new IllegalArgumentException(words[0]);
        }
        return "";
    }

    private void openProducer(Map<String, Object> settings) {
        client = producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    private String send(String[] words) throws InterruptedException {
        var record = new ProducerRecord<>(words[1], nullable(words[2]), nullable(words[3]));
        for (String header : Arrays.copyOfRange(words, 4, words.length)) {
            String[] parts = header.split("=");
            record.headers().add(parts[0], parts[1].getBytes(StandardCharsets.UTF_8));
        }
        try {
            return Long.toString(producer.send(record).get().offset());
        } catch (ExecutionException error) {
            return Errors.forException(error.getCause()).name() + " " + error.getCause().getMessage();
        }
    }

    private String poll() {
        var values = new StringJoiner(" ");
        consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
        consumer.commitSync();
        return values.toString();
    }

    private static String example(String name, String[] arguments) throws ReflectiveOperationException {
        var output = new ByteArrayOutputStream();
        System.setOut(new PrintStream(output));
        Class.forName(name).getMethod("main", String[].class).invoke(null, (Object) arguments);
        return output.toString().strip().replace('\n', ';');
    }

    private static String nullable(String word) {
        return word.equals("null") ? null : word;
    }
}
