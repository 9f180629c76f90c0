// SPDX-License-Identifier: Apache-2.0
package gneiss.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Locale;

/** Unpacks the broker from the jar, once for each user and build. JVMs may do so concurrently. */
final class NativeBundle {
  private static final String PLATFORM =
      System.getProperty("os.name").toLowerCase(Locale.ROOT)
          + "-"
          + System.getProperty("os.arch").replace("amd64", "x86_64");
  private static final FileAttribute<?> OWNER_ONLY =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

  private static Path unpacked;

  private NativeBundle() {}

  static synchronized Path launcher() throws IOException {
    if (unpacked == null) {
      unpacked = unpack();
    }
    return unpacked.resolve("bin/test-broker");
  }

  private static Path unpack() throws IOException {
    String[] index; // a digest of all files, then their names
    try (InputStream in = open("index")) {
      index = new String(in.readAllBytes(), UTF_8).split("\n");
    }
    Path root = privateDirectory().resolve(index[0]);
    // File by file, because cleaners of /tmp remove single files.
    for (int i = 1; i < index.length; i++) {
      if (!Files.exists(root.resolve(index[i]))) {
        copy(index[i], root.resolve(index[i]));
      }
    }
    return root;
  }

  /** The name is predictable, so another user could have put programs there. */
  private static Path privateDirectory() throws IOException {
    Object user = Files.getAttribute(Path.of("/proc/self"), "unix:uid");
    Path directory = Path.of(System.getProperty("java.io.tmpdir"), "gneiss-junit-" + user);
    Files.createDirectories(directory, OWNER_ONLY);
    if (!user.equals(Files.getAttribute(directory, "unix:uid", NOFOLLOW_LINKS))) {
      throw new IOException(directory + " belongs to another user: change java.io.tmpdir");
    }
    return directory;
  }

  private static void copy(String name, Path target) throws IOException {
    Files.createDirectories(target.getParent());
    Path partial = Files.createTempFile(target.getParent(), null, ".partial", OWNER_ONLY);
    try {
      try (InputStream in = open(name);
          OutputStream out = Files.newOutputStream(partial)) {
        in.transferTo(out);
      }
      Files.move(partial, target, ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(partial);
    }
  }

  private static InputStream open(String name) throws IOException {
    InputStream in = NativeBundle.class.getResourceAsStream(PLATFORM + "/" + name);
    if (in == null) {
      throw new IOException("this gneiss-junit jar has no broker for " + PLATFORM);
    }
    return in;
  }
}
