// SPDX-License-Identifier: Apache-2.0
package gneiss.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A broker process on a free port, with throw-away data. It ends with the JVM at the latest. */
public final class GneissBroker implements AutoCloseable {
  private static final Pattern READY =
      Pattern.compile("ready listeners=[^:]+://([^, ]+)\\S* http=(\\S+).*? (?:data_dir|mode)=(.*)");
  private static final Pattern REGISTRY = Pattern.compile(" registry=([^, ]+)");

  private final Process process;
  private final Path directory;
  private final Matcher ready;
  private String finalLog;
  private volatile GneissBroker proxy; // null without faults

  private GneissBroker(Process process, Path directory, Duration timeout) {
    this.process = process;
    this.directory = directory;
    this.ready = waitUntilReady(timeout);
  }

  public static Builder builder() {
    return new Builder();
  }

  /** The host:port of the first listener, or of the proxy that injects faults. */
  public String getBootstrapServers() {
    return (proxy != null ? proxy : this).getDirectBootstrapServers();
  }

  /** The same without the proxy. */
  public String getDirectBootstrapServers() {
    return ready.group(1);
  }

  /** The rules for the clients of {@link #getBootstrapServers}. */
  public Faults faults() {
    if (proxy == null) {
      throw new IllegalStateException("fault injection is off: use the option faults");
    }
    return new Faults(proxy.getHttpUrl());
  }

  /** The console, its JSON API and the metrics. */
  public String getHttpUrl() {
    return "http://" + ready.group(2);
  }

  /** What serializers take as {@code schema.registry.url}. */
  public String getSchemaRegistryUrl() {
    Matcher registry = REGISTRY.matcher(ready.group());
    if (!registry.find()) {
      throw new IllegalStateException("the Schema Registry is off: use the option schemaRegistry");
    }
    return registry.group(1);
  }

  /** The broker's data, removed by {@link #close}. */
  public Path getDataDir() {
    return Path.of(ready.group(3));
  }

  /** What the broker has logged. Also available after {@link #close}. */
  public synchronized String getLog() {
    if (finalLog != null) {
      return finalLog;
    }
    try {
      return new String(Files.readAllBytes(directory.resolve("broker.log")), UTF_8);
    } catch (IOException e) {
      return "cannot read the broker's log: " + e;
    }
  }

  /** Kills the broker and removes its data. Further calls do nothing. */
  @Override
  public synchronized void close() {
    finalLog = getLog();
    if (proxy != null) {
      proxy.close();
    }
    try {
      process.getOutputStream().close();
      process.waitFor();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the launcher cleans up by itself
    }
  }

  private Matcher waitUntilReady(Duration timeout) {
    var output = new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8));
    var firstLine = new FutureTask<>(output::readLine);
    new Thread(firstLine, "gneiss-start").start();
    try {
      String line = firstLine.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
      Matcher matcher = READY.matcher(line == null ? "" : line);
      if (!matcher.matches()) {
        throw abort("the broker did not start", null);
      }
      return matcher;
    } catch (TimeoutException e) {
      throw abort("the broker was not ready after " + timeout.toMillis() + " ms", e);
    } catch (ExecutionException e) {
      throw abort("cannot read the broker's output", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw abort("interrupted while the broker started", e);
    }
  }

  private IllegalStateException abort(String reason, Exception cause) {
    close();
    return new IllegalStateException(reason + ":\n" + getLog(), cause);
  }

  /** The options of {@link EmbeddedGneiss}, for a broker that the caller starts and closes. */
  public static final class Builder {
    private final List<String> topics = new ArrayList<>();
    private final List<String> settings = new ArrayList<>();
    private Path seed;
    private Path snapshot;
    private int partitions = 1;
    private boolean faults;
    private Duration timeout = Duration.ofMinutes(1);

    private Builder() {}

    public Builder seed(Path seed) {
      this.seed = seed;
      return this;
    }

    public Builder snapshot(Path snapshot) {
      this.snapshot = snapshot;
      return this;
    }

    public Builder topics(String... names) {
      for (String name : names) {
        if (!name.matches("[\\w.-]+")) {
          throw new IllegalArgumentException(
              "topic \"" + name + "\": use ASCII letters, digits, '.', '_' and '-'");
        }
        topics.add(name);
      }
      return this;
    }

    public Builder partitions(int partitions) {
      this.partitions = partitions;
      return this;
    }

    /** Serves the Schema Registry on a free port. */
    public Builder schemaRegistry() {
      settings.add(0, "schema.registry.listeners=http://127.0.0.1:0");
      return this;
    }

    /** Puts a proxy in front of the broker, which injects {@link GneissBroker#faults}. */
    public Builder faults() {
      faults = true;
      return this;
    }

    /** Adds settings, each as {@code name=value}. */
    public Builder brokerProperties(String... properties) {
      settings.addAll(List.of(properties));
      return this;
    }

    /** How long the start may take; one minute by default. */
    public Builder timeout(Duration timeout) {
      this.timeout = timeout;
      return this;
    }

    /**
     * Returns a broker that is ready.
     *
     * @throws IllegalStateException with the broker's log, if it does not start
     */
    public GneissBroker start() {
      if (seed != null && !topics.isEmpty()) {
        throw new IllegalArgumentException(
            "topics cannot be combined with seed: list the topics in the seed");
      }
      GneissBroker broker = launch(this::flags);
      if (faults) {
        String upstream = "--proxy=" + broker.getDirectBootstrapServers();
        try {
          broker.proxy = launch(directory -> List.of("--faults", upstream));
        } catch (RuntimeException e) {
          broker.close();
          throw e;
        }
      }
      return broker;
    }

    private interface Flags {
      List<String> in(Path directory) throws IOException;
    }

    private GneissBroker launch(Flags flags) {
      try {
        Path launcher = NativeBundle.launcher();
        Path directory = Files.createTempDirectory("gneiss-test-");
        // Through sh, so that a noexec mount is a failed start like any other, and is cleaned up.
        var command = new ArrayList<>(List.of("/bin/sh", launcher.toString(), directory.toString()));
        command.addAll(flags.in(directory));
        return new GneissBroker(new ProcessBuilder(command).start(), directory, timeout);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private List<String> flags(Path directory) throws IOException {
      var flags = new ArrayList<String>();
      if (snapshot == null) {
        flags.add("--data_dir=" + directory.resolve("data"));
      } else {
        flags.addAll(List.of("--from=" + snapshot, "--scratch_dir=" + directory));
      }
      if (seed != null) {
        flags.add("--seed=" + seed);
      } else if (!topics.isEmpty()) {
        flags.add("--seed=" + writeSeed(directory));
      }
      flags.add("--set=num.partitions=" + partitions);
      flags.add("--set=log.flush.interval.messages=" + Long.MAX_VALUE); // tests need no fsync
      settings.forEach(setting -> flags.add("--set=" + setting));
      return flags;
    }

    private Path writeSeed(Path directory) throws IOException {
      var lines = new ArrayList<String>();
      for (String topic : topics) {
        lines.add("{\"topic\":\"" + topic + "\",\"partitions\":" + partitions + "}");
      }
      return Files.write(directory.resolve("topics.jsonl"), lines);
    }
  }
}
