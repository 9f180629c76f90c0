// SPDX-License-Identifier: Apache-2.0
package gneiss.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.regex.Pattern;

/** The rules of a proxy that injects faults. */
public final class Faults {
  private static final Pattern INJECTED = Pattern.compile("\"injected\":(\\d+)");

  private final URI rules;

  /** Of the proxy whose {@code --http_address} has this URL. */
  public Faults(String httpUrl) {
    rules = URI.create(httpUrl + "/faults");
  }

  /**
   * Adds a rule, which applies when this returns.
   *
   * @throws IllegalArgumentException if it is invalid
   */
  public void add(Fault rule) {
    request("POST", rule.toString());
  }

  /** Removes all rules. */
  public void clear() {
    request("DELETE", "");
  }

  /** How many faults the current rules have injected. */
  public long injected() {
    var counts = INJECTED.matcher(request("GET", "")).results();
    return counts.mapToLong(count -> Long.parseLong(count.group(1))).sum();
  }

  private String request(String method, String body) {
    try {
      var proxy = (HttpURLConnection) rules.toURL().openConnection(Proxy.NO_PROXY);
      proxy.setRequestMethod(method);
      proxy.setReadTimeout(60_000);
      if (!body.isEmpty()) {
        proxy.setDoOutput(true);
        proxy.getOutputStream().write(body.getBytes(UTF_8));
      }
      boolean isInvalid = proxy.getResponseCode() == HttpURLConnection.HTTP_BAD_REQUEST;
      try (var response = isInvalid ? proxy.getErrorStream() : proxy.getInputStream()) {
        String text = new String(response.readAllBytes(), UTF_8);
        if (isInvalid) {
          throw new IllegalArgumentException(text.strip());
        }
        return text;
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
