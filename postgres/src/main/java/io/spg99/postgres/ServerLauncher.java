package io.spg99.postgres;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Starts servers through the program {@code spg99_confine}. That program gives itself a server's session, user,
 * parent-death signal and confinement, and then becomes {@code postgres}.
 */
public final class ServerLauncher {

    private ServerLauncher() {}

    /** Returns the path of the program in {@code directory}, and writes it there if it is missing. */
    public static Path install(Path directory) throws IOException {
        return NativeLibrary.install("spg99_confine", directory);
    }

    /** Starts {@code command}, whose input is the output stream of the result. Blocks for some milliseconds. */
    static Process run(PostgresProcess.Launch launch, List<String> command) throws IOException {
        OsUser user = launch.user();
        List<String> words = new ArrayList<>(List.of(
                install(launch.binaries().platformLibraries()).toString(),
                "--server",
                Long.toString(ProcessHandle.current().pid()),
                user.switched() ? user.uid() + ":" + user.gid() : "-",
                launch.dataDirectory().toString()));
        words.addAll(launch.rules().isEmpty() ? List.of("--unconfined") : launch.rules());
        // In the program's own environment, LD_PRELOAD would load a library as root.
        launch.environment().forEach((name, value) -> words.add("e:" + name + "=" + value));
        words.add("--");
        words.addAll(command);
        ProcessBuilder builder = new ProcessBuilder(words)
                .directory(Path.of("/").toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD);
        builder.environment().clear();
        builder.environment().putAll(PostgresProcess.environment());
        return ParentDeath.start(builder);
    }
}
