package io.spg99.harness;

import io.spg99.base.socket.SocketSecret;
import io.spg99.base.socket.UnixSocketFactory;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;

/** Connects to the system database, which has the journal and the catalog. */
public final class SystemConnection {

    private SystemConnection() {}

    /** @param data the directory of the node that runs its writer */
    public static Connection open(Path data) throws IOException, SQLException {
        Path pgdata = PostgresProcesses.workingDirectory(PostgresProcesses.postmaster(data, "system"));
        List<String> lines = Files.readAllLines(pgdata.resolve("postmaster.pid"));
        Path socket = Path.of(lines.get(4)).resolve(".s.PGSQL." + lines.get(3));
        return DriverManager.getConnection(
                "jdbc:postgresql://localhost/spg99?sslmode=disable&gssEncMode=disable&socketFactory="
                        + UnixSocketFactory.class.getName() + "&socketFactoryArg="
                        + URLEncoder.encode(socket.toString(), StandardCharsets.UTF_8),
                "spg99",
                SocketSecret.of(socket));
    }
}
