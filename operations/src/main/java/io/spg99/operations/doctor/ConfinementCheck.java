package io.spg99.operations.doctor;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.confinement.Confinement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Checks that the kernel can confine each PostgreSQL server to its own files. */
record ConfinementCheck(CheckedNode target) implements DoctorCheck {
    @Override
    public String name() {
        return "confinement";
    }

    @Override
    public List<CheckResult> run() throws IOException {
        if (!target.has("compute") && !target.has("pageserver")) {
            return List.of();
        }
        Confinement confinement = Confinement.of(target.settings());
        Path trial = Files.createTempDirectory(nearTheData(), "spg99-");
        try {
            int abi = confinement.abi(trial);
            return List.of(
                    abi > 0 ? ok(confinement.describe(abi)) : warning(confinement.describe(abi), fix(confinement)));
        } catch (Confinement.TooOldException e) {
            return List.of(problem(String.valueOf(e.getMessage()), "use a newer kernel, or change that setting"));
        } finally {
            FileTree.delete(trial);
        }
    }

    /** The result depends on the file system, and programs may be forbidden in the temporary directory. */
    private Path nearTheData() {
        Path servers = target.data().resolve("postgres");
        return Files.isWritable(servers) ? servers : Path.of(System.getProperty("java.io.tmpdir"));
    }

    private static String fix(Confinement confinement) {
        return confinement.enabled()
                ? "use Linux 5.13 or newer with landlock in /sys/kernel/security/lsm"
                : "remove that setting, so that a flaw in one server cannot open the files of the others";
    }
}
