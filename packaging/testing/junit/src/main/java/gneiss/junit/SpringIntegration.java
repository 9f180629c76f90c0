// SPDX-License-Identifier: Apache-2.0
package gneiss.junit;

import java.util.List;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/**
 * Ties the broker to the application context. Spring caches contexts across test classes, so with a
 * shorter life their clients would keep the address of a stopped broker.
 */
final class SpringIntegration implements ContextCustomizerFactory {
  private static final String NAME = "gneissBroker";

  @Override
  public ContextCustomizer createContextCustomizer(
      Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
    var options = TestContextAnnotationUtils.findMergedAnnotation(testClass, EmbeddedGneiss.class);
    return options == null ? null : new Customizer(options);
  }

  static GneissBroker broker(ExtensionContext context) {
    return SpringExtension.getApplicationContext(context).getBean(NAME, GneissBroker.class);
  }

  static boolean autowires(ParameterContext parameter, ExtensionContext context) {
    return new SpringExtension().supportsParameter(parameter, context);
  }

  /** Part of the context's cache key: classes with equal annotations may share a broker. */
  private static final class Customizer implements ContextCustomizer {
    private final EmbeddedGneiss options;

    Customizer(EmbeddedGneiss options) {
      this.options = options;
    }

    @Override
    public void customizeContext(
        ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      var environment = context.getEnvironment();
      var running = new PublishedBroker(options, environment::resolveRequiredPlaceholders);
      environment.getPropertySources().addFirst(new MapPropertySource(NAME, running.properties));
      var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
      beans.registerSingleton(NAME, running.broker);
      // Registered before the clients, so destroyed after them.
      beans.registerDisposableBean(NAME, running::stop);
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Customizer && options.equals(((Customizer) other).options);
    }

    @Override
    public int hashCode() {
      return options.hashCode();
    }
  }
}
