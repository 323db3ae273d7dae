package io.spg99.operations.doctor;

import io.spg99.base.input.UserError;
import io.spg99.operations.health.Disks;
import io.spg99.postgres.OsUser;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Checks the data directory, and each of its parts that has a disk of its own. */
record DiskCheck(CheckedNode target) implements DoctorCheck {

    private static final long GIB = 1L << 30;

    /** With less free space, computes refuse temporary files to leave room for WAL. */
    private static final long TOO_LITTLE = GIB;

    private static final long LITTLE = 5 * GIB;

    private static final Set<String> IN_MEMORY = Set.of("tmpfs", "ramfs");

    @Override
    public String name() {
        return "disks";
    }

    @Override
    public List<CheckResult> run() throws IOException {
        String setting = target.node().isPresent() ? "spg99.node.data" : "--data";
        try {
            target.requireUsableDirectory();
        } catch (UserError e) {
            return List.of(problem(String.valueOf(e.getMessage()), "check " + setting));
        }
        List<CheckResult> findings = new ArrayList<>();
        for (Disks.Mount disk : new Disks(target.data(), target.data().resolve("postgres")).mounts()) {
            findings.add(sync(disk.directory()));
            findings.add(
                    space(disk.directory(), Files.getFileStore(disk.directory()).getUsableSpace()));
        }
        if (target.has("safekeeper")) {
            Path wal = target.data().resolve("safekeepers");
            durability(wal, Files.getFileStore(Disks.existing(wal)).type()).ifPresent(findings::add);
        }
        findings.add(postgresUser(setting));
        return findings;
    }

    private CheckResult sync(Path directory) {
        // Linux unlinks the file as soon as it is open, so that nothing stays in the directory.
        try (FileChannel file = FileChannel.open(
                directory.resolve(".spg99-doctor-" + UUID.randomUUID()),
                StandardOpenOption.CREATE_NEW,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE)) {
            file.write(ByteBuffer.allocate(8192));
            file.force(true);
            return ok("a write and fsync work in " + directory);
        } catch (IOException e) {
            return problem(
                    "a write or fsync fails in %s: %s".formatted(directory, e),
                    "give the data directory to the user that runs SPG99, run this as that user, and check the disk");
        }
    }

    CheckResult space(Path directory, long free) {
        String message = String.format(Locale.ROOT, "%.1f GiB are free in %s", (double) free / GIB, directory);
        String fix = "free some space, or enlarge the disk";
        if (free < TOO_LITTLE) {
            return problem("only " + message, fix);
        }
        return free < LITTLE ? warning("only " + message, fix) : ok(message);
    }

    Optional<CheckResult> durability(Path wal, String fileSystem) {
        if (!IN_MEMORY.contains(fileSystem)) {
            return Optional.empty();
        }
        String cause = "%s is on %s, so a reboot loses the Safekeeper's WAL".formatted(wal, fileSystem);
        String fix = "put the data directory on a disk";
        return Optional.of(target.node().isPresent() ? problem(cause, fix) : warning(cause, fix));
    }

    private CheckResult postgresUser(String setting) {
        OsUser user;
        try {
            user = OsUser.forPostgres();
        } catch (IOException e) {
            return problem(String.valueOf(e.getMessage()), "run SPG99 as an ordinary user");
        }
        // A start opens the data directory itself to that user, but not the directories above it.
        Path above =
                Disks.existing(Optional.ofNullable(target.data().getParent()).orElse(target.data()));
        return user.canReach(above)
                ? ok("PostgreSQL's user %s can reach the data directory".formatted(user.name()))
                : warning(
                        "PostgreSQL's user %s cannot enter %s, so its files go to /var/lib/spg99"
                                .formatted(user.name(), above),
                        "to keep them together, choose another directory with " + setting);
    }
}
