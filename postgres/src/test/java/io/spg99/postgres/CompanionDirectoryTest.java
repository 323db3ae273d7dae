package io.spg99.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompanionDirectoryTest {
    @TempDir
    Path root;

    private CompanionDirectory companions() {
        return new CompanionDirectory("record", "socket", root.resolve("place"));
    }

    @Test
    void givenARenamedDataDirectory_whenItsCompanionIsWanted_thenItIsFound() throws IOException {
        Path spare = Files.createDirectory(root.resolve("spare"));
        Path companion = companions().create(spare, OsUser.forPostgres());

        assertEquals(Optional.of(companion), companions().find(Files.move(spare, root.resolve("2"))));
    }

    @Test
    void givenARecordThatTheServerHasChanged_whenItIsRead_thenItNamesNothing() throws IOException {
        OsUser user = OsUser.forPostgres();
        Path pgdata = Files.createDirectory(root.resolve("own"));
        Path own = companions().create(pgdata, user);
        Path neighbours = companions().create(Files.createDirectory(root.resolve("neighbour")), user);

        for (Path named : List.of(neighbours, root, own.resolve(".."), root.resolve(own.getFileName()), Path.of("/"))) {
            user.record(pgdata.resolve("record"), named);
            assertEquals(Optional.empty(), companions().find(pgdata), named::toString);
        }
    }
}
