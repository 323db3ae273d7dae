package io.spg99.client.postgres;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Has the kernel end a program after {@code kill -9} of this process, where {@code setpriv} can arrange that. */
public final class ParentDeathSignal {

    private static final Path SETPRIV = Path.of("/usr/bin/setpriv");
    private static final List<String> PREFIX = List.of(SETPRIV.toString(), "--pdeathsig", "TERM");
    private static final boolean SUPPORTED = Files.isExecutable(SETPRIV) && works();

    private ParentDeathSignal() {}

    /** The signal also comes when the thread that has started the program ends. */
    public static void arrange(ProcessBuilder builder) {
        if (SUPPORTED) {
            builder.command().addAll(0, PREFIX);
        }
    }

    /** Older versions of {@code setpriv} lack the option. */
    private static boolean works() {
        List<String> command = new ArrayList<>(PREFIX);
        command.add("true");
        try {
            return new ProcessBuilder(command).start().onExit().join().exitValue() == 0;
        } catch (IOException e) {
            return false;
        }
    }
}
