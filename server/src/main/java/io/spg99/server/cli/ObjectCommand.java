package io.spg99.server.cli;

import io.spg99.base.input.UserError;
import io.spg99.operations.recovery.PlatformSite;
import io.spg99.server.directory.NodeDirectory;
import io.spg99.server.settings.ObjectStorage;
import io.spg99.server.site.RecoverySite;
import io.spg99.storage.encryption.CheckedStore;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ./spg99 object cat}. */
@Command(
        name = "object",
        description = "Read the platform's object storage.",
        footer = "spg99 object cat images/architecture",
        synopsisSubcommandLabel = "COMMAND",
        mixinStandardHelpOptions = true)
final class ObjectCommand {

    /** A restore_command must tell the end of the archive from damage, a wrong key and an outage. */
    private static final int NO_SUCH_OBJECT = 3;

    @Command(
            name = "cat",
            description = "Write an object to the standard output, and decrypt it if the bucket is encrypted.",
            footer = "spg99 object cat images/architecture --config node.conf",
            mixinStandardHelpOptions = true,
            sortOptions = false)
    int cat(
            @Parameters(paramLabel = "KEY", description = "The object's key, without the bucket and its prefix.")
                    String key,
            @Option(
                            names = "--data",
                            paramLabel = "DIR",
                            description = "The data directory of 'spg99 dev' (default: .spg99).")
                    @Nullable
                    Path data,
            @Option(
                            names = "--config",
                            paramLabel = "FILE",
                            description = "The file of a node, or the settings file of 'spg99 dev'.")
                    @Nullable
                    Path config) {
        PlatformSite site = RecoverySite.of(Optional.ofNullable(data), Optional.ofNullable(config));
        try (CheckedStore store = ObjectStorage.openForReading(
                        site.settings(),
                        NodeDirectory.objects(site.data()),
                        ObjectStorage.keys(site.settings()),
                        ObjectStorage.KEY_FILE);
                InputStream content = store.openStrictly(key)) {
            content.transferTo(System.out);
            System.out.flush();
            return 0;
        } catch (FileNotFoundException e) {
            System.err.println(
                    "spg99: " + ServerMain.printable("%s has no object %s".formatted(site.bucketName(), key)));
            return NO_SUCH_OBJECT;
        } catch (IllegalArgumentException e) {
            throw new UserError(
                    "KEY must be the key of one object without the bucket and its prefix, such as images/architecture");
        } catch (IOException e) {
            throw new UserError("cannot read %s: %s".formatted(site.bucketName(), e.getMessage()));
        }
    }
}
