// SPDX-License-Identifier: Apache-2.0
package shim;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.utils.internals.Exit;
import org.apache.kafka.metadata.storage.Formatter;

/** The state of one test method or class while others run beside it. Threads inherit it. */
final class Job {
  static final InheritableThreadLocal<Job> CURRENT = new InheritableThreadLocal<>();

  final Path directory;
  /** quorum, combined or standalone. */
  final String layout;
  final boolean ownsJaas;
  final PrintStream log;
  final List<Node> nodes = new CopyOnWriteArrayList<>();
  final Map<String, MetadataView> clusters = new ConcurrentHashMap<>();
  final Map<Integer, Formatter> formatters = new ConcurrentHashMap<>();
  final AtomicInteger keyPairs = new AtomicInteger();
  final Set<String> messages = ConcurrentHashMap.newKeySet(),
                    wording = ConcurrentHashMap.newKeySet();
  volatile PrintStream out, err;
  volatile Exit.Procedure exit;
  volatile String notApplicable, crash;
  volatile boolean isAbandoned, isAdapted;
  Object connectHandles;
  long deletedBefore;
  volatile Path bucket;

  Job(Path directory, String layout, boolean ownsJaas, PrintStream log) {
    this.directory = directory;
    this.layout = layout;
    this.ownsJaas = ownsJaas;
    this.log = out = err = log;
  }

  boolean isStandalone() {
    return layout.equals("standalone");
  }

  static Job current() {
    return CURRENT.get();
  }

  /** An Error, so that Kafka's retry loops let it through. */
  Error notApplicable(String reason) {
    if (notApplicable == null)
      notApplicable = reason;
    return new Error("not applicable: " + reason);
  }
}
