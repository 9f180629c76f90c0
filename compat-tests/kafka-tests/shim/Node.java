// SPDX-License-Identifier: Apache-2.0
package shim;

import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import kafka.server.KafkaConfig;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.security.auth.*;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.properties.MetaPropertiesEnsemble;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.raft.*;
import org.apache.kafka.server.ServerSocketFactory;
import org.apache.kafka.server.common.*;
import scala.jdk.javaapi.CollectionConverters;

/**
 * One Gneiss process with the settings of a test's node. Its public methods stand in for
 * SharedServer's.
 */
final class Node {
  /**
   * Values that name a plugin of the test, and the plugins that allow everything and can be left
   * out.
   */
  private static final Pattern PLUGIN =
      Pattern.compile("(org.apache.)?kafka\\.[a-z.]*\\w*(Test|Custom|Mock|Fake|Dummy|Grouped|"
          + "RackAwareAssignor|Plugin)[\\w$]*");
  private static final Pattern NEEDLESS = Pattern.compile(
      ".*CredentialsTest\\$Test(StandardAuthorizer|PrincipalBuilderReturningAuthorized)");

  final Job job = Job.current();
  final KafkaConfig config;
  final int id;
  final boolean isBroker, isController;
  final MetadataView cluster;
  final KRaftMetadataCache cache;
  final Map<String, Integer> ports = new ConcurrentHashMap<>();
  private final Map<String, String> given = new TreeMap<>();
  private final MetaPropertiesEnsemble directories;
  private final CompletableFuture<Map<Integer, InetSocketAddress>> voters;
  private final ServerSocketFactory sockets;
  private final List<Closeable> relays = new CopyOnWriteArrayList<>();
  private volatile Process process;
  private volatile String readyLine;
  private boolean hasFeatures;

  @SuppressWarnings("unchecked")
  Node(Object[] arguments) {
    config = new KafkaConfig(((KafkaConfig) arguments[0]).props(), false);
    directories = (MetaPropertiesEnsemble) arguments[1];
    voters = (CompletableFuture<Map<Integer, InetSocketAddress>>) arguments[4];
    sockets = (ServerSocketFactory) arguments[7];
    config.originals().forEach((key, value) -> {
      if (value != null)
        given.put(key, text(value));
    });
    config.dynamicConfig().initialize(scala.Option.empty());
    id = config.nodeId();
    isBroker = given.get("process.roles").contains("broker");
    isController = given.get("process.roles").contains("controller");
    cache = new KRaftMetadataCache(id, () -> KRaftVersion.KRAFT_VERSION_1);
    cluster =
        job.clusters.computeIfAbsent(directories.clusterId().get(), key -> new MetadataView());
    cluster.nodes.add(this);
    job.nodes.add(this);
  }

  public MetaPropertiesEnsemble metaPropsEnsemble() {
    return directories;
  }
  public KafkaConfig controllerConfig() {
    return config;
  }
  public void stopForBroker() {}
  public void stopForController() {}
  public Object loader() {
    return new Object() {
      public long lastAppliedOffset() {
        return cluster.refresh().offset();
      }
    };
  }
  public Object raftManager() {
    return new Object() {
      public Object raftLog() {
        return this;
      }
      public Object client() {
        return this;
      }
      public Object endOffset() {
        return new LogOffsetMetadata(cluster.refresh().offset() + 1);
      }
      public Object leaderAndEpoch() {
        cluster.refresh();
        return new LeaderAndEpoch(
            cluster.leader < 0 ? OptionalInt.empty() : OptionalInt.of(cluster.leader),
            cluster.epoch);
      }
    };
  }

  boolean isRunning() {
    return process != null;
  }

  boolean isReady() {
    return readyLine != null;
  }

  long metric(String name) throws IOException {
    try (InputStream page =
             URI.create("http://" + readyLine.replaceAll(".* http=(\\S+).*", "$1") + "/metrics")
                 .toURL()
                 .openStream()) {
      return new String(page.readAllBytes())
          .lines()
          .filter(line -> line.startsWith(name + " "))
          .mapToLong(line -> Long.parseLong(line.split(" ")[1]))
          .findAny()
          .orElseThrow();
    }
  }

  <T> T call(ApiMessage request, int version) throws IOException {
    var listener = config.interBrokerListenerName();
    try (Wire wire = new Wire(config, listener, config.saslMechanismInterBrokerProtocol(),
             ports.get(listener.value()))) {
      return wire.call(request, version);
    }
  }

  void publish(MetadataImage image) {
    MetadataImage before = cache.currentImage();
    cache.setImage(image);
    for (String name : List.of("", "" + id)) {
      ConfigResource resource = new ConfigResource(ConfigResource.Type.BROKER, name);
      Properties dynamic = image.configs().configProperties(resource);
      if (dynamic.equals(before.configs().configProperties(resource)))
        continue;
      if (name.isEmpty())
        config.dynamicConfig().updateDefaultConfig(dynamic, false);
      else
        config.dynamicConfig().updateBrokerConfig(id, dynamic, false);
    }
  }

  synchronized void start() throws Exception {
    if (process != null)
      return;
    if (job.isAbandoned)
      throw new IllegalStateException("the test has timed out");
    Map<String, String> settings = new TreeMap<>(given);
    settings.values().removeIf(NEEDLESS.asMatchPredicate());
    List<String> command =
        new ArrayList<>(List.of(Agent.PROGRAM, "--cluster_id=" + directories.clusterId().get()));
    setListeners(settings);
    settings.forEach((key, value) -> {
      if (PLUGIN.matcher(value).find())
        throw job.notApplicable("plugin: " + key);
    });
    dropIneffectiveSecurity(settings);
    checkLayout();
    if (job.isStandalone() && !isBroker)
      return;
    if (job.isStandalone())
      setStandalone(settings);
    else
      setQuorum(settings);
    if (!job.isStandalone()) { // Kafka's defaults, where ours differ
      settings.putIfAbsent("min.insync.replicas", "1");
      if (isController) // a broker's own would overrule it
        settings.putIfAbsent("default.replication.factor", "1");
    }
    if (isController || job.isStandalone())
      for (Object user : Hollow.<List<?>>field(formatter(), "scramArguments"))
        command.add("--add_scram=" + user);
    if (job.directory.toString().contains("UncleanLeaderElectionTest"))
      command.add("--http_address=127.0.0.1:0");
    if ("true".equals(settings.get("remote.log.storage.system.enable"))) {
      job.bucket = Files.createDirectories(
          Path.of(System.getProperty("java.io.tmpdir"), directories.clusterId().get()));
      settings.put("gneiss.remote.url", "file://" + job.bucket);
      settings.put("gneiss.remote.delete.delay.ms", "0");
    }
    if ("".equals(
            settings.get("group.share.persister.class.name"))) // Gneiss always stores share state
      for (String key : List.of("replication.factor", "min.isr", "num.partitions"))
        settings.putIfAbsent("share.coordinator.state.topic." + key, "1");
    if (!isBroker)
      settings.putIfAbsent("log.dirs", config.metadataLogDir());
    for (String directory : directories.logDirProps().keySet())
      for (String name : List.of("meta.properties", "bootstrap.checkpoint", "__cluster_metadata-0"))
        Utils.delete(new File(directory, name));
    String jaas = System.getProperty("java.security.auth.login.config"),
           kerberos = System.getProperty("java.security.krb5.conf");
    if (job.ownsJaas && jaas != null)
      settings.put("java.security.auth.login.config", jaas);

    Path file = job.directory.resolve("node-" + id + ".properties"),
         log = job.directory.resolve("node-" + id + ".log");
    try (OutputStream out = Files.newOutputStream(file)) {
      Utils.mkProperties(settings).store(out, null);
    }
    command.add("--config=" + file);
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
    if (job.ownsJaas && kerberos != null)
      builder.environment().put("KRB5_CONFIG", kerberos);
    Process started;
    synchronized (Node.class) {
      started = process = builder.start();
    }
    readyLine = started.inputReader()
                    .lines()
                    .filter(line -> line.startsWith("ready"))
                    .findFirst()
                    .orElse(null);
    if (readyLine == null) {
      // 1 and 2 are refusals, which some tests expect.
      if (started.waitFor() > 2 && process != null)
        checkExit(started);
      kill();
      List<String> lines = Files.readAllLines(log);
      throw new IllegalStateException(
          "node " + id + " did not start: " + lines.get(lines.size() - 1));
    }
    if (job.isStandalone() && !hasFeatures)
      downgradeFeatures();
  }

  void stop() throws InterruptedException {
    Process stopping = process;
    if (stopping == null)
      return;
    stopping.toHandle().destroy();
    if (!stopping.waitFor(60, TimeUnit.SECONDS))
      job.crash = "node " + id + " did not stop in 60 s";
    else
      checkExit(stopping);
    kill();
    if (isController)
      cluster.disconnect();
  }

  void checkAlive() {
    Process running = process;
    if (running != null && isReady() && !running.isAlive())
      checkExit(running);
  }

  private void checkExit(Process ended) {
    if (ended.exitValue() != 0 && ended.exitValue() != 143)
      job.crash = "node " + id + " exited with " + ended.exitValue();
  }

  void kill() {
    Process killed = process;
    process = null;
    readyLine = null;
    if (killed != null)
      killed.destroyForcibly();
    relays.forEach(relay -> Utils.closeQuietly(relay, "relay"));
  }

  /** Gneiss refuses the protections that Kafka accepts and then ignores. */
  private void dropIneffectiveSecurity(Map<String, String> settings) {
    List<Endpoint> listeners = CollectionConverters.asJava(config.listeners());
    Set<String> names = new TreeSet<>(config.controllerListenerNames());
    listeners.forEach(listener -> names.add(listener.listener()));
    boolean hasAuthorizer = !settings.getOrDefault("authorizer.class.name", "").isEmpty();
    if (hasAuthorizer || listeners.stream().anyMatch(each -> each.securityProtocol() != SecurityProtocol.PLAINTEXT))
      settings.put("gneiss.open.listeners", String.join(",", names));
    if (listeners.stream().noneMatch(each -> each.securityProtocol() == SecurityProtocol.SSL))
      settings.remove("ssl.client.auth");
    if (!hasAuthorizer)
      settings.keySet().removeAll(List.of("super.users", "allow.everyone.if.no.acl.found"));
  }

  /** Takes over the ports that the harness has reserved. */
  private void setListeners(Map<String, String> settings) throws Exception {
    List<String> bound = new ArrayList<>();
    KafkaPrincipalBuilder principals = principalsByListener(settings);
    for (Endpoint endpoint : CollectionConverters.asJava(config.listeners())) {
      String name = endpoint.listener();
      if (!ports.containsKey(name))
        synchronized (Node.class) { // a child holds all sockets until its exec
          try (var socket = Diverted.ServerSocketFactory_openServerSocket(
                   sockets, name, new InetSocketAddress("localhost", endpoint.port()), 1, -1)) {
            ports.put(name, socket.socket().getLocalPort());
          }
        }
      int port = ports.get(name);
      if (principals != null && !isSuperUser(principal(principals, name)))
        port = relay(settings, name, principal(principals, name));
      bound.add(
          name + "://" + Objects.requireNonNullElse(endpoint.host(), "localhost") + ":" + port);
    }
    if (principals != null && isBroker)
      settings.putIfAbsent("advertised.listeners", settings.get("listeners"));
    settings.put("listeners", String.join(",", bound));
    settings.computeIfPresent("advertised.listeners",
        (key, value)
            -> Pattern.compile("(\\w+)(://[^,]*:)0\\b")
                .matcher(value)
                .replaceAll(match -> "$1$2\\" + ports.get(match.group(1).toUpperCase())));
  }

  /**
   * Null unless a class names principals by listener and makes the nodes super users. They then
   * stay anonymous.
   */
  private KafkaPrincipalBuilder principalsByListener(Map<String, String> settings)
      throws Exception {
    String type = settings.get("principal.builder.class");
    if (type == null || !type.matches(".*Authoriz.*\\$PrincipalBuilder"))
      return null;
    settings.remove("principal.builder.class");
    settings.merge("super.users", ";User:ANONYMOUS", String::concat);
    return Utils.newInstance(type, KafkaPrincipalBuilder.class);
  }

  private static KafkaPrincipal principal(KafkaPrincipalBuilder principals, String listener) {
    return principals.build(
        new PlaintextAuthenticationContext(InetAddress.getLoopbackAddress(), listener));
  }

  private boolean isSuperUser(KafkaPrincipal principal) {
    return List.of(given.get("super.users").split(";")).contains(principal.toString());
  }

  private int relay(Map<String, String> settings, String listener, KafkaPrincipal user)
      throws IOException {
    String prefix = "listener.name." + listener.toLowerCase();
    settings.compute("listener.security.protocol.map",
        (key, map) -> map.replace(listener + ":PLAINTEXT", listener + ":SASL_PLAINTEXT"));
    settings.put(prefix + ".sasl.enabled.mechanisms", "PLAIN");
    settings.put(prefix + ".plain.sasl.jaas.config",
        "org.apache.kafka.common.security.plain.PlainLoginModule required user_" + user.getName()
            + "=\"secret\";");
    int port = Diverted.newPort();
    relays.add(LoginRelay.open(ports.get(listener), port, user.getName()));
    return port;
  }

  private void checkLayout() {
    if (job.layout.equals("combined") && cluster.nodes.stream().anyMatch(node -> !node.isBroker))
      throw job.notApplicable("nodes: a dedicated controller");
    if (job.isStandalone()
        && cluster.nodes.stream().anyMatch(other
            -> other.id != id
                && (isBroker && other.isBroker || isController && other.isController)))
      throw job.notApplicable("nodes: several");
  }

  private Node controller() {
    return isController
        ? this
        : cluster.nodes.stream().filter(node -> node.isController).findAny().orElse(this);
  }

  private Formatter formatter() {
    Formatter formatter = job.formatters.get(controller().id);
    if (formatter == null)
      throw job.notApplicable("internals: formats its own directories");
    return formatter;
  }

  /** What the harness has formatted. Unreleased feature levels become the newest released ones. */
  private Map<String, Integer> featureLevels() {
    var first = formatter().bootstrapMetadata();
    Map<String, Integer> levels = new TreeMap<>();
    levels.put("metadata.version",
        Math.min(first.metadataVersion().featureLevel(),
            MetadataVersion.LATEST_PRODUCTION.featureLevel()));
    for (Feature feature : Feature.PRODUCTION_FEATURES)
      if (feature != Feature.KRAFT_VERSION)
        levels.put(feature.featureName(),
            Math.min(first.featureLevel(feature.featureName()), feature.latestProduction()));
    return levels;
  }

  /** The broker also gets the settings of the controller, which does not run. */
  private void setStandalone(Map<String, String> settings) {
    controller().given.forEach((key, value) -> {
      if (!given.containsKey(key) && !NEEDLESS.matcher(value).matches())
        settings.putIfAbsent(key, value);
    });
    for (String name : config.controllerListenerNames())
      settings.put("listeners",
          settings.get("listeners").replaceAll("^" + name + "://[^,]*,|," + name + "://[^,]*", ""));
    settings.keySet().removeIf(
        key -> key.matches("process.roles|metadata.log.dir|controller.(quorum|listener).*"));
  }

  /** A standalone broker starts with the newest levels. */
  private void downgradeFeatures() throws IOException {
    var request = new UpdateFeaturesRequestData().setTimeoutMs(15_000);
    var features = cluster.refresh().features();
    featureLevels().forEach((name, level) -> {
      short present = name.equals("metadata.version")
          ? features.metadataVersionOrThrow().featureLevel()
          : features.finalizedVersions().getOrDefault(name, (short) 0);
      if (level < present)
        request.featureUpdates().add(new UpdateFeaturesRequestData.FeatureUpdateKey()
                .setFeature(name)
                .setMaxVersionLevel(level.shortValue())
                .setUpgradeType(FeatureUpdate.UpgradeType.SAFE_DOWNGRADE.code()));
    });
    hasFeatures = true;
    if (request.featureUpdates().isEmpty())
      return;
    UpdateFeaturesResponseData response = call(request, 2);
    if (response.errorCode() == 0)
      return;
    if (request.featureUpdates().find("metadata.version") == null)
      throw new IOException(response.errorMessage());
    throw job.notApplicable("nodes: an older metadata.version");
  }

  private void setQuorum(Map<String, String> settings) throws Exception {
    if (!voters.isDone())
      settings.put("controller.quorum.voters",
          id + "@localhost:" + ports.get(config.controllerListenerNames().get(0)));
    else if (!voters.get().isEmpty())
      settings.put("controller.quorum.voters",
          text(voters.get()
                  .entrySet()
                  .stream()
                  .map(voter -> voter.getKey() + "@localhost:" + voter.getValue().getPort())
                  .toList()));
    if (!isController)
      return;
    settings.put("gneiss.bootstrap.features", text(featureLevels().entrySet()));
    if (isBroker)
      settings.put("gneiss.quorum.enable", "true");
    if (!settings.containsKey("controller.quorum.voters"))
      settings.put("gneiss.initial.controllers",
          formatter().initialVoters().map(Object::toString).orElse("none"));
  }

  private static String text(Object value) {
    if (value instanceof Password password)
      return password.value();
    if (value instanceof Class<?> type)
      return type.getName();
    if (value instanceof Collection<?> list)
      return list.stream().map(Node::text).collect(Collectors.joining(","));
    return value.toString();
  }
}
