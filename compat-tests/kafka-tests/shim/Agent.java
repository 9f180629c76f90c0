// SPDX-License-Identifier: Apache-2.0
package shim;

import java.io.IOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.security.ProtectionDomain;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.objectweb.asm.*;
import org.objectweb.asm.commons.*;

/**
 * Rewrites Kafka's classes as they load: empties the server classes (Hollow) and diverts some
 * calls (Diverted).
 */
public final class Agent implements ClassFileTransformer, Opcodes {
  /** The program under test, or "kafka" for a reference run on Kafka's own servers. */
  static final String PROGRAM = System.getProperty("shim.program");
  static final boolean ON_KAFKA = "kafka".equals(PROGRAM);

  private static final String K = "org/apache/kafka/";
  private static final String KDC_HANDLER =
      "org/apache/directory/server/kerberos/protocol/KerberosProtocolHandler";
  private static final Set<String> SERVERS = Set.of(
      "kafka/server/SharedServer", "kafka/server/BrokerServer", "kafka/server/ControllerServer");
  private static final Set<String> PARTS = Set.of("kafka/network/SocketServer",
      "kafka/server/KafkaApis", "kafka/server/ReplicaManager", "kafka/cluster/Partition",
      "kafka/raft/KafkaRaftManager", K + "raft/KafkaRaftClient", K + "image/loader/MetadataLoader",
      K + "server/BrokerLifecycleManager", K + "storage/internals/log/LogManager",
      K + "storage/internals/log/UnifiedLog", K + "coordinator/group/GroupConfigManager");
  private static final Remapper MOVED_SINCE_4_3 = new Remapper() {
    private final Map<String, String> utilities = new ConcurrentHashMap<>();

    @Override
    public String map(String name) {
      if (name.equals("kafka/log/LogManager"))
        return K + "storage/internals/log/LogManager";
      if (!name.startsWith(K + "common/utils/"))
        return name;
      return utilities.computeIfAbsent(name,
          old
          -> ClassLoader.getSystemResource(old + ".class") != null
              ? old
              : old.replace("/utils/", "/utils/internals/"));
    }
  };
  /** Methods that only check the broker's JMX metrics, in tests that apply otherwise. */
  private static final Set<String> JMX_CHECKS =
      Set.of("confirmReauthenticationMetrics", "verifyYammerMetricCount");
  private final Map<String, String> diverted = new HashMap<>();

  public static void premain(String options, Instrumentation instrumentation) throws IOException {
    Agent agent = new Agent();
    Set<String> targets = ON_KAFKA ? Set.of("shim/Diverted", "shim/Lenient")
                                   : Set.of("shim/Diverted", "shim/Lenient", "shim/Adapted");
    // Not by reflection, which would load the classes in the signatures before they can be
    // rewritten.
    for (String target : targets)
      new ClassReader(target).accept(new ClassVisitor(ASM9) {
        @Override
        public MethodVisitor visitMethod(
            int access, String name, String type, String generic, String[] thrown) {
          agent.diverted.put(name + type, target);
          return null;
        }
      }, ClassReader.SKIP_CODE);
    instrumentation.addTransformer(agent);
  }

  @Override
  public byte[] transform(
      ClassLoader loader, String name, Class<?> old, ProtectionDomain domain, byte[] bytes) {
    if (old == null && KDC_HANDLER.equals(name))
      return closeAtEndOfInput(bytes);
    if (old != null || name == null || !(name.contains("kafka/")) || name.contains("/message/"))
      return null;
    ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    boolean isServer = SERVERS.contains(name);
    ClassVisitor visitor = !ON_KAFKA && (isServer || PARTS.contains(name))
        ? hollow(writer, isServer)
        : divert(writer, name.contains("Test"));
    if (domain != null && domain.getCodeSource() != null
        && String.valueOf(domain.getCodeSource().getLocation()).contains("-4.3."))
      visitor = new ClassRemapper(visitor, MOVED_SINCE_4_3);
    new ClassReader(bytes).accept(visitor, 0);
    return writer.toByteArray();
  }

  /** The tests' KDC keeps a connection that its client has closed, and reads it in a busy loop. */
  private static byte[] closeAtEndOfInput(byte[] handler) {
    ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    new ClassReader(handler).accept(new ClassVisitor(ASM9, writer) {
      @Override
      public MethodVisitor visitMethod(
          int access, String name, String type, String generic, String[] thrown) {
        MethodVisitor out = super.visitMethod(access, name, type, generic, thrown);
        if (!name.equals("inputClosed"))
          return out;
        GeneratorAdapter code = new GeneratorAdapter(out, access, name, type);
        code.visitCode();
        code.loadArg(0);
        code.invokeInterface(Type.getArgumentTypes(type)[0],
            Method.getMethod("org.apache.mina.core.future.CloseFuture closeNow()"));
        code.returnValue();
        code.endMethod();
        return null;
      }
    }, 0);
    return writer.toByteArray();
  }

  private static ClassVisitor hollow(ClassVisitor next, boolean withConstructor) {
    return new ClassVisitor(ASM9, next) {
      @Override
      public MethodVisitor visitMethod(
          int access, String name, String type, String generic, String[] thrown) {
        MethodVisitor out = super.visitMethod(access, name, type, generic, thrown);
        boolean isConstructor = name.equals("<init>");
        if ((access & ACC_STATIC) != 0 || (isConstructor && !withConstructor))
          return out;
        GeneratorAdapter code = new GeneratorAdapter(out, access, name, type);
        Type result = Type.getReturnType(type);
        code.visitCode();
        if (isConstructor) {
          code.loadThis();
          code.visitMethodInsn(INVOKESPECIAL, "java/lang/Object", "<init>", "()V", false);
        }
        code.loadThis();
        code.push(name);
        code.push(result.getSort() == Type.OBJECT ? result : Type.getType(Object.class));
        code.loadArgArray();
        code.invokeStatic(Type.getObjectType("shim/Hollow"),
            Method.getMethod("Object call(Object, String, Class, Object[])"));
        code.unbox(result);
        code.returnValue();
        code.endMethod();
        return null;
      }

      @Override
      public void visitEnd() {
        visitField(ACC_PUBLIC, "standIn", "Ljava/lang/Object;", null, null);
      }
    };
  }

  private ClassVisitor divert(ClassVisitor next, boolean isTest) {
    return new ClassVisitor(ASM9, next) {
      @Override
      public MethodVisitor visitMethod(
          int access, String method, String signature, String generic, String[] thrown) {
        if (JMX_CHECKS.contains(method)) {
          MethodVisitor empty = super.visitMethod(access, method, signature, generic, thrown);
          empty.visitMethodInsn(INVOKESTATIC, "shim/Adapted", "note", "()V", false);
          empty.visitInsn(RETURN);
          empty.visitMaxs(0, 0);
          return null;
        }
        return new MethodVisitor(
            ASM9, super.visitMethod(access, method, signature, generic, thrown)) {
          @Override
          public void visitMethodInsn(
              int opcode, String owner, String name, String type, boolean isInterface) {
            if (!emit(owner, name,
                    opcode == INVOKESTATIC ? type : "(L" + owner + ";" + type.substring(1)))
              super.visitMethodInsn(opcode, owner, name, type, isInterface);
            if (name.endsWith("rrorMessage") && owner.contains("ResponseData")
                && type.equals("()Ljava/lang/String;"))
              super.visitMethodInsn(INVOKESTATIC, "shim/Lenient", "noteMessage",
                  "(Ljava/lang/String;)Ljava/lang/String;", false);
          }

          @Override
          public void visitFieldInsn(int opcode, String owner, String name, String type) {
            if (opcode != GETSTATIC || !emit(owner, name, "()" + type))
              super.visitFieldInsn(opcode, owner, name, type);
          }

          private boolean emit(String owner, String name, String type) {
            String target = owner.substring(owner.lastIndexOf('/') + 1) + "_" + name;
            String host = diverted.get(target + type);
            if (host == null || (host.equals("shim/Lenient") && !isTest))
              return false;
            super.visitMethodInsn(INVOKESTATIC, host, target, type, false);
            return true;
          }
        };
      }
    };
  }
}
