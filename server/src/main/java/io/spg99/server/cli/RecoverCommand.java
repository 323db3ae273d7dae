package io.spg99.server.cli;

import com.typesafe.config.ConfigFactory;
import io.spg99.base.input.UserError;
import io.spg99.compute.log.ShownText;
import io.spg99.operations.recovery.PlatformRecovery;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code ./spg99 recover}. */
@Command(
        name = "recover",
        description = {
            "Rebuild a platform whose Safekeepers are lost, from its bucket.",
            "It reports the last recovered commit of each database, and exits with 1 if any cannot be recovered."
        },
        footer = {
            "spg99 recover --keys platform.keys --check",
            "spg99 recover --keys platform.keys --data restored",
            "spg99 recover --keys platform.keys --config node.conf",
            "spg99 recover --config node.conf"
        },
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class RecoverCommand implements Callable<Integer> {

    private static final String CONFIRMATION = "recover";

    @Option(
            names = "--keys",
            paramLabel = "FILE",
            description = "The file of 'spg99 backup keys'. Without it, the platform gets new keys and a new CA.")
    private @Nullable Path keys;

    @Option(
            names = "--platform",
            paramLabel = "ID",
            description = "The platform to recover without --keys, if the bucket has several.")
    private @Nullable String platform;

    @Mixin
    private SiteOptions options = new SiteOptions();

    @Option(
            names = "--check",
            description = "Only prove that a recovery would work. It changes nothing, and the platform may be running.")
    private boolean check;

    @Option(
            names = "--replay",
            description = "Also replay each database with PostgreSQL, as its recovery will. This takes longer.")
    private boolean replay;

    @Option(
            names = "--read-limit",
            paramLabel = "SIZE",
            converter = Size.class,
            description = "Verify all objects of as many databases as fit into this size (default: 4GiB). The report"
                    + " marks the others. --replay verifies all.")
    private @Nullable Long readLimit;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask for confirmation.")
    private boolean yes;

    @Option(names = "--force", description = "Recover although the platform seems to be running.")
    private boolean force;

    @Option(names = "--outdated-keys", description = "Go on although a key was rotated after the key file was saved.")
    private boolean outdatedKeys;

    @Spec
    private @Nullable CommandSpec spec;

    /** Parses a size. It requires a unit, because a bare number would mean bytes. */
    static final class Size implements CommandLine.ITypeConverter<Long> {

        @Override
        public Long convert(String text) {
            if (!text.matches("[0-9]{1,6}[MGT]i?B|0")) {
                throw new CommandLine.TypeConversionException("expected 0, or a size such as 500MB, 20GiB or 1TB");
            }
            return ConfigFactory.parseMap(Map.of("size", text)).getBytes("size");
        }
    }

    @Override
    public Integer call() throws IOException {
        if (!check && !yes && terminal().isEmpty()) {
            throw new UserError("there is no terminal to ask for confirmation: add --yes to recover, or --check to"
                    + " change nothing");
        }
        PlatformRecovery recovery = readLimit == null ? open() : open().withReadLimit(readLimit);
        boolean complete = check ? recovery.check() : recovery.recover(force, this::confirm);
        return complete ? 0 : 1;
    }

    private PlatformRecovery open() throws IOException {
        if (keys == null) {
            if (outdatedKeys) {
                throw new UserError("--outdated-keys needs a file: add --keys FILE, or leave out both to get new keys");
            }
            return PlatformRecovery.withoutKeyFile(options.site(), Optional.ofNullable(platform), replay, this::say);
        }
        if (platform != null) {
            throw new UserError("leave out --platform, because the file of --keys names the platform");
        }
        PlatformRecovery opened = PlatformRecovery.open(options.site(), keys, options.passphrase(), replay, this::say);
        return outdatedKeys ? opened.withOutdatedKeys() : opened;
    }

    private boolean confirm() {
        return yes
                || terminal()
                        .map(console -> console.readLine("Type '%s' to continue: ", CONFIRMATION))
                        .filter(typed -> typed.strip().equalsIgnoreCase(CONFIRMATION))
                        .isPresent();
    }

    /** With the launcher's JVM options, there is no console unless input and output are a terminal. */
    private static Optional<Console> terminal() {
        return Optional.ofNullable(System.console());
    }

    /** Prints a line without control characters, because the lines quote the bucket's content. */
    private void say(String line) {
        if (spec != null) {
            spec.commandLine().getOut().println(ShownText.harmless(line));
            spec.commandLine().getOut().flush();
        }
    }
}
