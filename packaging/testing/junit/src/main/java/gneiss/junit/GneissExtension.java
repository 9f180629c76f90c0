// SPDX-License-Identifier: Apache-2.0
package gneiss.junit;

import java.util.Arrays;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** The JUnit side of {@link EmbeddedGneiss}. In Spring tests, SpringIntegration owns the broker. */
final class GneissExtension
    implements BeforeAllCallback,
        AfterAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        ParameterResolver {
  private static final String SPRING_EXTENSION =
      "org.springframework.test.context.junit.jupiter.SpringExtension";

  @Override
  public void beforeAll(ExtensionContext context) {
    if (!usesSpring(context) && options(context).perClass()) {
      start(context);
    }
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    if (!usesSpring(context)) {
      start(context);
    }
  }

  @Override
  public void afterEach(ExtensionContext context) {
    PublishedBroker running = store(context).get(options(context), PublishedBroker.class);
    if (running != null && context.getExecutionException().isPresent()) {
      System.err.println("Broker log:\n" + running.broker.getLog());
    }
    stop(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    stop(context);
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == GneissBroker.class
        && !(usesSpring(context) && SpringIntegration.autowires(parameter, context));
  }

  @Override
  public GneissBroker resolveParameter(ParameterContext parameter, ExtensionContext context) {
    if (usesSpring(context)) {
      return SpringIntegration.broker(context);
    }
    if (context.getTestMethod().isEmpty() && !options(context).perClass()) {
      throw new ParameterResolutionException(
          "a GneissBroker in a constructor, @BeforeAll or @AfterAll needs"
              + " @EmbeddedGneiss(perClass = true)");
    }
    return start(context);
  }

  /** Starts a broker unless this context or an enclosing one has one with the same options. */
  private static GneissBroker start(ExtensionContext context) {
    PublishedBroker running = store(context).get(options(context), PublishedBroker.class);
    if (running == null) {
      running = new PublishedBroker(options(context), UnaryOperator.identity());
      store(context).put(options(context), running);
    }
    return running.broker;
  }

  /** Leaves the broker of an enclosing context running. */
  private static void stop(ExtensionContext context) {
    PublishedBroker running = store(context).remove(options(context), PublishedBroker.class);
    if (running != null) {
      running.stop();
    }
  }

  private static Store store(ExtensionContext context) {
    return context.getStore(Namespace.create(GneissExtension.class));
  }

  private static EmbeddedGneiss options(ExtensionContext context) {
    return testClasses(context)
        .flatMap(type -> AnnotationSupport.findAnnotation(type, EmbeddedGneiss.class).stream())
        .findFirst()
        .orElseThrow();
  }

  /** Compares names, because Spring need not be on the class path. */
  private static boolean usesSpring(ExtensionContext context) {
    return testClasses(context)
        .flatMap(type -> AnnotationSupport.findRepeatableAnnotations(type, ExtendWith.class).stream())
        .flatMap(extendWith -> Arrays.stream(extendWith.value()))
        .anyMatch(extension -> extension.getName().equals(SPRING_EXTENSION));
  }

  /** The test class, then those that it is nested in. */
  private static Stream<Class<?>> testClasses(ExtensionContext context) {
    return Stream.iterate(Optional.of(context), Optional::isPresent, at -> at.get().getParent())
        .flatMap(at -> at.get().getTestClass().stream());
  }
}
