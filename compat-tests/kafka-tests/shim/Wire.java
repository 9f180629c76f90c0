// SPDX-License-Identifier: Apache-2.0
package shim;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.*;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;

/** A blocking connection that authenticates as the node with the given settings would. */
final class Wire implements AutoCloseable {
  private final Selector selector;

  Wire(KafkaConfig config, ListenerName listener, String mechanism, int port) throws IOException {
    ChannelBuilder channels = ChannelBuilders.clientChannelBuilder(
        config.effectiveListenerSecurityProtocolMap().get(listener), JaasContext.Type.SERVER,
        config, listener, mechanism, Time.SYSTEM, new LogContext());
    selector = new Selector(-1, new Metrics(), Time.SYSTEM, "shim", channels, new LogContext());
    selector.connect("0", new InetSocketAddress("localhost", port), -1, -1);
  }

  static RequestHeader header(ApiMessage request, int version) {
    return new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "shim", 1);
  }

  static ByteBuffer encode(RequestHeader header, ApiMessage request) {
    return RequestUtils.serialize(
        header.data(), header.headerVersion(), request, header.apiVersion());
  }

  @SuppressWarnings("unchecked")
  <T> T call(ApiMessage request, int version) throws IOException {
    long deadline = System.currentTimeMillis() + 15_000;
    RequestHeader header = header(request, version);
    while (!selector.isChannelReady("0") || !selector.channel("0").isConnected()) poll(deadline);
    selector.send(new NetworkSend("0", ByteBufferSend.sizePrefixed(encode(header, request))));
    do poll(deadline);
    while (selector.completedReceives().isEmpty());
    return (T) AbstractResponse
        .parseResponse(selector.completedReceives().iterator().next().payload(), header)
        .data();
  }

  private void poll(long deadline) throws IOException {
    selector.poll(100);
    if (selector.channel("0") == null || System.currentTimeMillis() > deadline)
      throw new IOException("no response");
  }

  @Override
  public void close() {
    selector.close();
  }
}
