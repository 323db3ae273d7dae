package io.spg99.tests;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.database.Database;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/** Checks which module holds which package, the direction of dependencies, and what an actor may not do. */
@AnalyzeClasses(packages = "io.spg99", importOptions = ImportOption.DoNotIncludeTests.class)
@ArchTag("slow")
class ArchitectureTest {

    /**
     * @param packages below {@code io.spg99}, without their subpackages unless the name ends in two dots
     * @param uses the modules whose classes it may use
     */
    private record MavenModule(String name, List<String> packages, List<String> uses) {

        MavenModule(String name, String packages, String uses) {
            this(
                    name,
                    words(packages).map("io.spg99."::concat).toList(),
                    words(uses).toList());
        }

        private static Stream<String> words(String text) {
            return Stream.of(text.split(" ", -1)).filter(word -> !word.isEmpty());
        }

        String[] packageNames() {
            return packages.toArray(String[]::new);
        }
    }

    /** Every module may use this one. */
    private static final MavenModule BASE = new MavenModule("base", "base..", "");

    private static final String STORAGE = "postgres-runtime storage-clients storage-snapshots";
    private static final String ACTORS_AND_BELOW =
            STORAGE + " compute-actors pg-wire gateway-actors database-settings lifecycle-actors";
    private static final String SERVERS = ACTORS_AND_BELOW + " storage-nodes control-api";
    private static final String NODE = SERVERS + " base operations cluster-config";

    private static final List<MavenModule> MODULES = List.of(
            BASE,
            new MavenModule(
                    "postgres-runtime",
                    "storage.postgres storage.wal storage.file storage.socket storage.thread storage.tls storage.machine"
                            + " storage.confinement storage.message storage.time storage.share storage.fair",
                    ""),
            new MavenModule(
                    "storage-clients",
                    "storage storage.object storage.safekeeper storage.replication storage.quorum storage.pageserver"
                            + " storage.history storage.integrity storage.agent storage.encryption",
                    "postgres-runtime"),
            new MavenModule(
                    "storage-snapshots",
                    "storage.snapshot storage.patch storage.readthrough storage.pages storage.retention storage.backup",
                    STORAGE),
            new MavenModule("storage-nodes", "nodes..", STORAGE + " pg-wire"),
            new MavenModule("compute-actors", "compute..", STORAGE),
            new MavenModule("pg-wire", "gateway.wire", ""),
            new MavenModule(
                    "gateway-actors",
                    "gateway gateway.cancel gateway.client gateway.console gateway.lease gateway.login gateway.pool gateway.server"
                            + " gateway.replication gateway.session",
                    "postgres-runtime pg-wire"),
            new MavenModule(
                    "lifecycle-actors",
                    "lifecycle lifecycle.database.. lifecycle.model lifecycle.autoscale lifecycle.metrics lifecycle.preflight",
                    ACTORS_AND_BELOW),
            new MavenModule(
                    "control-api",
                    "lifecycle.http lifecycle.sql lifecycle.scrub lifecycle.catalog lifecycle.job lifecycle.diff"
                            + " lifecycle.table lifecycle.audit lifecycle.group lifecycle.sibling lifecycle.follow"
                            + " lifecycle.operation lifecycle.role lifecycle.signin",
                    ACTORS_AND_BELOW),
            new MavenModule(
                    "operations",
                    "cluster.recovery.. cluster.rotation cluster.doctor cluster.health cluster.pki cluster.files"
                            + " cluster.input",
                    SERVERS),
            new MavenModule(
                    "cluster-config",
                    "cluster.node cluster.machine cluster.dev cluster.cli cluster.site cluster.system cluster.journal"
                            + " cluster.downing cluster.adoption cluster.scrub cluster.builds cluster.pacing"
                            + " cluster.kubernetes",
                    NODE),
            new MavenModule("simulation", "verify", NODE),
            new MavenModule("benchmarks", "bench tests.process", NODE),
            new MavenModule("database-settings", "settings", ""),
            new MavenModule("client", "client..", "database-settings pg-wire"),
            new MavenModule("test-rules", "testing.rules", ""),
            new MavenModule("test-support", "testing", "postgres-runtime"));

    @ArchTest
    static void modules_use_only_the_modules_that_they_may(JavaClasses all) {
        for (MavenModule module : MODULES) {
            String[] forbidden = MODULES.stream()
                    .filter(other -> !other.equals(module)
                            && !other.equals(BASE)
                            && !module.uses().contains(other.name()))
                    .flatMap(other -> other.packages().stream())
                    .toArray(String[]::new);
            noClasses()
                    .that()
                    .resideInAnyPackage(module.packageNames())
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(forbidden)
                    .because(module.name() + " may use only " + module.uses())
                    .allowEmptyShould(true)
                    .check(all);
        }
    }

    /** This also shows that the rule above covers every class, and that no package is split between two jars. */
    @ArchTest
    static void every_class_is_in_the_module_of_its_package(JavaClasses all) {
        for (JavaClass type : all) {
            String source = type.getSource().orElseThrow().getUri().toString();
            assertTrue(
                    MODULES.stream()
                            .anyMatch(module -> source.contains("/" + module.name() + "/")
                                    && resideInAnyPackage(module.packageNames()).test(type)),
                    source);
        }
    }

    /** The class name of {@link Database} keeps these in one package with the state that its parts use. */
    private static final DescribedPredicate<JavaClass> DATABASE_ACTOR = JavaClass.Predicates.type(Database.class)
            .or(nameMatching(Database.class.getPackageName() + "\\.(DatabaseParts|CommandRouter(\\$\\d+)?)"));

    @ArchTest
    static final ArchRule packages_have_no_cycles = slices().matching("io.spg99.(*).(**)")
            .should()
            .beFreeOfCycles()
            .ignoreDependency(DATABASE_ACTOR, ActorCode.DATABASE_PARTS);

    @ArchTest
    static final ArchRule operations_and_statements_do_not_know_http = noClasses()
            .that()
            .resideInAnyPackage("io.spg99.lifecycle.operation..", "io.spg99.lifecycle.sibling..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.spg99.lifecycle.http..", "org.apache.pekko.http..", "java.net.http..");

    /** The API gives its operations and logs to the statements, so the rule above does not cover all of their code. */
    @ArchTest
    static final ArchRule nobody_builds_a_request_or_a_key_to_call_the_api = noClasses()
            .that()
            .resideInAPackage("io.spg99.lifecycle..")
            .and()
            .resideOutsideOfPackage("io.spg99.lifecycle.catalog")
            .should()
            .callCodeUnitWhere(DescribedPredicate.describe(
                    "a factory of HttpRequest or ApiKey",
                    call -> (call.getTargetOwner().isEquivalentTo(HttpRequest.class)
                                    && call.getName().matches("create|[A-Z]+"))
                            || (call.getTargetOwner().isEquivalentTo(ApiKey.class)
                                    && call.getName().equals("<init>"))));

    /** The sub-packages of {@code lifecycle.database}. Each may use only those before it. */
    private static final List<String> DATABASE_LAYERS = List.of(
            "event",
            "message",
            "context",
            "children",
            "usage",
            "timeline",
            "slot",
            "scaling",
            "replica",
            "status",
            "writer",
            "progress",
            "standby",
            "capacity",
            "job",
            "provisioning",
            "history",
            "routing");

    @ArchTest
    static void the_parts_of_the_database_actor_use_only_lower_layers(JavaClasses all) {
        List<String> layers = DATABASE_LAYERS.stream()
                .map(layer -> Database.class.getPackageName() + "." + layer)
                .toList();
        for (JavaClass type : all.that(resideInAPackage(Database.class.getPackageName() + ".*.."))) {
            int own = layers.indexOf(type.getPackageName());
            assertTrue(own >= 0, "add this package to DATABASE_LAYERS: " + type.getPackageName());
            for (Dependency used : type.getDirectDependenciesFromSelf()) {
                assertTrue(layers.indexOf(used.getTargetClass().getPackageName()) <= own, used::getDescription);
            }
        }
    }

    /** The parts may use the commands that are nested in it. */
    @ArchTest
    static final ArchRule the_parts_do_not_use_the_class_that_creates_them =
            noClasses().that(ActorCode.DATABASE_PARTS).should().dependOnClassesThat(DATABASE_ACTOR);

    @ArchTest
    static final ArchRule the_parts_of_the_database_actor_are_not_an_api = noClasses()
            .that()
            .resideOutsideOfPackage(Database.class.getPackageName() + "..")
            .should()
            .dependOnClassesThat(ActorCode.DATABASE_PARTS);

    @ArchTest
    static void every_wait_of_a_node_has_a_limit(JavaClasses all) {
        String[] ofNode = MODULES.stream()
                .filter(module -> MavenModule.words(NODE).anyMatch(module.name()::equals))
                .flatMap(module -> module.packages().stream())
                .toArray(String[]::new);
        Set<String> found = UnlimitedWaits.in(all.that(resideInAnyPackage(ofNode)));
        Set<String> right = UnlimitedWaits.right();
        assertAll(
                () -> assertEquals(
                        List.of(),
                        found.stream().filter(call -> !right.contains(call)).toList(),
                        "give these calls a limit, or a reason in UnlimitedWaits"),
                () -> assertEquals(
                        List.of(),
                        right.stream().filter(call -> !found.contains(call)).toList(),
                        "remove these from UnlimitedWaits"));
    }

    @ArchTest
    static void actors_do_not_wait(JavaClasses all) {
        noClasses()
                .that(ActorCode.in(all))
                .should()
                .accessTargetWhere(ActorCode.WAITS)
                .orShould()
                .dependOnClassesThat(resideInAPackage("java.sql.."))
                .because("an actor's dispatcher is never blocked: pipeToSelf")
                .check(all);
    }

    /** The rule above is only as good as its choice of classes. */
    @ArchTest
    static void the_parts_of_actors_count_as_actors(JavaClasses all) {
        Set<String> names = all.that(ActorCode.in(all)).stream()
                .map(JavaClass::getSimpleName)
                .collect(Collectors.toSet());
        for (String part : List.of(
                "Database",
                "CommandRouter",
                "Boot",
                "Handoff",
                "Expiry",
                "DatabaseMeter",
                "QuorumProtocol",
                "TimelineProtocol",
                "ComputeGeneration")) {
            assertTrue(names.contains(part), part);
        }
    }

    @ArchTest
    static final ArchRule only_the_supervisor_starts_node_wide_actors = noClasses()
            .that()
            .doNotBelongToAnyOf(Supervisor.class)
            .should()
            .accessTargetWhere(DescribedPredicate.describe(
                    "an actor is started at the top, or in the classic way",
                    access -> access.getName().matches("systemActorOf|actorOf")
                            || (access.getTargetOwner().isEquivalentTo(Adapter.class)
                                    && access.getName().startsWith("spawn"))))
            .because("without a policy, an actor stops at its first exception while its node runs on");

    @ArchTest
    static final ArchRule singletons_have_a_policy = classes()
            .that(calling("SingletonActor.of"))
            .should()
            .callMethod(Supervisor.class, "supervise", Behavior.class, String.class, OnFailure.class);

    /** A guardian's children would be node-wide actors without a policy. A classic ActorSystem has no such guardian. */
    @ArchTest
    static final ArchRule guardians_are_empty = classes()
            .that(calling("ActorSystem.create").or(calling("Membership.begin")))
            .and()
            .doNotHaveSimpleName("Membership")
            .and()
            .doNotHaveSimpleName("CatalogReader")
            .should()
            .callMethod(Behaviors.class, "empty");

    private static DescribedPredicate<JavaClass> calling(String method) {
        return DescribedPredicate.describe(
                "call " + method,
                type -> type.getMethodCallsFromSelf().stream()
                        .anyMatch(call -> method.equals(call.getTargetOwner().getSimpleName() + "." + call.getName())));
    }

    @ArchTest
    static final ArchRule actors_name_their_loggers = classes()
            .that(DescribedPredicate.<JavaClass>describe(
                    "log as actors",
                    c -> c.isTopLevelClass()
                            && c.getMethodCallsFromSelf().stream().anyMatch(ofContext("getLog"))))
            .should()
            .callMethodWhere(ofContext("setLoggerName"))
            .because(
                    "Pekko names a logger after whoever asks for it first: if that is its own timer, all below WARN is lost");

    private static DescribedPredicate<JavaMethodCall> ofContext(String method) {
        return DescribedPredicate.describe(
                method,
                call -> call.getName().equals(method) && call.getTargetOwner().isAssignableTo(ActorContext.class));
    }

    @ArchTest
    static final ArchRule what_expires_data_does_not_read_the_machines_clock = noClasses()
            .that()
            .resideInAnyPackage(
                    "io.spg99.storage.snapshot",
                    "io.spg99.storage.retention",
                    "io.spg99.nodes.pageserver..",
                    "io.spg99.lifecycle.database.*",
                    "io.spg99.lifecycle.catalog",
                    "io.spg99.lifecycle.operation",
                    "io.spg99.lifecycle.audit",
                    "io.spg99.lifecycle.signin",
                    "io.spg99.lifecycle.job")
            .or()
            .haveNameMatching("io.spg99.cluster.node.(ComputeRole|ControlRole|PageserverRole|NodeJournal)")
            .should()
            .accessTargetWhere(DescribedPredicate.describe(
                    "the machine's clock",
                    access -> (access.getTargetOwner().getPackageName().equals("java.time")
                                    && access.getName().matches("now|system.*"))
                            || access.getName().equals("currentTimeMillis")))
            .because("one wrong machine must purge nothing early: use ClusterClock");

    @ArchTest
    static final ArchRule packages_say_what_belongs_in_them = classes()
            .that()
            .haveSimpleName("package-info")
            .should()
            .beAnnotatedWith("org.jspecify.annotations.NullMarked");
}
