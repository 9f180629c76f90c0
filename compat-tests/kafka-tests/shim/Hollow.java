// SPDX-License-Identifier: Apache-2.0
package shim;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.objenesis.ObjenesisHelper;

/**
 * An emptied object of Kafka's passes each call to the public method of the same name on its
 * stand-in, which takes all arguments or none. A result of another type than the declared one
 * becomes a stand-in in turn. Without such a method the test is not applicable.
 */
public final class Hollow {
  public static Object call(Object self, String name, Class<?> result, Object[] arguments)
      throws Throwable {
    if (!name.equals("<init>"))
      return dispatch(self.getClass(), standIn(self), name, result, arguments);
    self.getClass().getField("standIn").set(self, switch (self.getClass().getSimpleName()) {
      case "SharedServer" -> new Node(arguments);
      case "BrokerServer" -> new StandIns.Broker((Node) standIn(arguments[0]));
      default -> new StandIns.Controller((Node) standIn(arguments[0]));
    });
    return null;
  }

  static Object of(Class<?> type, Object standIn) throws ReflectiveOperationException {
    if (type.isInterface())
      return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type},
          (self, method, arguments)
              -> dispatch(type, standIn, method.getName(), method.getReturnType(),
                  arguments == null ? new Object[0] : arguments));
    Object hollow = ObjenesisHelper.newInstance(type);
    type.getField("standIn").set(hollow, standIn);
    return hollow;
  }

  @SuppressWarnings("unchecked")
  static <T> T field(Object object, String name) throws ReflectiveOperationException {
    var field = object.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return (T) field.get(object);
  }

  private static Object standIn(Object hollow) throws ReflectiveOperationException {
    return hollow.getClass().getField("standIn").get(hollow);
  }

  private static Object dispatch(Class<?> type, Object standIn, String name, Class<?> result,
      Object[] arguments) throws Throwable {
    for (Method method : standIn == null ? new Method[0] : standIn.getClass().getMethods()) {
      int count = method.getParameterCount();
      if (!method.getName().equals(name) || (count != 0 && count != arguments.length))
        continue;
      method.setAccessible(true);
      try {
        Object value = count == 0 ? method.invoke(standIn) : method.invoke(standIn, arguments);
        return value == null || result.isPrimitive() || result.isInstance(value)
            ? value
            : of(result, value);
      } catch (InvocationTargetException e) {
        throw e.getCause();
      }
    }
    throw Job.current().notApplicable("internals: " + type.getSimpleName() + "." + name);
  }
}
