package io.spg99.gateway.metrics;

import java.time.Duration;

/**
 * What clients of one database have done at one Gateway.
 *
 * @param transactions the transactions that have ended; a statement outside a transaction counts as one
 * @param received     bytes from clients, without TLS
 * @param sent         bytes to clients
 * @param waited       the time that all clients together have waited for a server connection
 */
public record Traffic(String databaseId, long transactions, long received, long sent, Duration waited) {

    public Traffic plus(Traffic more) {
        return new Traffic(
                databaseId,
                transactions + more.transactions,
                received + more.received,
                sent + more.sent,
                waited.plus(more.waited));
    }

    public Traffic minus(Traffic before) {
        return new Traffic(
                databaseId,
                transactions - before.transactions,
                received - before.received,
                sent - before.sent,
                waited.minus(before.waited));
    }

    public boolean isNothing() {
        return transactions == 0 && received == 0 && sent == 0 && waited.isZero();
    }
}
