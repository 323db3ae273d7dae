package io.spg99.client.transfer;

import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Asks a server how far a step is. It connects when first asked, and repeats its last answer if a query fails. */
public final class ProgressGauge implements LongSupplier, AutoCloseable {

    public interface Query {
        long ask(Connection connection) throws SQLException;
    }

    private final Supplier<Connection> server;
    private final Query query;
    private volatile @Nullable Connection connection;
    private long highest;

    public ProgressGauge(Supplier<Connection> server, Query query) {
        this.server = server;
        this.query = query;
    }

    @Override
    public long getAsLong() {
        try {
            Connection open = connection;
            if (open == null) {
                open = server.get();
                connection = open;
            }
            highest = Math.max(highest, query.ask(open));
        } catch (SQLException | TransferFailure e) {
            close();
        }
        return highest;
    }

    @Override
    public void close() {
        Connection open = connection;
        connection = null;
        if (open != null) {
            SmallQueries.abort(open);
        }
    }
}
