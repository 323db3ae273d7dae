package io.spg99.tests.ledger;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** What clients asked for and what they were told. For many threads. */
final class LedgerHistory {

    /** What a client knows of a transaction. */
    enum Outcome {
        /** No answer, or one that leaves it open: it may have happened. */
        UNKNOWN,
        ACKNOWLEDGED,
        /** An error said that it did not happen. */
        REFUSED
    }

    /**
     * @param asked the {@link #tick} before the request
     * @param answered the tick after the answer; the highest possible without one
     */
    private record Known(LedgerTransfer transfer, Outcome outcome, long asked, long answered) {}

    private final AtomicLong ticks = new AtomicLong();

    private final Map<String, Known> transfers = new ConcurrentHashMap<>();
    private final AtomicInteger acknowledged = new AtomicInteger();

    void asked(LedgerTransfer transfer) {
        transfers.put(transfer.id(), new Known(transfer, Outcome.UNKNOWN, tick(), Long.MAX_VALUE));
    }

    void acknowledged(LedgerTransfer transfer) {
        answered(transfer, Outcome.ACKNOWLEDGED);
        acknowledged.incrementAndGet();
    }

    void refused(LedgerTransfer transfer) {
        answered(transfer, Outcome.REFUSED);
    }

    private void answered(LedgerTransfer transfer, Outcome outcome) {
        transfers.compute(
                transfer.id(), (id, known) -> new Known(transfer, outcome, known == null ? 0 : known.asked(), tick()));
    }

    /** Returns a number that orders this call among all requests and answers. */
    long tick() {
        return ticks.incrementAndGet();
    }

    int acknowledged() {
        return acknowledged.get();
    }

    /**
     * Compares with what the database holds.
     *
     * @param rows     the transfers in it, in any order
     * @param balances of each account
     * @param opening  what every account began with
     * @return what must not be; empty if all is well
     */
    List<String> anomalies(Collection<LedgerTransfer> rows, Map<Integer, Long> balances, long opening) {
        return anomalies(rows, balances, opening, Long.MAX_VALUE, Long.MAX_VALUE);
    }

    /** The same for a copy of the database at some moment between two {@linkplain #tick ticks}. */
    List<String> anomalies(
            Collection<LedgerTransfer> rows, Map<Integer, Long> balances, long opening, long from, long to) {
        List<String> anomalies = new ArrayList<>();
        Set<String> found = new HashSet<>();
        // The rows are a prefix of the commits: what was acknowledged before one of them was asked for is there too.
        long complete = from;
        for (LedgerTransfer row : rows) {
            Known known = transfers.get(row.id());
            if (!found.add(row.id())) {
                anomalies.add("duplicated: " + row);
            } else if (known == null) {
                anomalies.add("nobody asked for it: " + row);
            } else if (!known.transfer().equals(row)) {
                anomalies.add("altered: asked=" + known.transfer() + " found=" + row);
            } else if (known.outcome() == Outcome.REFUSED) {
                anomalies.add("refused, and there all the same: " + row);
            } else if (known.asked() > to) {
                anomalies.add("asked for after the moment: " + row);
            } else {
                complete = Math.max(complete, known.asked());
            }
        }
        for (Known known : transfers.values()) {
            if (known.outcome() == Outcome.ACKNOWLEDGED
                    && known.answered() < complete
                    && !found.contains(known.transfer().id())) {
                anomalies.add("acknowledged and lost: " + known.transfer());
            }
        }
        checkBalances(rows, balances, opening, anomalies);
        return anomalies;
    }

    /** Each account holds what the rows say, hence nothing is made or lost: a transaction happens whole or not at all. */
    private static void checkBalances(
            Collection<LedgerTransfer> rows, Map<Integer, Long> balances, long opening, List<String> anomalies) {
        Map<Integer, Long> expected = new HashMap<>();
        balances.keySet().forEach(account -> expected.put(account, opening));
        for (LedgerTransfer row : rows) {
            expected.merge(row.from(), -row.amount(), Long::sum);
            expected.merge(row.to(), row.amount(), Long::sum);
        }
        if (!expected.equals(balances)) {
            anomalies.add("balances: expected=" + new TreeMap<>(expected) + " found=" + new TreeMap<>(balances));
        }
        long sum = balances.values().stream().mapToLong(Long::longValue).sum();
        if (sum != opening * balances.size()) {
            anomalies.add("sum of all accounts: expected=" + opening * balances.size() + " found=" + sum);
        }
    }
}
