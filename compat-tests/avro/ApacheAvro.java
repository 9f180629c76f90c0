// SPDX-License-Identifier: Apache-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.RandomData;

/** Answers the cases of run_avro.py, one JSON object a line, with Apache Avro. */
public final class ApacheAvro {
  private static final ObjectMapper JSON = new ObjectMapper();

  public static void main(String[] arguments) throws IOException {
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    PrintStream out = new PrintStream(System.out, true, UTF_8);
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      out.println(answer(JSON.readTree(line)));
    }
  }

  private static ObjectNode answer(JsonNode question) throws IOException {
    String reference = question.get("reference").asText();
    Schema before = parse(reference, question.get("old").asText());
    Schema after = parse(reference, question.get("new").asText());
    ObjectNode answer = JSON.createObjectNode().put("valid", before != null && after != null);
    if (before == null || after == null) {
      return answer;
    }
    answer.put("canonical", after.toString(List.of(new Schema.Parser().parse(reference)), false));
    answer.put("resolved", after.toString());
    answer.put("backward", errorTypes(after, before));
    answer.put("forward", errorTypes(before, after));
    if (question.has("value_seed")) {
      addValue(before, question.get("value_seed").asLong(), answer);
    }
    return answer;
  }

  private static Schema parse(String reference, String text) {
    Schema.Parser parser = new Schema.Parser(NameValidator.STRICT_VALIDATOR);
    parser.parse(reference);
    try {
      return parser.parse(text);
    } catch (RuntimeException invalid) {
      return null;
    }
  }

  private static String errorTypes(Schema reader, Schema writer) {
    var result = SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getResult();
    return result.getIncompatibilities().stream()
        .map(found -> found.getType().name())
        .distinct()
        .sorted()
        .collect(Collectors.joining(" "));
  }

  private static void addValue(Schema schema, long seed, ObjectNode answer) throws IOException {
    Object value = new RandomData(schema, 1, seed).iterator().next();
    ByteArrayOutputStream json = new ByteArrayOutputStream();
    ByteArrayOutputStream binary = new ByteArrayOutputStream();
    EncoderFactory encoders = EncoderFactory.get();
    for (Encoder encoder :
        List.of(encoders.jsonEncoder(schema, json), encoders.binaryEncoder(binary, null))) {
      new GenericDatumWriter<>(schema).write(value, encoder);
      encoder.flush();
    }
    answer.put("json", json.toString(UTF_8));
    ArrayNode bytes = answer.putArray("binary");
    for (byte next : binary.toByteArray()) {
      bytes.add(next & 0xff);
    }
  }
}
