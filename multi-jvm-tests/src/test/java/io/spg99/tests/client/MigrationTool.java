package io.spg99.tests.client;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.harness.process.Program;
import io.spg99.tests.support.InstalledTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The migration tools in the guide's table, each with the smallest project that has one migration. A project finds its
 * database only as that table says.
 */
enum MigrationTool {
    KNEX("node_modules/.bin/knex migrate:latest") {
        @Override
        Map<String, String> files(String sql) {
            return Map.of(
                    "knexfile.js",
                    "module.exports = { client: 'pg', connection: process.env.DATABASE_URL };",
                    "migrations/1_email.js",
                    "exports.up = (db) => db.raw(`%s`); exports.down = async () => {};".formatted(sql));
        }
    },
    NODE_PG_MIGRATE("node_modules/.bin/node-pg-migrate up") {
        @Override
        Map<String, String> files(String sql) {
            return Map.of("migrations/1700000000000_email.sql", sql);
        }
    },
    TYPEORM("node_modules/.bin/typeorm migration:run -d source.js") {
        @Override
        Map<String, String> files(String sql) {
            return Map.of("source.js", """
                    const { DataSource } = require('typeorm');
                    class Email1700000000000 { up(runner) { return runner.query(`%s`); } async down() {} }
                    exports.source = new DataSource({
                      type: 'postgres', url: process.env.DATABASE_URL, migrations: [Email1700000000000] });
                    """.formatted(sql));
        }
    },
    DRIZZLE_KIT("node_modules/.bin/drizzle-kit migrate") {
        @Override
        Map<String, String> files(String sql) {
            return Map.of(
                    "drizzle.config.js",
                            "module.exports = { dialect: 'postgresql', dbCredentials: { url: process.env.DATABASE_URL } };",
                    "drizzle/0000_email.sql", sql,
                    "drizzle/meta/_journal.json", """
                    {"version": "7", "dialect": "postgresql",
                     "entries": [{"idx": 0, "version": "7", "when": 1700000000000, "tag": "0000_email", "breakpoints": true}]}
                    """);
        }
    },
    SEQUELIZE_CLI("node_modules/.bin/sequelize-cli db:migrate") {
        @Override
        Map<String, String> files(String sql) {
            return Map.of(
                    "config/config.json",
                    "{\"development\": {\"use_env_variable\": \"DATABASE_URL\"}}",
                    "migrations/1-email.js",
                    "exports.up = (db) => db.sequelize.query(`%s`); exports.down = async () => {};".formatted(sql));
        }
    },
    ALEMBIC("/usr/bin/python3 -B -m alembic upgrade head") {
        @Override
        Map<String, String> files(String sql) {
            return Map.of(
                    "alembic.ini", "[alembic]\nscript_location = .\n",
                    "env.py", """
                    import os
                    from alembic import context
                    from sqlalchemy import create_engine

                    with create_engine(os.environ["DATABASE_URL"]).connect() as connection:
                        context.configure(connection=connection)
                        with context.begin_transaction():
                            context.run_migrations()
                    """,
                    "versions/email.py", """
                    from alembic import op

                    revision, down_revision = "1", None

                    def upgrade():
                        op.execute("%s")
                    """.formatted(sql));
        }
    },
    DBMATE("node_modules/.bin/dbmate --no-dump-schema migrate") {
        @Override
        Map<String, String> files(String sql) {
            return Map.of("db/migrations/1_email.sql", "-- migrate:up\n%s\n-- migrate:down\n".formatted(sql));
        }
    },
    SQITCH("sqitch deploy db:pg:") {
        @Override
        Map<String, String> files(String sql) {
            return Map.of(
                    "sqitch.conf", "[core]\nengine = pg\n[user]\nname = Release\nemail = release@example.com\n",
                    "sqitch.plan",
                            "%project=crm\n\nemail 2026-01-01T00:00:00Z Release <release@example.com> # Unique\n",
                    "deploy/email.sql", "BEGIN; %s COMMIT;".formatted(sql));
        }
    },
    ACTIVE_RECORD("ruby migrate.rb") {
        @Override
        Map<String, String> files(String sql) {
            return Map.of("migrate.rb", """
                    require "active_record"
                    ActiveRecord::Base.establish_connection
                    ActiveRecord::MigrationContext.new("migrate", ActiveRecord::SchemaMigration).migrate
                    """, "migrate/1_email.rb", """
                    class Email < ActiveRecord::Migration[6.1]
                      def up
                        execute "%s"
                      end
                    end
                    """.formatted(sql));
        }
    },
    LIQUIBASE(
            "\"$0\" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp 'lib/*'"
                    + " liquibase.integration.commandline.LiquibaseCommandLine --analytics-enabled=false update --changelog-file=log.sql") {
        @Override
        Map<String, String> files(String sql) {
            return Map.of("log.sql", "--liquibase formatted sql\n--changeset release:1\n%s\n".formatted(sql));
        }
    };

    private final String command;

    MigrationTool(String command) {
        this.command = command;
    }

    /** Returns the texts of the project's files by their paths. */
    abstract Map<String, String> files(String sql);

    /** Writes the project into an empty directory, and returns the program that migrates. */
    List<String> project(Path directory, String sql) throws IOException {
        Path modules = InstalledTools.directory("clients/migration-tools/node_modules");
        Path jars = InstalledTools.directory("clients/java/lib");
        assumeTrue(Files.isDirectory(modules) && Files.isDirectory(jars), "needs the migration tools: run .ci/install");
        assumeTrue(this != SQITCH || Program.succeeds("sqitch", "--version"), "needs Sqitch: run .ci/install");
        Files.createSymbolicLink(directory.resolve("node_modules"), modules);
        Files.createSymbolicLink(directory.resolve("lib"), jars);
        for (Map.Entry<String, String> file : files(sql).entrySet()) {
            Path path = directory.resolve(file.getKey());
            Files.createDirectories(path.resolveSibling(".").normalize());
            Files.writeString(path, file.getValue());
        }
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return List.of("sh", "-c", "cd \"$1\" && exec " + command, java, directory.toString());
    }
}
