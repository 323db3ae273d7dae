package io.spg99.benchmarks.workload;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.WakeKind;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Many databases of one platform, a hundred to a tenant: {@code tenant_000/db_00000} is the first. */
public final class DatabaseFleet {

    /** Each tenant has this many databases. */
    public static final int OF_EACH = 100;

    /** This many databases are created, filled or stopped at a time. */
    private static final int AT_ONCE = 8;

    private static final Duration ASLEEP_LIMIT = Duration.ofMinutes(5);

    /** The table that {@link #fill} creates has this many rows. */
    private static final int ROWS = 1000;

    public static final String TABLE =
            "CREATE TABLE small AS SELECT g AS id, md5(g::text) AS text FROM generate_series(1, " + ROWS + ") g";

    /** Fails unless all rows of that table are there. */
    public static final String QUERY = "SELECT 1 / (count(*) = " + ROWS + ")::int FROM small";

    /** @param user the tenant's PostgreSQL user */
    public record Member(String tenant, String name, String user, String password) {}

    private final DevProcess dev;
    private final List<Member> members;
    private final WakeKind wakes;

    private DatabaseFleet(DevProcess dev, List<Member> members, WakeKind wakes) {
        this.wakes = wakes;
        this.dev = dev;
        this.members = members;
    }

    /** Creates this many databases, which have never been awake. */
    public static DatabaseFleet make(DevProcess dev, int databases) throws Exception {
        System.out.printf("making %,d databases%n", databases);
        ApiClient api = dev.api();
        List<Member> members = new ArrayList<>();
        for (int first = 0; first < databases; first += OF_EACH) {
            String tenant = "tenant_%03d".formatted(first / OF_EACH);
            JsonNode made = created(api.post("/v2/tenants", "{\"name\":\"%s\"}".formatted(tenant)));
            IntStream.range(first, Math.min(databases, first + OF_EACH))
                    .mapToObj(number -> new Member(
                            tenant,
                            "db_%05d".formatted(number),
                            made.path("pg_user").asText(),
                            made.path("pg_password").asText()))
                    .forEach(members::add);
        }
        DatabaseFleet fleet = new DatabaseFleet(dev, List.copyOf(members), WakeKind.COLD);
        long begin = System.nanoTime();
        CommonSteps.forEach(
                members,
                AT_ONCE,
                member -> created(api.post(
                        "/v2/tenants/" + member.tenant() + "/dbs", "{\"name\":\"%s\"}".formatted(member.name()))));
        System.out.printf("made in %.0f s%n", (System.nanoTime() - begin) / 1e9);
        return fleet;
    }

    /** Makes copies of the demo database in its tenant, and names them {@code prefix_0} and so on. */
    public static DatabaseFleet copyDemo(DevProcess dev, String prefix, int databases) throws SQLException {
        List<Member> members = IntStream.range(0, databases)
                .mapToObj(number -> new Member(dev.get("tenant"), prefix + "_" + number, dev.user(), dev.password()))
                .toList();
        for (Member member : members) {
            CommonSteps.executeAndClose(
                    dev.connect("postgres"), "CREATE DATABASE " + member.name() + " TEMPLATE " + dev.get("database"));
        }
        return new DatabaseFleet(dev, members, WakeKind.COLD);
    }

    public static JsonNode created(ApiClient.Answer answer) {
        if (answer.status() != 201) {
            throw new IllegalStateException("not made: " + answer);
        }
        return answer.body();
    }

    /** Returns the same databases on a platform that was started again. */
    public DatabaseFleet on(DevProcess again) {
        return new DatabaseFleet(again, members, wakes);
    }

    /** Returns the same databases, whose wakes after a {@link #sleep} are of this kind. */
    public DatabaseFleet waking(WakeKind kind) {
        return new DatabaseFleet(dev, members, kind);
    }

    public List<Member> members() {
        return members;
    }

    public Connection connect(Member member) throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(member.name()), member.user(), member.password());
    }

    /** Wakes the first {@code count} databases for the first time, and gives each a small table. */
    public void fill(int count) throws Exception {
        System.out.printf("filling %,d%n", count);
        CommonSteps.forEach(
                members.subList(0, count), AT_ONCE, member -> CommonSteps.executeAndClose(connect(member), TABLE));
    }

    /**
     * Stops the first {@code count} databases, and waits until all that they have written is in snapshots, unless
     * their wakes are to be warm.
     */
    public void sleep(int count) throws Exception {
        sleep(members.subList(0, count));
    }

    public void sleep(Member member) throws Exception {
        sleep(List.of(member));
    }

    public void sleep(List<Member> awake) throws Exception {
        ApiClient api = dev.api();
        CommonSteps.forEach(awake, AT_ONCE, member -> wakes.sleep(api, member.tenant(), member.name()));
        if (wakes == WakeKind.WARM) {
            return;
        }
        for (Member member : awake) {
            api.awaitDatabase(
                    member.tenant(),
                    member.name(),
                    ASLEEP_LIMIT,
                    json -> !json.path("snapshot_lsn").asText().isEmpty()
                            && json.path("snapshot_lsn").equals(json.path("wal_lsn")));
        }
    }
}
