// SPDX-License-Identifier: Apache-2.0
package gneiss.settings;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.StringReader;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import kafka.server.KafkaConfig;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.storage.internals.log.LogConfig;

/** Kafka's own classes for settings behind the lines of text that the README describes. */
public final class KafkaSettings {
    private static final String REFUSED = "refused ";
    private static final String TAKEN = "taken ";

    private final KafkaConfig broker = KafkaConfig.fromProps(plainBroker(), false);

    public static void main(String[] args) throws IOException {
        BufferedReader in =
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        PrintStream out = new PrintStream(System.out, false, StandardCharsets.UTF_8);
        KafkaSettings settings = new KafkaSettings();
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            out.println(settings.answer(line.split(" ", -1)));
            out.flush();
        }
    }

    private String answer(String[] words) {
        try {
            return switch (words[0]) {
                case "keys" -> TAKEN + keys(words[1]);
                case "broker" -> TAKEN + shown(brokerValue(words), words);
                case "topic" -> TAKEN + shown(topicValue(words), words);
                case "admin", "producer", "consumer" -> TAKEN + shown(clientValue(words), words);
                case "file" -> TAKEN + file(HexFormat.of().parseHex(words[1]));
                case "text" -> TAKEN + encoded(
                    new String(HexFormat.of().parseHex(words[1]), StandardCharsets.UTF_8));
                default -> throw new IllegalStateException("unknown line");
            };
        } catch (Exception | ExceptionInInitializerError refused) {
            return REFUSED + encoded(String.valueOf(refused.getMessage()));
        }
    }

    /** One node that is broker and controller, with nothing set that it need not have. */
    private static Properties plainBroker() {
        Properties properties = new Properties();
        properties.put("process.roles", "broker,controller");
        properties.put("node.id", "1");
        properties.put("listeners", "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093");
        properties.put("controller.listener.names", "CONTROLLER");
        properties.put("controller.quorum.voters", "1@127.0.0.1:9093");
        return properties;
    }

    private static Properties settings(String[] words) {
        Properties properties = new Properties();
        for (int i = 1; i < words.length; ++i) {
            int equals = words[i].indexOf('=');
            properties.put(decoded(words[i].substring(0, equals)),
                           decoded(words[i].substring(equals + 1)));
        }
        return properties;
    }

    private static Object brokerValue(String[] words) {
        Properties properties = plainBroker();
        properties.putAll(settings(words));
        return KafkaConfig.fromProps(properties, false).values().get(firstName(words));
    }

    private Object topicValue(String[] words) {
        Map<String, String> topic = Utils.propsToStringMap(settings(words));
        Map<String, Object> defaults = broker.extractLogConfigMap();
        LogConfig.validate(Map.of(), topic, defaults, false);
        return LogConfig.fromProps(defaults, settings(words)).values().get(firstName(words));
    }

    private static Object clientValue(String[] words) {
        Properties properties = settings(words);
        properties.remove(firstName(words), "?");
        properties.putIfAbsent("bootstrap.servers", "127.0.0.1:9092");
        for (String part : List.of("key", "value")) {
            properties.put(part + ".serializer", ByteArraySerializer.class);
            properties.put(part + ".deserializer", ByteArrayDeserializer.class);
        }
        AbstractConfig config = switch (words[0]) {
            case "admin" -> new AdminClientConfig(properties);
            case "producer" -> new ProducerConfig(properties);
            default -> new ConsumerConfig(properties);
        };
        return config.values().get(firstName(words));
    }

    private static ConfigDef definitionOf(String kind) {
        return switch (kind) {
            case "broker" -> AbstractKafkaConfig.CONFIG_DEF;
            case "topic" -> LogConfig.configDefCopy();
            case "admin" -> AdminClientConfig.configDef();
            case "producer" -> ProducerConfig.configDef();
            case "consumer" -> ConsumerConfig.configDef();
            default -> GroupConfig.CONFIG_DEF;
        };
    }

    private static String firstName(String[] words) {
        return words[1].substring(0, words[1].indexOf('='));
    }

    /** As DescribeConfigs tells the value. */
    private static String shown(Object value, String[] words) {
        ConfigDef.ConfigKey key = definitionOf(words[0]).configKeys().get(firstName(words));
        if (key == null || value == null) return "";
        return encoded(ConfigDef.convertToString(value, key.type));
    }

    /** Java's reading of a file, each setting as "name=value". */
    private static String file(byte[] bytes) throws IOException {
        Properties properties = new Properties();
        properties.load(new StringReader(new String(bytes, StandardCharsets.UTF_8)));
        List<String> settings = new ArrayList<>();
        new TreeMap<>(Utils.propsToStringMap(properties))
            .forEach((name, value) -> {
                if (!name.isEmpty()) settings.add(encoded(name) + "=" + encoded(value));
            });
        return String.join(" ", settings);
    }

    /** Every setting that is described, as "name=type:default", or "name=type" without one. */
    private static String keys(String kind) {
        ConfigDef definition = definitionOf(kind);
        boolean isClient = List.of("admin", "producer", "consumer").contains(kind);
        List<String> settings = new ArrayList<>();
        for (ConfigDef.ConfigKey key : new TreeMap<>(definition.configKeys()).values()) {
            if (key.internalConfig && !isClient) continue;
            String value = key.hasDefault() && key.defaultValue != null
                ? ":" + encoded(ConfigDef.convertToString(key.defaultValue, key.type)) : "";
            settings.add(key.name + "=" + key.type + value);
        }
        return String.join(" ", settings);
    }

    private static String decoded(String text) {
        return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    /** Letters, digits and what settings are full of as they are, other bytes as %XX. */
    private static String encoded(String text) {
        StringBuilder result = new StringBuilder();
        for (byte b : text.getBytes(StandardCharsets.UTF_8)) {
            boolean plain = b > ' ' && b < 0x7f && b != '%' && b != '=';
            result.append(plain ? String.valueOf((char) b) : String.format("%%%02X", b & 0xff));
        }
        return result.toString();
    }
}
