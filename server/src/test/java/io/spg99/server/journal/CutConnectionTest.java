package io.spg99.server.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.SocketFactory;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import slick.jdbc.hikaricp.HikariCPJdbcDataSource;

/** The journal's pool on a server that goes while the pool asks its first connection what the server is like. */
class CutConnectionTest {

    private static final AtomicBoolean CUT = new AtomicBoolean();

    /** Made by PgJDBC, by its name. */
    public static final class CuttingSockets extends SocketFactory {

        @Override
        public Socket createSocket() {
            return new Socket() {
                @Override
                public OutputStream getOutputStream() throws IOException {
                    return new FilterOutputStream(super.getOutputStream()) {
                        @Override
                        public void write(byte[] bytes, int offset, int length) throws IOException {
                            String sent = new String(bytes, offset, length, StandardCharsets.ISO_8859_1);
                            if (sent.contains("ISOLATION LEVEL") && CUT.compareAndSet(false, true)) {
                                close();
                            }
                            out.write(bytes, offset, length);
                        }
                    };
                }
            };
        }

        @Override
        public Socket createSocket(String host, int port) throws IOException {
            return new Socket(host, port);
        }

        @Override
        public Socket createSocket(String host, int port, InetAddress local, int localPort) throws IOException {
            return new Socket(host, port, local, localPort);
        }

        @Override
        public Socket createSocket(InetAddress host, int port) throws IOException {
            return new Socket(host, port);
        }

        @Override
        public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) throws IOException {
            return new Socket(host, port, local, localPort);
        }
    }

    @Test
    void whenTheFirstConnectionIsCut_thenTheNextOnesWork() throws Exception {
        TestJournal postgres = new TestJournal();
        String url = postgres.url() + "&socketFactory=" + CuttingSockets.class.getName();
        HikariCPJdbcDataSource pool = HikariCPJdbcDataSource.forConfig(
                ConfigFactory.parseMap(Map.of("properties.url", url, "user", TestJournal.USER, "password", ""))
                        .withFallback(ConfigFactory.parseResources("spg99.conf")
                                .getConfig("pekko-persistence-jdbc.shared-databases.slick.db")),
                null,
                "",
                getClass().getClassLoader());
        try {
            Awaitility.await().ignoreExceptionsInstanceOf(SQLException.class).until(() -> {
                try (Connection connection = pool.createConnection();
                        ResultSet row = connection.createStatement().executeQuery("SELECT 1")) {
                    assertEquals(Connection.TRANSACTION_READ_COMMITTED, connection.getTransactionIsolation());
                    return row.next();
                }
            });
            assertTrue(CUT.get(), "a connection was cut");
        } finally {
            pool.close();
            postgres.close();
        }
    }
}
