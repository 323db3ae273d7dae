package io.spg99.client.postgres;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Stops a program and its workers while a condition holds. */
final class ProgramPauses {

    private static final long CHECK_MILLIS = 1000;

    /** The shell continues the processes when its input ends, which also happens if this process is killed. */
    private static final String SCRIPT = "trap '' INT TERM HUP; kill -STOP \"$@\"; read -r line; kill -CONT \"$@\"";

    private ProgramPauses() {}

    /** Returns the program's exit status when it has ended. */
    static int await(Process program, BooleanSupplier pause) throws InterruptedException {
        while (!program.waitFor(CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
            if (pause.getAsBoolean()) {
                try {
                    stopWhile(program, pause);
                } catch (IOException e) {
                    throw new TransferFailure("cannot pause the load: " + e.getMessage());
                }
            }
        }
        return program.exitValue();
    }

    private static void stopWhile(Process program, BooleanSupplier pause) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("/bin/sh", "-c", SCRIPT, "sh", "" + program.pid()));
        program.descendants().forEach(worker -> command.add("" + worker.pid()));
        Process shell = new ProcessBuilder(command).start();
        try {
            boolean paused = true;
            while (paused) {
                paused = !program.waitFor(CHECK_MILLIS, TimeUnit.MILLISECONDS) && pause.getAsBoolean();
            }
        } finally {
            shell.getOutputStream().close();
        }
        shell.waitFor();
    }
}
