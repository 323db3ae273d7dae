package io.spg99.benchmarks.sql;

/** The kinds of work of {@link WritesBench}. Each transaction writes one batch of rows. */
enum WriteLoad {
    /** Inserts with a random key and two more indexes. */
    EVENTS {
        @Override
        String setup() {
            return """
                    CREATE TABLE written (id uuid PRIMARY KEY, account int, at timestamptz, body jsonb);
                    CREATE INDEX ON written (account, at);
                    CREATE INDEX ON written (at)""";
        }

        @Override
        String transaction() {
            return """
                    INSERT INTO written
                    SELECT gen_random_uuid(), random(1, 100000), now(),
                           jsonb_build_object('page', md5(random()::text), 'n', n)
                    FROM generate_series(1, %d) n""".formatted(BATCH);
        }

        @Override
        long rowsAfter(long transactions) {
            return transactions * BATCH;
        }
    },

    /** Updates of an indexed column in random rows. The keys are sorted, so that clients cannot deadlock. */
    UPSERTS {
        @Override
        String setup() {
            return """
                    CREATE TABLE written (id int PRIMARY KEY, seen timestamptz, state text);
                    CREATE INDEX ON written (seen);
                    INSERT INTO written SELECT n, now(), md5(n::text) FROM generate_series(1, %d) n;
                    ANALYZE written""".formatted(DEVICES);
        }

        @Override
        String transaction() {
            return """
                    INSERT INTO written
                    SELECT id, now(), md5(random()::text)
                    FROM (SELECT DISTINCT random(1, %d) AS id FROM generate_series(1, %d) ORDER BY 1) AS batch
                    ON CONFLICT (id) DO UPDATE SET seen = excluded.seen, state = excluded.state""".formatted(DEVICES, BATCH);
        }

        @Override
        long rowsAfter(long transactions) {
            return DEVICES;
        }
    };

    static final int BATCH = 50;

    private static final int DEVICES = 500_000;

    /** Returns the statements that create the table {@code written}. */
    abstract String setup();

    abstract String transaction();

    /** Returns how many rows the table must have. */
    abstract long rowsAfter(long transactions);
}
