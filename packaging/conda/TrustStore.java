// SPDX-License-Identifier: Apache-2.0
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;

/** TrustStore PEM_FILE: replaces the CAs of the JDK that runs it. */
public class TrustStore {
  public static void main(String[] arguments) throws Exception {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null);
    try (InputStream pem = Files.newInputStream(Path.of(arguments[0]))) {
      for (Certificate one : CertificateFactory.getInstance("X.509").generateCertificates(pem)) {
        store.setCertificateEntry("system-" + store.size(), one);
      }
    }
    Path file = Path.of(System.getProperty("java.home"), "lib", "security", "cacerts");
    Files.deleteIfExists(file); // it may be a link into conda's package cache
    try (OutputStream out = Files.newOutputStream(file)) {
      store.store(out, "changeit".toCharArray());
    }
  }
}
