package io.spg99.server.cli;

import io.spg99.server.settings.BuildVersion;
import picocli.CommandLine.IVersionProvider;

/** Answers {@code spg99 --version}. */
final class VersionProvider implements IVersionProvider {
    @Override
    public String[] getVersion() {
        String version = BuildVersion.read().orElse("(not packaged)");
        return new String[] {"spg99 " + version, "Java " + Runtime.version()};
    }
}
