package io.spg99.tests.deployment;

import java.util.List;

/** What people do with the postgres image, and what this one must make of it. {@link DockerIT} runs the rows. */
final class ContainerCases {

    /**
     * A service whose data must survive {@code down} and {@code up}.
     *
     * @param before a script that prepares the host
     * @param service fields of Compose
     */
    record Volume(String name, String before, String service) {
        @Override
        public String toString() {
            return name;
        }
    }

    /** A script, and a part of its output. */
    record Call(String name, String script, String expected) {
        @Override
        public String toString() {
            return name;
        }
    }

    /** The service that the {@link #questions} are about. Its root is read-only, and so is its /tmp. */
    static final Volume DEMANDING = new Volume("/var/lib/postgresql/data, read-only, with 512 MiB", """
            mkdir init
            echo 'CREATE USER web; CREATE ROLE team; CREATE DATABASE other' >init/1.sql
            echo 'psql other -c "CREATE SCHEMA web AUTHORIZATION web"; exit 0' >init/2.sh
            echo 'name=later' >init/3.sh
            echo 'exec true' >init/3a.sh
            echo 'psql -U web -p 5432 other -c "CREATE TABLE $name ()"' >init/4.sh
            """, """
            volumes: ["data:/var/lib/postgresql/data", "./init:/docker-entrypoint-initdb.d"], read_only: true,
            mem_limit: 512m, memswap_limit: 512m, ports: ["127.0.0.1:15433:5433"],
            environment: {TZ: Asia/Tokyo, PGPORT: 5433, POSTGRES_INITDB_ARGS: "-E UTF8 --locale=de_DE.UTF-8 --wal-segsize=8"},
            command: "postgres -N 200 -c work_mem=7MB --app.region=north -c fsync=off"
            """);

    private static final String PSQL = "docker compose exec -T db psql -qAt ";
    private static final String RUN = "docker run --rm -e POSTGRES_PASSWORD=secret ";

    private ContainerCases() {}

    static List<Volume> volumes() {
        return List.of(
                new Volume(
                        "/var/lib/postgresql, with a noexec /tmp",
                        "",
                        "volumes: [data:/var/lib/postgresql], tmpfs: /tmp, read_only: true"),
                new Volume(
                        "PGDATA below a volume",
                        "",
                        "volumes: [data:/srv/pg], environment: {PGDATA: /srv/pg/my data/}"),
                new Volume("a new host directory", "", "volumes: [./new:/var/lib/postgresql/data]"),
                new Volume(
                        "--user with a named volume",
                        "",
                        "volumes: [data:/var/lib/postgresql/data], user: '4242:4242', cap_drop: [ALL]"),
                new Volume(
                        "--user with its noexec host directory",
                        "mkdir own; mount -t tmpfs -o noexec,uid=4242,mode=700 tmpfs own",
                        "volumes: [./own:/var/lib/postgresql/data], user: '4242'"));
    }

    static List<Call> questions() {
        return List.of(
                new Call("TZ", PSQL + "app -c 'SHOW timezone'", "Asia/Tokyo"),
                new Call("PGPORT", "psql postgres://postgres:secret@127.0.0.1:15433/app -Atc 'SELECT 6 * 7'", "42"),
                new Call(
                        "TCP needs a password",
                        "! psql -w postgres://web@127.0.0.1:15433/app -c ''",
                        "no password supplied"),
                new Call(
                        "the locale",
                        PSQL + "other -c \"SELECT string_agg(s, '' ORDER BY s) FROM unnest('{B,a,c}'::text[]) s\"",
                        "aBc"),
                new Call("an owner's parameters", PSQL + "other -c 'SHOW work_mem' -c 'SHOW app.region'", "7MB\nnorth"),
                new Call(
                        "a role's default comes first",
                        PSQL + "app -c \"ALTER ROLE web SET work_mem = '9MB'\" -c '\\c app web' -c 'SHOW work_mem'",
                        "9MB"),
                new Call("other parameters", "docker compose logs", "cannot set them: max_connections, fsync."),
                new Call(
                        "a shared role without a password, and the files after an exit",
                        PSQL + "-U web other -c '\\dt'",
                        "web|later|table|web"),
                new Call("a role without LOGIN", "! " + PSQL + "-U team app -c ''", "not permitted to log in"),
                new Call("an unknown role", "! " + PSQL + "-U nobody app -c ''", "role \"nobody\" does not exist"),
                new Call("the platform's role", "! " + PSQL + "-U spg99_agent app -c ''", "not permitted to log in"),
                new Call(
                        "a server cannot use the socket",
                        "! " + PSQL
                                + "app -c 'CREATE EXTENSION dblink' -c \"SELECT dblink_connect('host=/run/postgresql port=5433 password=x')\"",
                        "socket"),
                new Call("psql lists databases", PSQL + "app -c '\\l'", "other|postgres|UTF8"),
                new Call(
                        "pgvector",
                        PSQL + "app -c 'CREATE EXTENSION vector' -c \"SELECT '[1,2]'::vector + '[1,1]'\"",
                        "[2,3]"),
                new Call("pg_dump", "docker compose exec -T db pg_dump app", "CREATE TABLE public.kept"),
                new Call("spg99 finds the platform", "docker compose exec -T db spg99 db list", "other"),
                new Call(
                        "psql as a job",
                        "docker compose run --rm -T -e PGPASSWORD=secret db psql -h db app -Atc 'SELECT 6 * 7'",
                        "42"),
                new Call("a first database on 18, and its programs", """
                        trap 'docker rm --force --volumes newer' EXIT
                        docker run --detach --name newer -e POSTGRES_PASSWORD=secret -e SPG99_DEFAULT_POSTGRES_VERSION=18 spg99
                        docker exec newer sh -c 'until /usr/lib/spg99/image/health; do sleep 0.5; done' || docker logs newer
                        docker exec newer psql -c 'CREATE EXTENSION vector' -c 'CREATE TABLE t (id uuid DEFAULT uuidv7())'
                        docker exec newer su - postgres -c 'pg_dump -U postgres'
                        """, "DEFAULT uuidv7()"),
                new Call("mounted bucket keys", """
                        trap 'docker rm --force --volumes encrypted' EXIT
                        mkdir keys; chown 10099 keys
                        docker run --rm --volume $PWD/keys:/keys spg99 bucket-key create /keys/bucket.keys
                        docker run --detach --name encrypted -e POSTGRES_PASSWORD=secret --volume $PWD/keys:/etc/spg99-keys:ro \\
                            --env SPG99_BUCKET_KEY_FILE=/etc/spg99-keys/bucket.keys spg99
                        docker exec encrypted sh -c 'until /usr/lib/spg99/image/health; do sleep 0.5; done' || docker logs encrypted
                        docker exec encrypted sh -c 'ls /var/lib/spg99/.spg99/objects/encryption/?*'
                        docker exec encrypted psql -Atc "SELECT 'rows: ' || 6 * 7"
                        """, "rows: 42"),
                new Call(
                        "bash",
                        RUN + "spg99 bash -ec 'hash awk gunzip hostname less sort touch; echo $((6 * 7))'",
                        "42"));
    }

    /** Where the data goes among several mounts. These run only the entrypoint's choice, because a start takes seconds. */
    static List<Call> places() {
        String stock = "/var/lib/postgresql/data";
        String old = "mkdir .spg99; touch .spg99/spg99.json";
        return List.of(
                place(
                        "a named volume before an anonymous one",
                        "-v named:/var/lib/spg99 -v " + stock,
                        "true",
                        "[/var/lib/spg99/.spg99]"),
                place(
                        "the same among the stock paths",
                        "-v named:/var/lib/postgresql -v " + stock,
                        "true",
                        "[/var/lib/postgresql/spg99]"),
                place("no move into a tmpfs", "--tmpfs " + stock, old, "[/var/lib/spg99/.spg99]"),
                place("a move into a named volume", "-v named:" + stock, old, "[" + stock + "/.spg99]"),
                place(
                        "a killed move",
                        "-v named:" + stock,
                        old + "; cp -a .spg99 " + stock + "/.spg99.part; mv .spg99 .spg99.moved",
                        "[" + stock + "/.spg99]"),
                place(
                        "data without its marker",
                        "-v named:" + stock,
                        "mkdir -p " + stock + "/.spg99/objects",
                        "[" + stock + "/.spg99]"),
                place(
                        "a volume as the working directory",
                        "-v named:/data -w /data",
                        "chown spg99 .",
                        "[/data/.spg99]"),
                place(
                        "PGDATA below existing data",
                        "-v named:/pg -e PGDATA=/pg/new",
                        "mkdir /pg/spg99; touch /pg/spg99/spg99.json",
                        "the platform in /pg/spg99 is not used"),
                place(
                        "a volume that is gone",
                        "",
                        "ln -s /pg/spg99 .spg99",
                        "the last start had its data in /pg/spg99"),
                place(
                        "a volume beside the stock path",
                        "-v named:/var/lib/postgresql/pgdata",
                        "true",
                        "does not get the data"));
    }

    private static Call place(String name, String options, String before, String expected) {
        return new Call(name, """
                trap 'docker volume rm --force named' EXIT
                docker run --rm --network none %s spg99 bash -euc '%s
                    . /usr/lib/spg99/image/common.sh; . /usr/lib/spg99/image/volumes.sh; choose_data; echo "[$data]"' 2>&1
                """.formatted(options, before), expected);
    }

    /** Each of these must fail. */
    static List<Call> refusals() {
        String stock = """
                rm -rf stock; mkdir -m 700 stock stock/data; echo 17 >stock/data/PG_VERSION; chown -R 999 stock
                before=$(ls -laR --full-time stock/data; stat -c %u%z stock)
                trap '[ "$(ls -laR --full-time stock/data; stat -c %u%z stock)" = "$before" ] || exit 0' EXIT
                """ + RUN;
        return List.of(
                new Call(
                        "a stock cluster", stock + "-v ./stock/data:/var/lib/postgresql/data spg99", "spg99 db import"),
                new Call(
                        "a stock cluster further down",
                        stock + "-v ./stock:/var/lib/postgresql spg99",
                        "spg99 db import"),
                new Call(
                        "a stock cluster at our own path",
                        stock + "-v ./stock/data:/var/lib/spg99 spg99",
                        "spg99 db import"),
                new Call(
                        "two platforms",
                        "mkdir -p two/.spg99; touch two/.spg99/spg99.json; " + RUN
                                + "-v ./two:/var/lib/spg99 -v ./two:/var/lib/postgresql spg99",
                        "in both"),
                new Call(
                        "another user's directory",
                        RUN + "--user 4242 -v ./roots:/var/lib/postgresql/data spg99",
                        "user 4242 cannot write"),
                new Call("a read-only volume", RUN + "-v ./roots:/var/lib/postgresql/data:ro spg99", "cannot write"),
                new Call("a full volume", RUN + "--tmpfs /var/lib/postgresql/data:exec,size=1m spg99", "No space left"),
                new Call("no capabilities", RUN + "--cap-drop ALL spg99", "--user 10099"),
                new Call("too little memory", RUN + "-m 256m spg99", "needs at least 512"),
                new Call(
                        "unreadable scripts",
                        "mkdir -pm 700 closed; " + RUN + "-v ./closed:/docker-entrypoint-initdb.d spg99",
                        "that user 10099 can read"),
                new Call(
                        "a missing secret",
                        "docker run --rm -e POSTGRES_PASSWORD_FILE=/none spg99",
                        "POSTGRES_PASSWORD_FILE names /none"),
                new Call(
                        "passwords on a shared socket",
                        RUN + "-e POSTGRES_INITDB_ARGS=--auth=md5 -v ./socket:/var/run/postgresql spg99",
                        "is shared"),
                new Call("trust", RUN + "-e POSTGRES_HOST_AUTH_METHOD=trust spg99", "trust is not supported"),
                new Call("a parameter for access", RUN + "spg99 -c hba_file=/etc/hba", "hba_file cannot be applied"),
                new Call("a node with a read-only volume", node("-v ./roots:/var/lib/spg99:ro"), "Read-only file"),
                new Call(
                        "a node without native libraries",
                        node("-e SPG99_JAVA_OPTS=-Djava.io.tmpdir=/none"),
                        "cannot prepare the base image"),
                new Call("an unknown option", RUN + "spg99 postgres -Z", "no option -Z"),
                new Call("an unknown command", RUN + "spg99 migrate", "unknown command 'migrate'"));
    }

    /** Returns a script that starts the only node of a cluster. */
    private static String node(String options) {
        return """
                cat >node.conf <<'END'
                spg99.node { roles = [control, compute, gateway, safekeeper, pageserver], name = db1, data = /var/lib/spg99 }
                spg99 { address.advertise = "127.0.0.1", safekeeper.id = sk1, cluster.seeds = ["127.0.0.1:17355"] }
                END
                docker run --rm --network none -v ./node.conf:/node.conf %s spg99 node --config /node.conf
                """.formatted(options);
    }
}
