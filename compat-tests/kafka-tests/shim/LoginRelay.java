// SPDX-License-Identifier: Apache-2.0
package shim;

import java.io.*;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.utils.Utils;

/**
 * The authorizer tests give a PLAINTEXT listener a fixed principal with a Java class. Gneiss gets a
 * SASL listener in its place, and this relay logs each connection in as that user.
 */
final class LoginRelay {
  static ServerSocket open(int port, int brokerPort, String user) throws IOException {
    ServerSocket server = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
    inBackground(() -> {
      while (true) {
        Socket client = server.accept();
        inBackground(() -> relay(client, brokerPort, user));
      }
    });
    return server;
  }

  private static long relay(Socket client, int brokerPort, String user) throws IOException {
    try (client; Socket broker = new Socket(InetAddress.getLoopbackAddress(), brokerPort)) {
      client.setTcpNoDelay(true);
      broker.setTcpNoDelay(true);
      exchange(broker, new SaslHandshakeRequestData().setMechanism("PLAIN"));
      exchange(broker,
          new SaslAuthenticateRequestData().setAuthBytes(("\0" + user + "\0secret").getBytes()));
      inBackground(() -> {
        try (broker) {
          return client.getInputStream().transferTo(broker.getOutputStream());
        }
      });
      return broker.getInputStream().transferTo(client.getOutputStream());
    }
  }

  private static void exchange(Socket broker, ApiMessage request) throws IOException {
    byte[] bytes = Utils.toArray(Wire.encode(Wire.header(request, 1), request));
    new DataOutputStream(broker.getOutputStream()).writeInt(bytes.length);
    broker.getOutputStream().write(bytes);
    broker.getInputStream().readNBytes(new DataInputStream(broker.getInputStream()).readInt());
  }

  /** A closed socket ends the work silently. */
  private static void inBackground(Callable<?> work) {
    new Thread(new FutureTask<>(work), "relay").start();
  }
}
