package io.jumpmq.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.JavaPackage;
import io.jumpmq.watch.GuardedTimer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the dependencies between packages. Each layer may use only the layers that are listed after it. */
class LayersTest {
    private static final JavaClasses CLASSES = ProductClasses.ALL;

    @Test
    void eachLayerDependsOnlyOnLowerLayers() {
        layeredArchitecture()
                .consideringOnlyDependenciesInAnyPackage("io.jumpmq..")
                .ensureAllClassesAreContainedInArchitecture()
                .layer("app")
                .definedBy("io.jumpmq.app..", "io.jumpmq.junit..")
                .layer("cli and config")
                .definedBy("io.jumpmq.cli..", "io.jumpmq.config..")
                .layer("rim")
                .definedBy(
                        "io.jumpmq.transport..",
                        "io.jumpmq.management..",
                        "io.jumpmq.store..",
                        "io.jumpmq.cluster..",
                        "io.jumpmq.oauth..")
                .layer("session")
                .definedBy("io.jumpmq.session..")
                .layer("broker")
                .definedBy("io.jumpmq.broker..")
                .layer("security")
                .definedBy("io.jumpmq.security..")
                .layer("codec and counters")
                .definedBy("io.jumpmq.amqp..", "io.jumpmq.metrics..")
                .layer("gossip")
                .definedBy("io.jumpmq.gossip..")
                .layer("text files")
                .definedBy("io.jumpmq.text..")
                .layer("watched threads")
                .definedBy("io.jumpmq.watch..")
                .layer("values")
                .definedBy("io.jumpmq.value..")
                .layer("plugin API")
                .definedBy("io.jumpmq.plugin..")
                .layer("ring")
                .definedBy("io.jumpmq.ring..")
                .whereLayer("app")
                .mayNotBeAccessedByAnyLayer()
                .whereLayer("cli and config")
                .mayOnlyBeAccessedByLayers("app")
                .whereLayer("rim")
                .mayOnlyBeAccessedByLayers("app", "cli and config")
                .whereLayer("session")
                .mayOnlyBeAccessedByLayers("app", "cli and config", "rim")
                .whereLayer("broker")
                .mayOnlyBeAccessedByLayers("app", "cli and config", "rim", "session")
                .whereLayer("security")
                .mayOnlyBeAccessedByLayers("app", "cli and config", "rim", "session", "broker")
                .whereLayer("codec and counters")
                .mayOnlyBeAccessedByLayers("app", "cli and config", "rim", "session", "broker", "security")
                .whereLayer("gossip")
                .mayOnlyBeAccessedByLayers("app", "rim")
                .whereLayer("watched threads")
                .mayOnlyBeAccessedByLayers("app", "rim")
                .whereLayer("text files")
                .mayNotAccessAnyLayer()
                .whereLayer("text files")
                .mayOnlyBeAccessedByLayers("app", "cli and config", "rim")
                .check(CLASSES);
    }

    /**
     * A plugin sees only the JDK and this package, because any other type in its signatures could never change again.
     */
    @Test
    void thePluginApiDependsOnlyOnTheJdk() {
        classes()
                .that()
                .resideInAPackage("io.jumpmq.plugin..")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage("io.jumpmq.plugin..", "java..", "org.jspecify.annotations..")
                .check(CLASSES);
    }

    @Test
    void gossipNeedsOnlyTheJdk() {
        classes()
                .that()
                .resideInAPackage("io.jumpmq.gossip..")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage("io.jumpmq.gossip..", "java..", "javax.crypto..", "org.jspecify.annotations..")
                .check(CLASSES);
    }

    @Test
    void theIoPackagesDoNotDependOnEachOther() {
        slices().matching("io.jumpmq.(transport|management|store|cluster|oauth)..")
                .should()
                .notDependOnEachOther()
                .check(CLASSES);
    }

    @Test
    void theCliAndConfigPackagesDoNotDependOnEachOther() {
        slices().matching("io.jumpmq.(cli|config)..")
                .should()
                .notDependOnEachOther()
                .check(CLASSES);
    }

    @Test
    void onlyAmqp091CodeUsesItsWireFormat() {
        noClasses()
                .that()
                .resideOutsideOfPackages("io.jumpmq.amqp..", "io.jumpmq.session.amqp091..", "io.jumpmq.cli.perf..")
                .should()
                .dependOnClassesThat(resideInAPackage("io.jumpmq.amqp.."))
                .check(CLASSES);
    }

    @ParameterizedTest
    @CsvSource({
        "com.nimbusds.., io.jumpmq.oauth..",
        "io.jumpmq.session.amqp091.., io.jumpmq.session.amqp091.. io.jumpmq.app..",
        "io.jumpmq.session.amqp10.., io.jumpmq.session.amqp10.. io.jumpmq.app.. io.jumpmq.cli.perf..",
        "io.microraft.., io.jumpmq.cluster.. io.jumpmq.store..",
        "io.undertow.., io.jumpmq.management..",
        "org.apache.qpid.., io.jumpmq.session.amqp10.. io.jumpmq.cli.perf..",
        "org.bouncycastle.., io.jumpmq.transport.. io.jumpmq.security.."
    })
    void onlyTheListedPackagesUseALibraryOrProtocol(String used, String users) {
        noClasses()
                .that()
                .resideOutsideOfPackages(users.split(" ", -1))
                .should()
                .dependOnClassesThat()
                .resideInAPackage(used)
                .check(CLASSES);
    }

    /**
     * Any other scheduler silently cancels a task that throws. {@code Ticks} repeats only {@code Loop.run}, which catches
     * everything, and a shovel's connection needs a scheduler for the heartbeats of RabbitMQ's client.
     */
    @Test
    void onlyTheGuardedTimerSchedulesPeriodicWork() {
        DescribedPredicate<JavaClass> unguarded = not(belongToAnyOf(GuardedTimer.class));
        noClasses()
                .that(unguarded.and(not(nameMatching("io.jumpmq.transport.Ticks(\\$.*)?"))))
                .should()
                .accessTargetWhere(target(nameMatching("scheduleAtFixedRate|scheduleWithFixedDelay")))
                .check(CLASSES);
        noClasses()
                .that(unguarded.and(not(name("io.jumpmq.transport.shovel.OutgoingConnection"))))
                .should()
                .accessTargetWhere(target(nameMatching("new\\w*Scheduled(Executor|ThreadPool)")))
                .orShould()
                .dependOnClassesThat()
                .haveNameMatching("java.util.(Timer|concurrent.ScheduledThreadPoolExecutor)|.*HashedWheelTimer")
                .check(CLASSES);
    }

    @Test
    void thereAreNoCyclesAmongPackages() {
        slices().matching("io.jumpmq.(**)").should().beFreeOfCycles().check(CLASSES);
    }

    /** Each row has a package and all its subpackages, in the order that its {@code package-info.java} gives. */
    @ParameterizedTest
    @CsvSource({
        "io.jumpmq.management, review metrics definitions api stats node http",
        "io.jumpmq.management.api, problems contents cluster nodes exchanges rings queues status connections"
                + " parameters access common",
        "io.jumpmq.broker.queue.elastic, diagnosis balancing members paging lines turns keys"
    })
    void eachSubpackageUsesOnlyThoseAfterIt(String parent, String subpackages) {
        List<String> order = List.of(subpackages.split(" ", -1));
        assertThat(CLASSES.getPackage(parent).getSubpackages())
                .extracting(JavaPackage::getRelativeName)
                .containsExactlyInAnyOrderElementsOf(order);
        List<String> above = new ArrayList<>(List.of(parent));
        for (String name : order) {
            String subpackage = parent + "." + name + "..";
            noClasses()
                    .that()
                    .resideInAPackage(subpackage)
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(above.toArray(String[]::new))
                    .check(CLASSES);
            above.add(subpackage);
        }
    }

    @Test
    void theElasticQueuesClassesKeepTheirFieldsPrivate() {
        fields().that()
                .areDeclaredInClassesThat()
                .resideInAPackage("io.jumpmq.broker.queue.elastic..")
                .and()
                .areNotStatic()
                .and()
                .doNotHaveModifier(JavaModifier.SYNTHETIC)
                .should()
                .bePrivate()
                .check(CLASSES);
    }

    @Test
    void noFieldIsPublicAndMutable() {
        fields().that().arePublic().should().beFinal().check(CLASSES);
    }

    @Test
    void pureLogicPackagesUseNoSocketFileThreadOrClock() {
        noClasses()
                .that()
                .resideInAnyPackage(
                        "io.jumpmq.ring..",
                        "io.jumpmq.plugin..",
                        "io.jumpmq.gossip..",
                        "io.jumpmq.value..",
                        "io.jumpmq.amqp..",
                        "io.jumpmq.security..",
                        "io.jumpmq.broker..",
                        "io.jumpmq.session..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("java.nio.file..", "java.nio.channels..", "io.netty.channel..")
                .orShould()
                .dependOnClassesThat()
                .haveNameMatching("java.(lang.Thread|time.Clock|util.Timer|.*Executors|io.\\w*File\\w*|net.\\w*Socket)")
                .orShould()
                .callMethod(Instant.class, "now")
                .orShould()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .callMethod(System.class, "currentTimeMillis")
                .check(CLASSES);
    }
}
