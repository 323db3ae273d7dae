package io.spg99.server.cli;

import io.spg99.base.time.Durations;
import io.spg99.compute.log.ShownText;
import io.spg99.operations.recovery.BackupCopy;
import io.spg99.operations.recovery.PlatformSite;
import io.spg99.server.site.CopyTarget;
import io.spg99.server.site.RecoverySite;
import io.spg99.snapshot.backup.CopyPass;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code ./spg99 backup copy}. */
@Command(
        name = "copy",
        description = {
            "Bring a copy of the bucket up to date, and check that the platform can be recovered from it.",
            "It only reads the platform's bucket, and the platform may be running. The endpoint and the credentials of"
                    + " a second bucket are the settings spg99.backup.s3, or the variables SPG99_BACKUP_S3_*."
        },
        footer = {
            "spg99 backup copy --to /mnt/backup/objects",
            "spg99 backup copy --to s3://second-bucket/spg99 --config node.conf --every 1h"
        },
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class BackupCopyCommand implements Callable<Integer> {

    @Option(
            names = "--to",
            paramLabel = "TARGET",
            required = true,
            description = "A directory, or s3://BUCKET/PREFIX. It must be empty at first.")
    private String to = "";

    @Option(names = "--data", paramLabel = "DIR", description = "The data directory of 'spg99 dev' (default: .spg99).")
    private @Nullable Path data;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "The file of a node, or the settings file of 'spg99 dev'.")
    private @Nullable Path config;

    @Option(
            names = "--every",
            paramLabel = "TIME",
            converter = Time.class,
            description = "Keep running, and begin a pass at this interval, such as 1h.")
    private @Nullable Duration every;

    @Option(
            names = "--keep-deleted",
            paramLabel = "TIME",
            converter = Time.class,
            description = "How long the copy keeps what the platform has deleted (default: 7d).")
    private Duration keepDeleted = Duration.ofDays(7);

    @Option(
            names = "--wait",
            paramLabel = "TIME",
            converter = Time.class,
            description = "How long a pass waits for earlier commits to reach the bucket (default: 10s).")
    private Duration archiveLag = Duration.ofSeconds(10);

    @Option(
            names = "--verify-within",
            paramLabel = "TIME",
            converter = Time.class,
            description = "The passes read every object of the copy again within this time (default: 7d). With 0, each"
                    + " pass reads all.")
    private @Nullable Duration verifyWithin;

    @Option(names = "--platform", paramLabel = "ID", description = "The platform to copy, if the bucket has several.")
    private @Nullable String platform;

    @Spec
    private @Nullable CommandSpec spec;

    /** Parses a duration. It requires a unit, because a bare number would mean milliseconds. */
    static final class Time implements CommandLine.ITypeConverter<Duration> {

        @Override
        public Duration convert(String text) {
            Durations.ambiguity(text).ifPresent(advice -> {
                throw new CommandLine.TypeConversionException(advice);
            });
            return Durations.parseWithUnit(text.equals("0") ? "0s" : text)
                    .orElseThrow(() ->
                            new CommandLine.TypeConversionException("expected a time such as 30s, 15m, 1h or 7d"));
        }
    }

    @Override
    public Integer call() throws IOException {
        if (every != null && every.isZero()) {
            throw new CommandLine.ParameterException(commandLine(), "--every must be at least 1s");
        }
        PlatformSite site = RecoverySite.of(Optional.ofNullable(data), Optional.ofNullable(config));
        BackupCopy copy = new BackupCopy(
                site, CopyTarget.of(site, to), Optional.ofNullable(platform), keepDeleted, archiveLag, this::say);
        // The default is applied here. As the field's default, it would start the log before a command has chosen the
        // log's directory.
        Duration period = Objects.requireNonNullElse(verifyWithin, CopyPass.VERIFY_WITHIN);
        if (every != null) {
            copy.repeat(every, period);
        }
        return copy.once(period) ? 0 : 1;
    }

    private CommandLine commandLine() {
        return Objects.requireNonNull(spec).commandLine();
    }

    /** Prints a line without control characters, because the lines quote the bucket's content. */
    private void say(String line) {
        commandLine().getOut().println(ShownText.harmless(line));
        commandLine().getOut().flush();
    }
}
