package io.spg99.tests.cluster.bench;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The cheapest calls of {@code spg99 bench} that together reach every row of every benchmark, and the lines that each
 * must print. In such a line, {@code #} stands for a finite number, and a blank for any number of blanks.
 */
enum SmallestForm {
    COLD_START(
            Subject.WAKES,
            "cold-start --warm --sizes 1 --rounds 1 --warm-up 0 --pause 0 --unconfined --encrypted --shared-roles 2",
            """
            spg99, cold wake, 1 MB # # # #
            spg99, warm wake, 1 MB # # # #
            spg99, not confined, 1 MB # # # #
            PostgreSQL, local directory # # #
            confined to not confined: #
            encrypted to plain: #
            with shared roles to without: #
            all servers run PostgreSQL #
            postgres #"""),
    LARGE(Subject.WAKES, "large --gigabytes 1 --rounds 1 --warm-up 0", """
            wake to a row, median, ms # # #
            live heap after a wake, MB # # #
            the large snapshot has # GB in # files and # layers"""),
    AGE(
            Subject.TRANSACTIONS,
            "age --wakes 1000 --retained 100 --transactions 2000000 --multixacts 1000 --rounds 1 --copies 1"
                    + " --warm-up 0 --pause 0",
            """
            old_35d: generation #, transaction #, # MB of pg_xact and pg_multixact in # segments, # objects
            wake to a row, ms # # # # #
            a wake uploads, kB # # # # #
            a commit, ms # # # # #
            branch to a row, ms # # # # #
            restore to a row, ms # # # # #"""),
    STORM(Subject.WAKES, "storm --databases 2 --servers 1 --rounds 1 --warm", """
            all wakes, with those of the fill: 4 warm, # cold
            round 1 # # # # 0 # # # # # #
            ratio of wakes to starts of stock servers #"""),
    CYCLE(Subject.WAKES, "cycle --data empty --databases 1 --rounds 1 --warm-up 0 --copies 1", """
            empty, connection, read 1 # # # # # # 1 0 #
            empty, connection, write 1 # # # # # # # # #
            empty, HTTP, read 1 # # # # # # # # #
            empty, HTTP, write 1 # # # # # # # # #
            empty, each, read 1 # # # # # # # # #
            empty, template, write 1 # # # # # # 0 1 0
            empty, job, write 1 # # # # # # # # #"""),
    CYCLE_LARGE(
            Subject.STORAGE,
            "cycle --data large --size 1MB --tables 2 --rows connection,woken --statements read --databases 1"
                    + " --rounds 1 --warm-up 0 --clients 1 --seconds 0",
            """
            large, connection, read 1 # # # # # # # # #
            scan after a warm wake stock # s SPG99 # s ratio #
            select-only after a cold wake stock # tps SPG99 # tps ratio #"""),
    JOBS(Subject.WAKES, "jobs --databases 2 --rounds 1 --wakes 1 --pause 0", """
            2 due, each has run once: delay first # ms, median # ms, last # ms
            a client's wake: usually # ms, meanwhile median # ms, most # ms, ratio #"""),
    CATALOG(
            Subject.WAKES,
            "catalog --databases 3 --few 2 --awake 1 --seconds 1 --rounds 1 --starts 1 --warm-up-starts 0",
            """
            the platform's process, MB # # #
            idle, % of a core # #
            a wake, median ms # # #
            a list, median ms # # #
            start of the platform, median ms # # #"""),
    IDLE_DATABASES(Subject.WAKES, "idle --rows databases --databases 1 --settle 0 --seconds 1", """
            the platform's process #
            its databases' servers # #
            stock servers # #"""),
    CONSOLE(Subject.WAKES, "console --databases 2 --pages 2 --seconds 1 --rounds 1 --paints 1", """
            its first page # #
            its last page # #
            by last use # #
            a part of a name # #
            a state # #
            no page #
            2 pages #
            the first paint # #
            the list # #"""),

    COMMIT(Subject.TRANSACTIONS, "commit --scale 1 --clients 2 --rounds 1 --seconds 0 --warm-up 1", """
            spg99, through the Gateway # # # # #
            spg99, straight to compute # # # # #
            stock, alone # # # # #
            stock, 3 standbys, ANY 2 # # # # #
            the same, TCP with TLS # # # # #"""),
    COMMIT_ENCRYPTED(
            Subject.TRANSACTIONS, "commit --encrypted --scale 1 --clients 2 --rounds 1 --seconds 0 --warm-up 0", """
            2 clients: plain # tps, encrypted # tps, plain to encrypted: #"""),
    GATEWAY(Subject.TRANSACTIONS, "gateway --scale 1 --clients 2 --rounds 1 --seconds 0 --warm-up 0", """
            simple, 2 clients, TLS off
            extended, 2 clients, TLS on
            prepared, 2 clients, TLS on
            tpcb, 2 clients, TLS on
            connect, 2 clients, TLS on
            direct # # #
            PgBouncer # # # #
            Gateway # # # #
            to PgBouncer # # #"""),
    THREADS(
            Subject.TRANSACTIONS,
            "threads --threads 1,2 --clients 2 --rounds 1 --seconds 0 --warm-up 0 --share " + share(),
            """
            threads tps ratio 1 # # 2 # #"""),
    CLIENTS(Subject.TRANSACTIONS, "clients --clients 3 --collectors serial,parallel,g1,z --seconds 0", """
            resident MiB: one client # # # #
            resident MiB: all 3 logged in # # # #
            statements a second # # # #
            longest pause, ms: collection of the old generation # # # #"""),
    ROLES(Subject.TRANSACTIONS, "roles --scale 1 --clients-per-role 1 --rounds 1 --seconds 0", """
            tps of 5 roles ratio 5 # # #"""),
    LOGINS(Subject.TRANSACTIONS, "logins --logins 2 --rounds 1 --seconds 0", """
            connections # # #
            queries # # #
            Creating a login takes # ms
            logins in the catalog 0 0
            live heap, MB # #"""),
    HANDOFF(
            Subject.TRANSACTIONS,
            "handoff --scale 1 --clients 1 --rate 20 --handoffs 3 --seconds 1 --restarts 1 --rest 0",
            """
            around a handoff # # 3
            in 3 s before a handoff # # 3
            from a stop to a commit after the next start # # 1
            ratio of handoffs to the median of that # #"""),
    CRASH(
            Subject.TRANSACTIONS,
            "crash --kill postmaster,backend,walsender --scale 1 --clients 1 --rounds 1 --seconds 1",
            """
            killing the postmaster
            killing the backend
            killing the walsender
            generation # healed in # ms, # MB of WAL beyond the snapshot
            median # ms, longest # ms"""),

    READ(Subject.STORAGE, "read --scale 1 --clients 1 --rounds 1 --seconds 0", """
            straight from the store # MB/s, cold # MB/s (#), local # MB/s
            cold random read of one row: median # ms, p99 # ms
            select-only: median ratio #"""),
    REDO(Subject.STORAGE, "redo --scale 1 --clients 1 --rounds 1 --seconds 0 --load-scale 1 --keys 100", """
            median ratio #, largest lag at the end of a round # MB
            the snapshot of all of it took # s
            load at scale 1: stock # s, SPG99 # s, ratio #; CPU # s and # s
            100 random keys: stock # s, SPG99 # s, ratio #; CPU # s and # s"""),
    STORAGE(Subject.STORAGE, "storage --megabytes 1 --updates 100 --rate 200 --seconds 1", """
            object storage holds # times the compressed live data
            # bytes uploaded for each byte of WAL, and # with a fixed gap
            A branch takes # times as long, and a crash # times"""),
    REMOTE(
            Subject.STORAGE,
            "remote --rows trips,first,wake,keys,scan,select,crash --scale 1 --rounds 1 --seconds 0 --delay 0"
                    + " --warm-up 0 --trace",
            """
            SELECT 1, round trips in sequence | # # | # # | # #
            wake to SELECT 1, ms # | # # # | # # # | # # #
            wake to a row of the table, ms # | # # # | # # # | # # #
            100 rows by key after a wake, ms # | # # # | # # # | # # #
            table scan after a wake, ms # | # # # | # # # | # # #
            select-only after a wake, tps # | # # # | # # # | # # #
            crash to next commit, ms # | # # # | # # # | # # #"""),
    REMOTE_ENCRYPTED(
            Subject.STORAGE,
            "remote --encrypted --rows scan --states down --scale 1 --rounds 1 --delay 0 --warm-up 0",
            """
            encrypted, slower than plain
            table scan after a wake, ms Pageserver down #"""),
    REMOTE_WRITES(Subject.STORAGE, "remote --tpcb 0.01 --states empty --scale 1 --delay 0 --warm-up 0", """
            # tps; transactions took # ms (median), # ms (p99) and # ms (longest)
            snapshot lag: median # MB, largest # MB, last # MB"""),

    BIG(Subject.STORAGE, "big --size 1MB --half-compressible --clients 1 --seconds 0 --rate 100 --no-wait", """
            scale 1, profile L2, disk cache of # MiB
            load stock # s SPG99 # s ratio #
            vacuum and index stock # s SPG99 # s ratio #
            scan stock # s SPG99 # s ratio #, cache limit # MiB
            select-only stock # tps SPG99 # tps ratio #
            TPC-B stock # tps SPG99 # tps ratio #
            scan after a warm wake stock # s SPG99 # s ratio #
            scan after a cold wake stock # s SPG99 # s ratio #
            select-only after a warm wake stock # tps SPG99 # tps ratio #
            select-only after a cold wake stock # tps SPG99 # tps ratio #, cache limit # MiB
            upload for each update stock # bytes SPG99 # bytes ratio #
            # bytes were uploaded for each byte of WAL
            crash at the end of a load stock # s SPG99 # s ratio #
            # MB of WAL were in no snapshot"""),
    BRANCH(
            Subject.COPIES,
            "branch --size 1MB --small-size 1MB --rounds 1 --clients 1 --think-time 50 --seconds 1 --together 2"
                    + " --branches 1 --delay 0 --warm-up 0",
            """
            sleeping parent of 1 MB pg_basebackup median # ms, most # ms, ratio # directory median # ms
            busy parent of 1 MB pg_basebackup median # ms, most # ms, ratio # directory median # ms
            bucket median # ms, most # ms, ratio #
            2 branches of one moment at once, sleeping parent of 1 MB directory created: one # ms, all # ms
            2 branches of one moment at once, busy parent of 1 MB directory created: one # ms, all # ms
            bucket created: one # ms, all # ms, ratio #; with a row from each: one # ms, all # ms, ratio #
            directory pause: median # ms, most # ms (# ms without a restore); whole restore: median # ms
            bucket pause: median # ms, most # ms (# ms without a restore); whole restore: median # ms
            # MB in object storage, # kB for each"""),
    WRITES(Subject.TRANSACTIONS, "writes --seconds 0 --clients 1", """
            events, round 1, 0 s
            upserts, round 1, 0 s
            SPG99 # # # # #
            stock # # # # # - - #
            stock, 3 standbys # # # # # - - #
            all tables had the right number of rows"""),
    BUILDS(
            Subject.TRANSACTIONS,
            "builds --rounds 1 --wakes 1 --warm-up 0 --scale 1 --clients 1 --seconds 0 --pause 0",
            """
            load with indexes, s # # #
            TPC-B, tps # # #
            inserts in batches, rows/s # # #
            a commit of one client, ms # # #
            cold wake to a row, ms # # #"""),
    REPLAY(
            Subject.COPIES,
            "replay --size 1MB --load-size 1MB --seconds 0 --snapshots 1 --clients 1 --think-time 100",
            """
            replay of scattered updates: stock # MB/s, # blocks/s, # us of CPU for each block
            replay of scattered updates: SPG99 # MB/s, # blocks/s, # us of CPU for each block
            WAL in no snapshot: mean # MB, most # MB
            uploads of scattered updates: # bytes for each byte of WAL
            branch under load: SPG99 # ms, ratio #
            crash under load: SPG99 # ms, ratio #
            scan after a wake: SPG99 # ms, ratio #
            replay of TPC-B: SPG99 # MB/s, # blocks/s, # us of CPU for each block
            replay of bulk load: SPG99 # MB/s, # blocks/s, # us of CPU for each block
            crash after a bulk load: SPG99 # ms, ratio #
            all commits and sums were correct"""),
    TEMPLATE(Subject.COPIES, "template --sizes 1MB --rounds 1 --warm-up 0", """
            unchanged template stock # ms, SPG99 # ms, ratio #
            with a write and drop stock # ms, SPG99 # ms, ratio #
            just after a commit stock # ms, SPG99 # ms, ratio #"""),
    EACH(Subject.COPIES, "each --databases 2 --wakes 1 --pause 0", """
            query of 2 databases: # s, the command's memory # MB, at most # awake
            rehearsed migration of 2 databases: # s, the command's memory # MB, at most # awake
            a customer's wake: usually # ms, meanwhile median # ms, most # ms, ratio #"""),
    UPGRADE(Subject.COPIES, "upgrade --sizes 1MB --rounds 1 --wakes 1", """
            1MB stock # ms, SPG99 # ms, ratio #, to the first size #
            created on 18 # ms, ratio #
            upgraded to 18 # ms, ratio #"""),
    BACKUP(Subject.COPIES, "backup --rows unchanged,first --databases 2 --size 1MB --delay 0", """
            nothing has changed # # #
            reading everything again within # days adds # to an hourly pass, and # to a daily one
            plain copy # s, first pass with its check # s, ratio #"""),
    READERS(Subject.COPIES, "readers --size 1MB --rounds 1 --seconds 1 --wakes 1 --inserts 10", """
            stock standby median # ms, p99 # ms replica median # ms, p99 # ms
            at 1MB writer median # ms, p99 # ms
            replica of a running writer median # ms, p99 # ms
            replica of a sleeping writer median # ms, p99 # ms
            ratio of the rates: #"""),
    IMPORT(Subject.COPIES, "import --rows copy,plain,cutover --size 1MB --rounds 1 --rate 100 --seconds 1", """
            median: stock # s, import # s, ratio #
            import from a plain dump import # s
            median time without writes: # s"""),

    SCALE_GROUPS(
            Subject.GROUPS,
            "scale --rows wal,move --rounds 1 --seconds 1 --rate 1 --size 1MB --clients 1 --think-time 50",
            """
            median one group #, two groups #, ratio #
            pause: median # ms, most # ms (# ms without a move); whole move: median # ms"""),
    SCALE_DATABASES(
            Subject.GROUPS, "scale --rows sleeping,bytes --databases 3 --few 2 --wakes 1 --lists 1 --copies 1", """
            databases, with the demo database 3 4
            wake, median ms # # #
            list of one tenant, median ms # # #
            list of all tenants, median ms # # #
            Console's first page, median ms # # #
            never woken # # # #
            woken once, a table of 1,000 rows # # # #"""),
    SCALE_CUSTOMERS(Subject.GROUPS, "scale --rows customers --databases 20 --changed 1 --lists 1 --rounds 1", """
            the list by label, first # #
            the usage of up to 500 by label # #
            the month's CSV: # s, the command's memory # MB
            alone # s, among all # s, ratio #
            a setting of those with the label: # s, the command's memory # MB, 0 wakes"""),

    IDLE_NODES(Subject.CLUSTERS, "idle --rows nodes,requests --rate 5 --settle 0 --seconds 1", """
            both this build # # #
            other kB this build # # # # # #
            idle, 0 tps # # # # # #
            quiet, 1 tps # # # # # #
            busy, 5 tps # # # # # #
            busy wrote # kB of WAL a minute"""),
    /** With the shipped failure detector, a busy machine would also remove nodes that are only late. */
    FAILOVER(
            Subject.CLUSTERS,
            "failover --rows idle,busy,wake --sizes 1MB --standby true --seconds 1 --faults killed --rounds 1"
                    + " --set pekko.cluster.failure-detector.heartbeat-interval=1s"
                    + " --set pekko.cluster.failure-detector.acceptable-heartbeat-pause=6s",
            """
            its power fails # # #
            stock, by hand # #
            wake to a row: without a standby # ms, with one # ms, ratio #
            with a standby, PostgreSQL crashes: pause median # ms, longest # ms; then # of the earlier rate
            with a standby, its power fails: pause median # ms, longest # ms; then # of the earlier rate
            the standby took over in # of 2 faults
            stock, promoted by hand: pause median # ms, longest # ms; then # of the earlier rate"""),
    SUMMARY(Subject.CLUSTERS, "summary --trial", """
            Both sides run PostgreSQL # (build #-icu#-lz4).
            a warm wake | # ms | # ms to start it
            a cold wake | # ms | # ms to start it
            after a warm wake | # tps | # tps with a warm cache |
            after a cold wake | # tps | # tps with a warm cache |
            with the snapshots | # ms | # ms for a start
            over TLS | # tps | # tps with three standbys; # alone
            for 40 s | # rows/s | # rows/s with three standbys; # alone |
            until its first row | # ms | # ms for `pg_basebackup`
            until the next row | # ms | # ms |
            until the next commit | # ms | # ms to promote a standby""");

    /** Each has one test class. The classes cost about the same CPU time. */
    enum Subject {
        WAKES,
        TRANSACTIONS,
        STORAGE,
        COPIES,
        GROUPS,
        CLUSTERS
    }

    private final Subject subject;
    private final String command;
    private final String lines;

    SmallestForm(Subject subject, String command, String lines) {
        this.subject = subject;
        this.command = command;
        this.lines = lines;
    }

    static Stream<SmallestForm> of(Subject subject) {
        return Stream.of(values()).filter(form -> form.subject == subject);
    }

    /** Returns the words after {@code spg99}. */
    List<String> arguments() {
        return List.of(("bench " + command).split(" ", -1));
    }

    List<String> lines() {
        return lines.lines().toList();
    }

    /** A whole processor needs no quota, so the benchmark also runs where it cannot set one. */
    private static int share() {
        return Files.isWritable(Path.of("/sys/fs/cgroup/cpu/tasks")) ? 50 : 100;
    }
}
