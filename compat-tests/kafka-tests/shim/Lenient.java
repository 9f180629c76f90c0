// SPDX-License-Identifier: Apache-2.0
package shim;

import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.server.common.MetadataVersion;
import org.junit.jupiter.api.Assertions;

/**
 * Like Diverted, but only for calls in test classes. Gneiss words its error messages differently on
 * purpose, and the order of many lists in Kafka's responses is that of a hash table. A comparison
 * that fails only for these reasons is noted, and the test goes on to its other assertions.
 */
public final class Lenient {
  private static final Pattern EXCEPTION = Pattern.compile("errors\\.\\w+Exception");
  private static final Pattern BRACKETS = Pattern.compile("[(\\[]([^()\\[\\]]*)[)\\]]");

  /** Called with each error message that is read from a response. */
  public static String noteMessage(String message) {
    if (message != null && !message.isEmpty() && Job.current() != null)
      Job.current().messages.add(message);
    return message;
  }

  public static void Assertions_assertEquals(Object expected, Object actual) {
    Assertions_assertEquals(expected, actual, (String) null);
  }
  public static void Assertions_assertEquals(Object expected, Object actual, String note) {
    Assertions_assertEquals(expected, actual, () -> note);
  }
  public static void Assertions_assertEquals(
      Object expected, Object actual, Supplier<String> note) {
    if (Objects.equals(expected, actual))
      return;
    boolean isWording = actual instanceof String text
        ? isMessage(text)
        : !("" + expected).equals("" + actual) && normalized(expected).equals(normalized(actual));
    if (!isWording || !tolerate(expected, actual))
      Assertions.assertEquals(expected, actual, note);
  }

  public static boolean String_contains(String text, CharSequence part) {
    return text.contains(part) || isMessage(text) && tolerate(part, text);
  }
  public static boolean String_startsWith(String text, String part) {
    return text.startsWith(part) || isMessage(text) && tolerate(part, text);
  }
  public static MetadataVersion MetadataVersion_latestTesting() {
    return MetadataVersion.latestProduction();
  }

  private static boolean isMessage(String text) {
    return Job.current().messages.stream().anyMatch(text.strip()::endsWith);
  }

  /**
   * The text of a response without its error messages, and with its lists sorted. Anything else
   * stays as it is.
   */
  private static String normalized(Object value) {
    String text = "" + value;
    if (!text.contains("rrorCode=") && !text.contains("groupId='"))
      return text;
    text = text.replaceAll("rrorMessage=(null|'.*?')(?=\\)|, \\w+=)", "");
    for (Matcher innermost; (innermost = BRACKETS.matcher(text)).find();)
      text = innermost.replaceAll(match
          -> Matcher.quoteReplacement(Stream.of(match.group(1).split(", "))
                  .sorted()
                  .collect(Collectors.joining(";", "<", ">"))));
    return text;
  }

  private static boolean tolerate(Object expected, Object actual) {
    if (Agent.ON_KAFKA || Boolean.getBoolean("shim.strict"))
      return false;
    if (!EXCEPTION.matcher("" + expected)
            .results()
            .allMatch(name -> ("" + actual).contains(name.group())))
      return false;
    Job.current().wording.add("<" + expected + "> is <" + actual + ">");
    return true;
  }
}
