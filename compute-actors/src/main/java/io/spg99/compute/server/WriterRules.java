package io.spg99.compute.server;

import com.typesafe.config.Config;
import io.spg99.base.text.Quoting;
import io.spg99.compute.image.ImageKeys;
import io.spg99.compute.image.StartFiles;
import io.spg99.compute.spec.ServerProfile;
import io.spg99.compute.sql.LibraryParameters;
import io.spg99.compute.sql.ManagedConfiguration;
import io.spg99.postgres.ChosenLibraries;
import io.spg99.postgres.NativeLibrary;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.confinement.SocketLogin;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.OwnerRules;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The rights and limits of an owner in a writer, for the server in which a Pageserver prepares a branch. */
public final class WriterRules implements OwnerRules {

    private final PostgresBinaries standard;
    private final StartFiles images;
    private final Config config;
    private final Path libraries;
    private final Optional<Cgroups> groups = Cgroups.ofThisProcess();

    public WriterRules(PostgresBinaries standard, StartFiles images, Config config) {
        this.standard = standard;
        this.images = images;
        this.config = config;
        this.libraries = standard.platformLibraries();
    }

    @Override
    public void prepareBuild(String image) throws IOException {
        programs(image);
    }

    private PostgresBinaries programs(String image) throws IOException {
        // On a node without the compute role, nothing else marks the extensions that owners may create.
        return new ServerPrograms(standard, images, config.getStringList("spg99.compute.extensions")).of(image);
    }

    @Override
    public void requireAllowed(List<String> chosen) throws IOException {
        ChosenLibraries.requireAllowed(chosen, config.getStringList("spg99.compute.preload-libraries"));
    }

    @Override
    public OwnerRules.Server open(String name, String image, String profile, List<String> chosen) throws IOException {
        return new Limited(
                name,
                image,
                ChosenLibraries.entries(programs(image), chosen),
                ServerProfile.named(profile, config),
                MemoryLimit.install(
                        config.getBoolean("spg99.compute.limit-memory"), ImageKeys.majorOf(image), libraries));
    }

    private final class Limited implements OwnerRules.Server {

        private final String name;
        private final String image;
        private final List<String> chosen;
        private final ServerProfile profile;
        private final MemoryLimit memory;

        Limited(String name, String image, List<String> chosen, ServerProfile profile, MemoryLimit memory) {
            this.name = name;
            this.image = image;
            this.chosen = chosen;
            this.profile = profile;
            this.memory = memory;
        }

        @Override
        public String settings() throws IOException {
            PostgresMajor major = ImageKeys.majorOf(image);
            Stream<String> own = Stream.concat(
                            Stream.of(
                                    NativeLibrary.install(SocketLogin.LIBRARY, major, libraries),
                                    NativeLibrary.install(OwnerLibrary.NAME, major, libraries),
                                    NativeLibrary.install("spg99_lz4", major, libraries)),
                            memory.library().stream())
                    .map(Path::toString);
            String preloaded =
                    Stream.concat(chosen.stream(), own).map(Quoting::identifier).collect(Collectors.joining(", "));
            return OwnerLibrary.SETTINGS
                    + """
                    shared_preload_libraries = %s
                    shared_buffers = %dMB
                    work_mem = %dMB
                    temp_file_limit = %s
                    %s
                    createrole_self_grant = 'set, inherit'
                    timezone = 'UTC'
                    default_text_search_config = 'pg_catalog.english'
                    """.formatted(
                                    Quoting.setting(preloaded),
                                    profile.sharedBuffersMb(),
                                    profile.workMemMb(),
                                    profile.tempFileLimitMb() == 0 ? "-1" : profile.tempFileLimitMb() + "MB",
                                    memory.setting(profile));
        }

        @Override
        public Map<String, String> environment(Map<String, String> base, Path pgdata) throws IOException {
            Map<String, String> all = new HashMap<>(base);
            all.put(NO_AGENT, "1");
            return memory.addTo(all, pgdata);
        }

        @Override
        public void apply(long postmaster, Path socket, String database, String role, Optional<String> locale)
                throws SQLException {
            OomScore.killFirst(postmaster);
            groups.ifPresent(all -> all.limit(name, profile, false, postmaster));
            try (Connection agent = AgentSession.open(socket, AgentSession.WORK_LIMIT)) {
                ManagedConfiguration.apply(agent, database, role, locale);
                LibraryParameters.grant(agent, chosen);
            }
        }

        @Override
        public void close() {
            groups.ifPresent(all -> all.remove(name));
        }
    }
}
