// SPDX-License-Identifier: Apache-2.0
package shim;

import static org.junit.platform.engine.discovery.DiscoverySelectors.*;

import java.io.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.regex.Pattern;
import org.apache.kafka.common.utils.Utils;
import org.junit.platform.engine.*;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.*;
import org.junit.platform.launcher.core.*;
import org.opentest4j.TestAbortedException;

/**
 * Runner OUT JOBS. Each line of OUT/plan is CLASS[#METHOD] NODES [jaas] [whole].
 * Appends a line for each test to OUT/results.tsv, and keeps the logs and settings of failures.
 */
public final class Runner implements TestExecutionListener {
  private static final long TIMEOUT_MS = 1000 * Long.getLong("shim.timeout");
  private static Path out;
  private static PrintStream results;

  private final Job job;
  private final String name;
  private volatile boolean hasFailure;
  private volatile long began = System.currentTimeMillis();

  private Runner(Job job, String name) {
    this.job = job;
    this.name = name;
  }

  public static void main(String[] arguments) throws Exception {
    out = Path.of(arguments[0]);
    results =
        new PrintStream(new FileOutputStream(out.resolve("results.tsv").toFile(), true), true);
    Job.CURRENT.set(new Job(out, "quorum", false, System.err));
    System.setErr(new PrintStream(new OutputStream() { // the clients' log
      @Override
      public void write(int b) {
        write(new byte[] {(byte) b}, 0, 1);
      }
      @Override
      public void write(byte[] bytes, int from, int count) {
        (Job.current() == null ? System.out : Job.current().log).write(bytes, from, count);
      }
    }));
    Thread.currentThread().setUncaughtExceptionHandler((thread, thrown) -> {
      thrown.printStackTrace();
      System.exit(2);
    });
    ExecutorService lanes = Executors.newFixedThreadPool(Integer.parseInt(arguments[1]));
    ExecutorService jaasLane = Executors.newSingleThreadExecutor();
    List<String> plan = new ArrayList<>(Files.readAllLines(out.resolve("plan")));
    plan.sort(Comparator.comparing(line -> !line.matches(".* (whole|jaas)"))); // these take longest
    List<Future<?>> jobs = new ArrayList<>();
    for (String line : plan) {
      String[] words = line.split(" ");
      boolean jaas = line.contains(" jaas"), whole = line.contains(" whole");
      ExecutorService lane = jaas ? jaasLane : lanes;
      discover(words[0], words[1], whole)
          .forEach((name, tests) -> jobs.add(lane.submit(() -> run(name, tests, words[1], jaas))));
    }
    System.out.println(jobs.size() + " jobs");
    for (Future<?> job : jobs) job.get();
    Runtime.getRuntime().halt(0);
  }

  /** The tests of each job, by its name. */
  private static Map<String, List<DiscoverySelector>> discover(
      String selection, String nodes, boolean whole) throws IOException {
    String[] wanted = selection.split("#");
    List<Pattern> excluded = Files.readAllLines(Path.of(System.getProperty("shim.excluded")))
                                 .stream()
                                 .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                                 .map(line -> Pattern.compile("\\.(" + line + ")( |$)"))
                                 .toList();
    Map<String, List<DiscoverySelector>> jobs = new TreeMap<>();
    TestPlan found = LauncherFactory.create().discover(request(List.of(selectClass(wanted[0]))));
    boolean exists = false;
    for (TestIdentifier test : found.getDescendants(found.getRoots().iterator().next())) {
      if (!(test.getSource().orElse(null) instanceof MethodSource method))
        continue;
      if (wanted.length > 1 && !method.getMethodName().matches(wanted[1]))
        continue;
      exists = true;
      String name = wanted[0] + "#" + method.getMethodName();
      if (excluded.stream().anyMatch(pattern -> pattern.matcher(name + " " + nodes).find()))
        results.printf("excluded\t%s\t%s\t0\t%n", name, nodes);
      else
        jobs.computeIfAbsent(whole ? wanted[0] : name, key -> new ArrayList<>())
            .add(selectUniqueId(test.getUniqueId()));
    }
    if (!exists)
      results.printf("fail\t%s\t%s\t0\tthere is no such test%n", selection, nodes);
    return jobs;
  }

  private static LauncherDiscoveryRequest request(List<DiscoverySelector> tests) {
    return LauncherDiscoveryRequestBuilder.request()
        .selectors(tests)
        .configurationParameters(Map.of("junit.jupiter.extensions.autodetection.enabled", "true",
            "junit.jupiter.execution.timeout.mode", "disabled",
            "junit.jupiter.params.displayname.default", "{displayName}.{argumentsWithNames}"))
        .build();
  }

  private static Void run(String name, List<DiscoverySelector> tests, String nodes, boolean jaas)
      throws Exception {
    Path directory = out.resolve(nodes).resolve(name);
    Utils.delete(directory.toFile());
    Files.createDirectories(directory);
    try (PrintStream log = new PrintStream(directory.resolve("test.log").toFile())) {
      Job job = new Job(directory, nodes, jaas, log);
      Job.CURRENT.set(job);
      Runner listener = new Runner(job, name);
      Thread thread =
          new Thread(() -> LauncherFactory.create().execute(request(tests), listener), "test");
      thread.start();
      while (thread.isAlive() && System.currentTimeMillis() < listener.began + TIMEOUT_MS) {
        thread.join(500);
        job.clusters.values().forEach(MetadataView::refreshQuietly);
      }
      if (thread.isAlive()) {
        Throwable hang = new TimeoutException("no end after " + TIMEOUT_MS / 1000 + " s");
        hang.setStackTrace(thread.getStackTrace());
        job.nodes.forEach(Node::checkAlive);
        job.notApplicable = null;
        listener.report(name, hang);
        job.isAbandoned = true;
        thread.interrupt();
      }
      job.nodes.forEach(Node::kill);
      job.clusters.values().forEach(MetadataView::disconnect);
      if (!listener.hasFailure)
        Utils.delete(directory.toFile());
    }
    return null;
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    began = System.currentTimeMillis();
    job.notApplicable = job.crash = null;
    job.isAdapted = false;
    job.keyPairs.set(0);
    job.wording.clear();
    job.log.println("== " + test.getDisplayName());
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (job.isAbandoned)
      return;
    job.nodes.forEach(Node::checkAlive);
    if (test.isTest() || result.getThrowable().isPresent() || job.crash != null)
      report(nameOf(test), result.getThrowable().orElse(null));
    else if (test.getSource().isPresent() && !hasFailure)
      write("finished", nameOf(test), "");
    job.crash = null;
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    write("disabled", nameOf(test), reason);
  }

  private String nameOf(TestIdentifier test) {
    String last = test.getUniqueIdObject().getLastSegment().getValue();
    if (!(test.getSource().orElse(null) instanceof MethodSource method))
      return name;
    return name.split("#")[0] + "#" + method.getMethodName()
        + (last.startsWith("#") ? "[" + last.substring(1) + "]" : "");
  }

  /** A key of LABELS in report.py. */
  private String status(Throwable thrown) {
    if (job.crash != null)
      return "crash";
    if (thrown == null)
      return job.isAdapted ? "adapted" : job.wording.isEmpty() ? "pass" : "lenient";
    if (thrown instanceof TestAbortedException)
      return "disabled";
    // JUnit attaches what the teardown throws to the test's own failure.
    boolean isOfTearDown = !isNotApplicable(thrown)
        && Arrays.stream(thrown.getSuppressed()).anyMatch(Runner::isNotApplicable);
    if (job.notApplicable == null || isOfTearDown)
      return "fail";
    return job.notApplicable.startsWith("nodes:") ? "nodes" : "internals";
  }

  private static boolean isNotApplicable(Throwable thrown) {
    return thrown != null
        && (thrown.toString().contains("not applicable: ") || isNotApplicable(thrown.getCause()));
  }

  private void report(String test, Throwable thrown) {
    String status = status(thrown);
    String reason = switch (status) {
      case "crash" -> job.crash;
      case "nodes", "internals" -> job.notApplicable;
      case "fail" ->
        Arrays.stream(thrown.getStackTrace())
                .filter(frame -> frame.getClassName().endsWith("Test"))
                .findFirst()
                .map(frame -> frame.getFileName() + ":" + frame.getLineNumber() + " ")
                .orElse("")
            + thrown
            + (thrown.getCause() == null || thrown instanceof ExecutionException
                    ? ""
                    : ", caused by " + thrown.getCause());
      default -> String.join("; ", job.wording);
    };
    if (thrown != null)
      thrown.printStackTrace(job.log);
    hasFailure |= status.equals("fail") || status.equals("crash");
    write(status, test, reason);
  }

  private void write(String status, String test, String reason) {
    results.printf("%s\t%s\t%s\t%d\t%.4000s%n", status, test, job.layout,
        (System.currentTimeMillis() - began) / 1000, reason.replaceAll("\\s+", " "));
  }
}
