package io.spg99.compute.server;

import io.spg99.base.text.Quoting;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.compute.cpu.CpuFile;
import io.spg99.compute.disk.DiskShares;
import io.spg99.compute.image.BaseImages;
import io.spg99.compute.image.ImageKeys;
import io.spg99.compute.limit.ChangeFile;
import io.spg99.compute.limit.LimitsLibrary;
import io.spg99.compute.limit.WriteLimits;
import io.spg99.compute.log.TenantLog;
import io.spg99.compute.pace.PaceFile;
import io.spg99.compute.slot.SlotLibrary;
import io.spg99.compute.spec.ComputeSettings;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.ServerProfile;
import io.spg99.postgres.ChosenLibraries;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.confinement.SocketLogin;
import io.spg99.storage.replication.ReplicationTarget;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.WriterNames;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes the configuration files of a server completely, so nothing is inherited from an image or an earlier run. Who
 * may connect differs between generations. The port and the directories are given as parameters at the start.
 *
 * @param libraries returns those for the key of a base image
 */
record ServerConfiguration(
        ComputeSettings settings, OsUser user, Function<String, ServerLibraries> libraries, TlsFiles tls) {

    /** While this file exists, {@code spg99_owner/sources.c} refuses every connection to another server. */
    private static final String ISOLATED = "spg99_isolated";

    /** Writes what all servers of a node, a base image and a profile have in common. */
    void write(Path pgdata, String image, ServerProfile profile) throws IOException {
        write(pgdata, image, postgresqlConf(profile, libraries.apply(image), List.of(), List.of()));
    }

    private void write(Path pgdata, String image, String postgresqlConf) throws IOException {
        put(pgdata, "postgresql.conf", postgresqlConf + ImageKeys.majorOf(image).settings() + OwnerLibrary.SETTINGS);
        put(pgdata, "postgresql.auto.conf", "");
        put(pgdata, "standby.signal", "");
        LimitsLibrary.write(pgdata, WriteLimits.NONE, user);
        PaceFile.create(pgdata, user);
        ChangeFile.create(pgdata, user);
        CpuFile.create(pgdata, user);
        DiskShares.prepare(pgdata, user);
    }

    /** Like {@link #write(Path, String, Profile)}, with the logical replication and the libraries of one generation. */
    void write(Path pgdata, GenerationSpec spec, PostgresBinaries programs) throws IOException {
        ChosenLibraries.requireAllowed(spec.libraries(), settings.libraries());
        String conf = postgresqlConf(
                spec.profile(),
                libraries.apply(spec.image()),
                ChosenLibraries.entries(programs, spec.libraries()),
                spec.logical() ? List.of(SlotLibrary.NAME) : List.of());
        write(pgdata, spec.image(), spec.logical() ? conf + SlotLibrary.install(programs) : conf);
    }

    /** Writes who may connect to a generation, as whom, and with which limits. */
    void writeAccess(GenerationSpec spec, Path pgdata) throws IOException {
        requireName("database", spec.databaseName());
        requireName("role", spec.roleName());
        if (spec.roleName().startsWith("spg99_") || spec.roleName().startsWith("pg_")) {
            throw new IllegalArgumentException("reserved role name: role=" + spec.roleName());
        }
        put(pgdata, "pg_hba.conf", hba(spec));
        put(pgdata, "pg_ident.conf", ident());
        // The guard refuses a Safekeeper that logs in with other options.
        put(
                pgdata,
                "spg99_safekeepers.conf",
                ReplicationTarget.optionsOf(spec.base().timeline().group()));
        if (spec.isolated()) {
            put(pgdata, ISOLATED, "");
        } else {
            Files.deleteIfExists(pgdata.resolve(ISOLATED));
        }
        if (!spec.limits().equals(WriteLimits.NONE)) {
            LimitsLibrary.write(pgdata, spec.limits(), user);
        }
    }

    private void put(Path pgdata, String name, String content) throws IOException {
        user.writePrivate(pgdata.resolve(name), content.getBytes(StandardCharsets.UTF_8));
    }

    private String postgresqlConf(
            ServerProfile profile, ServerLibraries own, List<String> chosen, List<String> further) {
        String standbys = SafekeeperId.ALL.stream().map(SafekeeperId::value).collect(Collectors.joining(", "));
        return """
                # Written by the agent for one generation. It sets the port and the directories at the start.

                # Connections: TLS for anything remote, see pg_hba.conf.
                listen_addresses = %s
                unix_socket_permissions = 0700
                ssl = on
                ssl_cert_file = %s
                ssl_key_file = %s
                ssl_ca_file = %s
                max_connections = %d
                # Each takes 1.3 kB of shared memory. Recovery needs as many places as were taken.
                max_prepared_transactions = 100
                tcp_keepalives_idle = 30
                tcp_keepalives_interval = 5
                tcp_keepalives_count = 3

                # The guard lets a server that was held start it a moment later.
                autovacuum = on

                # Size.
                shared_buffers = %dMB
                work_mem = %dMB
                maintenance_work_mem = %dMB
                # Three workers must not take the memory that the sessions of a large size expect.
                autovacuum_work_mem = 64MB
                %s
                # For one process. The disk is shared with other databases.
                temp_file_limit = %s
                huge_pages = off
                # Dynamic segments that are more than what is kept for them live in PGDATA, so that nothing is left in /dev/shm.
                # Of what is kept the statistics take their part: otherwise each start writes a file of 1 MB for them.
                min_dynamic_shared_memory = 2MB
                dynamic_shared_memory_type = mmap
                # The library spg99_owner starts their launcher only in a database that has an enabled subscription.
                max_logical_replication_workers = 4

                # Durability is with the Safekeepers. Nothing is ever recovered from this disk.
                fsync = off
                full_page_writes = off
                synchronous_commit = on
                synchronous_standby_names = 'ANY %d (%s)'
                # A compute whose postmaster or backend crashes is thrown away, never recovered in place (W8).
                restart_after_crash = off
                shared_preload_libraries = %s

                # The Safekeepers' replication slot keeps all WAL that the quorum does not have yet, whatever its size.
                # wal_keep_size keeps some more, so that a Safekeeper that lags a little need not ask a peer.
                wal_level = replica
                max_wal_senders = 10
                # On 17, this also limits replication origins. Every server that replays this WAL must allow as many.
                max_replication_slots = 24
                max_slot_wal_keep_size = -1
                wal_keep_size = 128MB
                wal_sender_timeout = 10s
                wal_init_zero = off
                wal_recycle = off
                min_wal_size = 32MB
                max_wal_size = %dMB
                checkpoint_timeout = %ds
                # Nothing is synced: there is nothing to be spread over time, and the sooner a checkpoint is over, the less is replayed.
                checkpoint_completion_target = 0
                # They are meant to be frequent: a snapshot ends at one, and a crash replays what came after that.
                checkpoint_warning = 0

                # Recovery: as a standby that has all its WAL in pg_wal already, along the parent's TLI, which is told when it is
                # known; the agent promotes it at once. Unlike recovery.signal this needs no restore_command, which PostgreSQL would run for every
                # generation there ever was, and no checkpoint before the first connection.
                hot_standby = off

                # A bitmap scan asks for this many blocks at once, because each can take a round trip to the bucket.
                effective_io_concurrency = 64
                # Redo looks this many blocks, and this much WAL, ahead: what it changes comes from object storage, and takes a while.
                maintenance_io_concurrency = 256
                wal_decode_buffer_size = 2MB

                # Statistics of statements last as long as the server: their file would be written at each stop, and read at no start.
                %s

                # Roles that the owner makes are his: he may be them, and what they own is his to change.
                createrole_self_grant = 'set, inherit'

                # Log: lines go to the agent. WARNING is the least that the guard can work with. Terse, and without
                # statements, which may hold secrets: the library spg99_errors reports them without those.
                log_min_messages = warning
                log_min_error_statement = panic
                log_error_verbosity = terse
                log_line_prefix = '%s'
                log_checkpoints = off
                log_timezone = 'UTC'

                timezone = 'UTC'
                datestyle = 'iso, mdy'
                lc_messages = 'C'
                lc_monetary = 'C'
                lc_numeric = 'C'
                lc_time = 'C'
                default_text_search_config = 'pg_catalog.english'
                """.formatted(
                        Quoting.setting(settings.listenAddresses()),
                        Quoting.setting(tls.certificate().toString()),
                        Quoting.setting(tls.key().toString()),
                        Quoting.setting(tls.ca().toString()),
                        profile.maxConnections(),
                        profile.sharedBuffersMb(),
                        profile.workMemMb(),
                        profile.maintenanceWorkMemMb(),
                        own.memory().setting(profile),
                        profile.tempFileLimitMb() == 0 ? "-1" : profile.tempFileLimitMb() + "MB",
                        SafekeeperId.QUORUM,
                        standbys,
                        Quoting.setting(Stream.concat(own.preloadedWith(chosen).stream(), further.stream())
                                .map(Quoting::identifier)
                                .collect(Collectors.joining(", "))),
                        profile.maxWalSizeMb(),
                        profile.checkpointTimeout().toSeconds(),
                        own.preloaded().contains(OwnerExtensions.STATISTICS)
                                ? "pg_stat_statements.save = off\npg_stat_statements.max = 2000"
                                : "",
                        TenantLog.PREFIX);
    }

    /**
     * The first line that matches a connection decides. Every role may log in with the Gateway's certificate, because the
     * Gateway has checked its password. A local login also needs the socket's secret.
     */
    private String hba(GenerationSpec spec) {
        String database = Quoting.identifier(spec.databaseName());
        String local = SocketLogin.method(user);
        return """
                local   all          %s  %s
                local   replication  %s  %s
                local   %s all  %s
                hostssl replication  %s  all  cert map=safekeeper
                hostssl %s %s,%s all  reject
                hostssl %s all all  cert map=gateway
                local   all          all  reject
                host    all          all  all  reject
                host    replication  all  all  reject
                """.formatted(
                        BaseImages.SUPERUSER,
                        local,
                        WriterNames.SAFEKEEPER_ROLE,
                        local,
                        database,
                        local,
                        WriterNames.SAFEKEEPER_ROLE,
                        database,
                        BaseImages.SUPERUSER,
                        WriterNames.SAFEKEEPER_ROLE,
                        database);
    }

    /**
     * Returns the maps of {@code pg_ident.conf}. The platform's system user and the Gateway may become any role that
     * {@code pg_hba.conf} admits.
     */
    private static String ident() throws IOException {
        return """
                local %s all
                safekeeper %s %s
                gateway %s all
                """.formatted(
                        Quoting.identifier(OsUser.own()),
                        Quoting.identifier(TlsIdentity.SAFEKEEPER),
                        Quoting.identifier(WriterNames.SAFEKEEPER_ROLE),
                        Quoting.identifier(TlsIdentity.GATEWAY));
    }

    /** Quotes a path for a list setting, which PostgreSQL splits at commas outside of quotes. */
    static String listItem(Path path) {
        return Quoting.identifier(path.toString());
    }

    /** A line feed ends a line of pg_hba.conf even in quotes, and a leading slash begins a regular expression there. */
    private static void requireName(String what, String name) {
        int bytes = name.getBytes(StandardCharsets.UTF_8).length;
        if (bytes < 1 || bytes > 63 || name.startsWith("/") || name.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(
                    "not a " + what + " name (1 to 63 bytes, no control characters, no leading slash): name=" + name);
        }
    }
}
