package io.spg99.tests.project;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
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
import io.spg99.catalog.Catalog;
import io.spg99.catalog.access.ApiKey;
import io.spg99.lifecycle.database.Database;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/** Checks what Maven cannot: the place and name of each class, the direction of dependencies, and what an actor may not do. */
@AnalyzeClasses(packages = "io.spg99", importOptions = ImportOption.DoNotIncludeTests.class)
@ArchTag("slow")
class ArchitectureTest {

    private static final String[] NOT_IN_A_NODE = {
        "io.spg99.simulation..",
        "io.spg99.harness..",
        "io.spg99.benchmarks..",
        "io.spg99.testrules..",
        "io.spg99.testsupport.."
    };

    @ArchTest
    static final ArchRule packages_have_no_cycles =
            slices().matching("io.spg99.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule only_wiring_sees_the_whole_catalog = noClasses()
            .that()
            .haveNameNotMatching(
                    ".*\\.(Catalog|Node|NodeJournal|ControlRole|ComputeRole|ControlApi|ApiWiring|OperationWiring)(\\$.*)?")
            .should()
            .dependOnClassesThat()
            .belongToAnyOf(Catalog.class)
            .because("a class gets the tables that it needs, and no more");

    @ArchTest
    static final ArchRule service_keys_have_wire_names = noClasses()
            .should()
            .callMethod(ServiceKey.class, "create", Class.class, String.class)
            .because("the key would change when its class moves: use WireNames.serviceKey");

    @ArchTest
    static final ArchRule operations_and_statements_do_not_know_http = noClasses()
            .that()
            .resideInAnyPackage("io.spg99.control.rule..", "io.spg99.control.operation..", "io.spg99.control.sibling..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.spg99.control.http..", "org.apache.pekko.http..", "java.net.http..");

    /** The API gives its operations and logs to the statements, so the rule above does not cover all of their code. */
    @ArchTest
    static final ArchRule nobody_builds_a_request_or_a_key_to_call_the_api = noClasses()
            .that()
            .resideInAnyPackage("io.spg99.lifecycle..", "io.spg99.control..")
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
            "handoff",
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

    @ArchTest
    static final ArchRule the_parts_of_the_database_actor_are_not_an_api = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.spg99.lifecycle.database..", "io.spg99.lifecycle.actor", "io.spg99.lifecycle.sharding")
            .should()
            .dependOnClassesThat(ActorCode.DATABASE_PARTS);

    @ArchTest
    static void every_wait_of_a_node_has_a_limit(JavaClasses all) {
        Set<String> found = UnlimitedWaits.in(all.that(resideOutsideOfPackages(NOT_IN_A_NODE)));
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
                "DatabaseActor",
                "CommandRouter",
                "Boot",
                "Handoff",
                "Expiry",
                "DatabaseMeter",
                "QuorumProtocol",
                "TimelineProtocol",
                "ComputeGeneration",
                "WritePace",
                "OomScore",
                "StoredCopy",
                "PageServices")) {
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
            .that(calling("ActorSystem.create").or(calling("MemberSystem.begin")))
            .and()
            .doNotHaveSimpleName("MemberSystem")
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
                    "io.spg99.snapshot",
                    "io.spg99.snapshot.build",
                    "io.spg99.snapshot.codec",
                    "io.spg99.snapshot.commit",
                    "io.spg99.snapshot.damage",
                    "io.spg99.snapshot.origin",
                    "io.spg99.snapshot.retention",
                    "io.spg99.pageserver..",
                    "io.spg99.lifecycle.database.*",
                    "io.spg99.catalog..",
                    "io.spg99.control.rule",
                    "io.spg99.control.operation",
                    "io.spg99.control.audit",
                    "io.spg99.control.openid",
                    "io.spg99.control.job",
                    "io.spg99.control.cron")
            .or()
            .haveNameMatching(".*\\.(ComputeRole|ControlRole|PageserverRole|NodeJournal)")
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
