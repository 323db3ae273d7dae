package io.spg99.server.cli;

import io.spg99.operations.recovery.KeyBackup;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code ./spg99 backup keys FILE}, and the parent of {@link BackupCopyCommand}. */
@Command(
        name = "backup",
        description = "Save what 'spg99 recover' needs: the keys, and a copy of the bucket.",
        footer = {"spg99 backup keys platform.keys", "spg99 backup copy --to /mnt/backup/objects"},
        subcommands = BackupCopyCommand.class,
        synopsisSubcommandLabel = "COMMAND",
        mixinStandardHelpOptions = true)
final class BackupCommand {

    @Spec
    private @Nullable CommandSpec spec;

    @Command(
            name = "keys",
            description =
                    "Write the platform's keys to a file that a passphrase protects. The platform may be running.",
            footer = {"spg99 backup keys platform.keys", "spg99 backup keys platform.keys --config node.conf"},
            mixinStandardHelpOptions = true,
            sortOptions = false)
    void keys(
            @Parameters(paramLabel = "FILE", description = "The file to write.") Path file,
            @Mixin SiteOptions options,
            @Option(names = "--force", description = "Replace FILE if it exists.") boolean force)
            throws IOException {
        KeyBackup.write(options.site(), file, options.passphrase(), force, this::say);
    }

    private void say(String line) {
        if (spec != null) {
            spec.commandLine().getOut().println(line);
            spec.commandLine().getOut().flush();
        }
    }
}
