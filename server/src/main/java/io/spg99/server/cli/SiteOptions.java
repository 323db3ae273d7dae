package io.spg99.server.cli;

import io.spg99.operations.recovery.Passphrase;
import io.spg99.operations.recovery.PlatformSite;
import io.spg99.server.site.RecoverySite;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that {@code backup keys} and {@code recover} share. */
final class SiteOptions {

    static final String PASSPHRASE_HELP =
            "Read the passphrase from a file (default: " + Passphrase.VARIABLE + ", else a prompt).";

    @Option(names = "--data", paramLabel = "DIR", description = "The data directory of 'spg99 dev' (default: .spg99).")
    private @Nullable Path data;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "The file of a control node, or the settings file of 'spg99 dev'.")
    private @Nullable Path config;

    @Option(names = "--passphrase-file", paramLabel = "FILE", description = PASSPHRASE_HELP)
    private @Nullable Path passphraseFile;

    PlatformSite site() {
        return RecoverySite.of(Optional.ofNullable(data), Optional.ofNullable(config));
    }

    Passphrase passphrase() {
        return Passphrase.from(Optional.ofNullable(passphraseFile));
    }
}
