package io.spg99.control.sql.runner;

import io.netty.buffer.ByteBuf;
import io.spg99.gateway.login.ApiMark;
import io.spg99.lifecycle.metrics.Figure;
import io.spg99.lifecycle.metrics.Meter;
import io.spg99.lifecycle.metrics.Sample;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Counts the answer to one request as egress of its database. It counts only if the Gateway has accepted the
 * {@link ApiMark} and named the database. A Gateway that has not done so counts the session's bytes itself.
 */
public final class SqlEgress {

    private final Optional<ApiMark> mark;
    private final Meter meter;

    private volatile Optional<String> databaseId = Optional.empty();

    /** @param mark empty to leave the counting to the Gateway */
    public SqlEgress(Optional<ApiMark> mark, Meter meter) {
        this.mark = mark;
        this.meter = meter;
    }

    SqlLogin announceIn(SqlLogin login) {
        return mark.map(known -> login.with(known.protocolOption(), "")).orElse(login);
    }

    /** @param parameterStatus the body of such a message: a name and a value, each ended by a zero */
    void hear(ByteBuf parameterStatus) {
        String[] parts = parameterStatus.toString(StandardCharsets.UTF_8).split("\0", -1);
        if (parts.length > 1 && parts[0].equals(ApiMark.DATABASE_ID)) {
            chargeTo(parts[1]);
        }
    }

    public void chargeTo(String database) {
        databaseId = Optional.of(database);
    }

    /** These bytes of the answer go to the client. */
    public void sent(long bytes) {
        databaseId.ifPresent(id -> {
            meter.measured(id, Sample.EMPTY.with(Figure.SENT_BYTES, bytes));
            meter.used(id, 0, bytes);
        });
    }
}
