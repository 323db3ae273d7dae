package io.spg99.tests.sql;

import java.nio.file.Path;
import java.util.List;

/**
 * A program below {@code src/test/resources/clients}, and its line in docs/guide/connecting.md.
 *
 * @param name       of driver or framework, with the version that was tried
 * @param connect    what to write
 * @param migrations with which it changes the tables
 * @param probe      ends with 0 if it is there
 * @param command    that runs the program
 */
record Client(String name, String connect, String migrations, List<String> probe, List<String> command) {

    private static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    static final List<Client> ALL = List.of(
            debian("psql 13 to 17", "`psql \"URI\"`", "SQL files", "psql --version", "sh other/psql.sh"),
            java("PgJDBC 42.7.14, HikariCP 7.1.0", "`jdbcUrl`: the JDBC line", "by hand", "Hikari"),
            java("Flyway 13.13.0", "`url`: the JDBC line", "its own", "Flyway"),
            java("Liquibase 4.33.0", "`url`: the JDBC line", "its own", "Liquibase"),
            java(
                    "Hibernate 7.4.17",
                    "`hibernate.connection.url`: the JDBC line",
                    "`hbm2ddl.auto`, or Flyway",
                    "Hibernate"),
            java("jOOQ 3.21.10", "`DSL.using(\"JDBC line\")`", "by hand, or Flyway", "Jooq"),
            node("node-postgres (pg) 8.23.1", "`new Pool({ connectionString: URI })`", "by hand", "pg.js"),
            node("Postgres.js 4.2.0", "`postgres(URI)`", "by hand", "postgres.mjs"),
            node("Knex 3.3.0", "`{ client: \"pg\", connection: URI }`", "its own", "knex.js"),
            node("Sequelize 6.37.8", "`new Sequelize(URI)`", "Umzug 3.8.3", "sequelize.js"),
            node("TypeORM 1.1.4", "`{ type: \"postgres\", url: URI }`", "its own", "typeorm.js"),
            node("Drizzle 0.45.4", "`drizzle(new Pool({ connectionString: URI }))`", "its own", "drizzle.js"),
            node(
                    "@neondatabase/serverless 1.2.2",
                    "`neon(URI)`, see [below](#functions-at-the-edge)",
                    "by hand",
                    "serverless.mjs"),
            python("psycopg2 2.9", "`psycopg2.connect(URI)`", "by hand", "psycopg2"),
            python("asyncpg 0.27", "`asyncpg.create_pool(URI)`", "by hand", "asyncpg"),
            python("SQLAlchemy 1.4", "`create_engine(\"SQLAlchemy line\")`", "Alembic 1.8", "sqlalchemy"),
            python(
                    "Django 3.2",
                    "`HOST`, `PORT`, `NAME`, `USER`, `PASSWORD`, `OPTIONS: {\"sslmode\": \"require\"}`",
                    "its own",
                    "django"),
            debian("Ruby pg 1.4", "`PG.connect(URI)`", "by hand", "ruby -rpg -e 1", "ruby other/pg.rb"),
            debian(
                    "ActiveRecord 6.1",
                    "`establish_connection(URI)`, or `DATABASE_URL`",
                    "its own",
                    "ruby -ractive_record -rpg -e 1",
                    "ruby other/activerecord.rb"),
            debian(
                    "Perl DBD::Pg 3.16",
                    "`dbi:Pg:host=…;port=…;dbname=…;sslmode=require`",
                    "by hand",
                    "perl -MDBD::Pg -e 1",
                    "perl other/dbd.pl"),
            debian(
                    "PHP 8.2 PDO",
                    "`pgsql:host=…;port=…;dbname=…;sslmode=require`",
                    "by hand",
                    "php -r exit((int)!extension_loaded('pdo_pgsql'));",
                    "php other/pdo.php"),
            debian(
                    "Go lib/pq 1.10",
                    "`sql.Open(\"postgres\", URI)`",
                    "by hand",
                    "test -d /usr/share/gocode/src/github.com/lib/pq",
                    "env GO111MODULE=off GOPATH=/usr/share/gocode go run other/pq.go"));

    private static Client debian(String name, String connect, String migrations, String probe, String command) {
        return new Client(name, connect, migrations, words(probe), words(command));
    }

    private static Client python(String name, String connect, String migrations, String module) {
        String interpreter = "/usr/bin/python3";
        return new Client(
                name,
                connect,
                migrations,
                List.of(
                        interpreter,
                        "-c",
                        module.equals("sqlalchemy") ? "import alembic, psycopg2" : "import " + module),
                List.of(interpreter, "python/" + module + "_.py"));
    }

    private static Client node(String name, String connect, String migrations, String program) {
        return new Client(name, connect, migrations, words("test -d node/node_modules"), words("node node/" + program));
    }

    private static Client java(String name, String connect, String migrations, String program) {
        return new Client(
                name,
                connect,
                migrations,
                words("test -d java/lib"),
                List.of(JAVA, "-XX:TieredStopAtLevel=1", "-cp", "java/lib/*", "java/" + program + ".java"));
    }

    private static List<String> words(String line) {
        return List.of(line.split(" ", -1));
    }

    /** Its line in the manual. */
    String row() {
        return "| " + name + " | " + connect + " | " + migrations + " |\n";
    }

    @Override
    public String toString() {
        return name;
    }
}
