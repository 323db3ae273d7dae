package io.spg99.tests.support;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/** Gives a test class a running {@code dev} with the default settings, which other classes use before and after it. */
public final class SharedDev implements ParameterResolver, AfterAllCallback {

    static final SharedFixture<Running> PLATFORMS = new SharedFixture<>(Running::new);

    static final class Running implements AutoCloseable {
        private final Path directory;
        private final DevProcess dev;

        Running() throws IOException {
            directory = DevProcess.temporaryDirectory();
            // The wrong passwords of one class would otherwise delay the logins of the next.
            dev = DevProcess.start(directory.resolve("data"), "-Dspg99.gateway.login-backoff.free-failures=1000000");
        }

        @Override
        public void close() throws IOException {
            dev.close();
            FileTree.delete(directory);
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == DevProcess.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return PLATFORMS.of(context.getRequiredTestClass()).dev;
    }

    @Override
    public void afterAll(ExtensionContext context) throws Exception {
        PLATFORMS.finished(context.getRequiredTestClass());
    }
}
