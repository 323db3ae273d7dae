package io.spg99.client.command.cluster;

import io.spg99.client.io.Json;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Adds up rows of the usage report by tenant, in exact decimals. It keeps only the sums. */
final class UsageTotals {

    static final List<String> AMOUNTS = List.of(
            "cu_hours", "storage_bytes", "storage_gib_hours", "history_bytes", "history_gib_hours", "egress_bytes");

    /** The API's summary gives a tenant's deleted rehearsals this name and this ID. */
    private static final String REHEARSALS = "(rehearsals)";

    private static final class Sums {

        private final BigDecimal[] amounts = new BigDecimal[AMOUNTS.size()];
        private Instant lastDeletion = Instant.EPOCH;

        Sums() {
            Arrays.fill(amounts, BigDecimal.ZERO);
        }

        void add(Json row) {
            Arrays.setAll(
                    amounts, i -> amounts[i].add(row.get(AMOUNTS.get(i)).node().decimalValue()));
            if (!row.isNull("deleted_at")) {
                Instant deletion = Instant.parse(row.text("deleted_at"));
                lastDeletion = deletion.isAfter(lastDeletion) ? deletion : lastDeletion;
            }
        }

        Json writeTo(Json object) {
            for (int i = 0; i < amounts.length; i++) {
                // YAML would print a whole BigDecimal as a float.
                Object amount = amounts[i].scale() == 0 ? Long.valueOf(amounts[i].longValueExact()) : amounts[i];
                object.with(AMOUNTS.get(i), amount);
            }
            return object;
        }
    }

    private final Sums all = new Sums();
    private final Map<String, Sums> tenants = new TreeMap<>();
    private long rows;

    void add(Json row) {
        all.add(row);
        tenants.computeIfAbsent(row.text("tenant"), _ -> new Sums()).add(row);
        rows++;
    }

    /** Gives a summary these totals, and removes its list of databases. */
    Json replaceIn(Json summary) {
        summary.remove(List.of("databases"));
        List<Json> byTenant = tenants.entrySet().stream()
                .map(one -> one.getValue().writeTo(Json.object().with("tenant", one.getKey())))
                .toList();
        return all.writeTo(summary)
                .with("tenants", Json.list(byTenant))
                .with("total_tenants", tenants.size())
                .with("total", rows);
    }

    /** Returns one row for each tenant, as the summary has it for the deleted branches of rehearsals. */
    List<Json> asRehearsals() {
        return tenants.entrySet().stream()
                .map(one -> one.getValue()
                        .writeTo(Json.object()
                                .with("tenant", one.getKey())
                                .with("name", REHEARSALS)
                                .with("id", REHEARSALS)
                                .with("parent_id", Json.NULL)
                                .with("labels", Json.object())
                                .with("deleted_at", one.getValue().lastDeletion)
                                .with("rehearsal", true)))
                .toList();
    }
}
