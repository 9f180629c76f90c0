// SPDX-License-Identifier: Apache-2.0
package gneiss.junit;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** A rule for {@link Faults#add}. It applies to every request until it is narrowed. Immutable. */
public final class Fault {
  private final Map<String, String> fields = new TreeMap<>(); // as JSON

  private Fault() {}

  /** The request reaches the broker this much later. */
  public static Fault delay(Duration time) {
    return of("delay").after(time);
  }

  /** The connection ends before the broker gets the request. */
  public static Fault close() {
    return of("close");
  }

  /** The broker applies the request, and the connection ends instead of the response. */
  public static Fault dropResponse() {
    return of("drop_response");
  }

  /** A Kafka error, such as NOT_ENOUGH_REPLICAS, for Produce, Fetch, OffsetCommit or EndTxn. */
  public static Fault error(String name) {
    return of("error").with("error", quoted(name));
  }

  /** Only for this API, such as Produce. */
  public Fault api(String name) {
    return with("api", quoted(name));
  }

  /** Only for client ids that this RE2 expression matches whole. */
  public Fault clientId(String pattern) {
    return with("client_id", quoted(pattern));
  }

  /** Lets so many matching requests pass first. */
  public Fault skip(long requests) {
    return with("skip", requests);
  }

  /** At most so many times. */
  public Fault count(long faults) {
    return with("count", faults);
  }

  /** For this share of the requests. The same seed chooses the same ones. */
  public Fault probability(double share, long seed) {
    return with("probability", share).with("seed", seed);
  }

  /** The client waits this long for the error, or for the end of its connection. */
  public Fault after(Duration time) {
    return with("delay_ms", time.toMillis());
  }

  /** The rule as JSON. */
  @Override
  public String toString() {
    return fields.entrySet().stream()
        .map(field -> quoted(field.getKey()) + ":" + field.getValue())
        .collect(Collectors.joining(",", "{", "}"));
  }

  private static Fault of(String action) {
    return new Fault().with("action", quoted(action));
  }

  private Fault with(String name, Object json) {
    var changed = new Fault();
    changed.fields.putAll(fields);
    changed.fields.put(name, json.toString());
    return changed;
  }

  private static String quoted(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}
