package io.jumpmq.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Subscriber;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Checks that other code reaches a queue only through the {@link QueuePort} interface, and never touches its state
 * directly.
 */
class QueueDoorTest {
    private static final JavaClasses CLASSES = ProductClasses.ALL;

    /** The classes whose state changes on a queue's loop, and that only the queue may use. */
    private static final Set<String> INSIDE =
            Set.of(MessageQueue.class.getName(), QueueConsumer.class.getName(), QueueEntry.class.getName());

    private static List<String> implementations(Class<?> port) {
        return CLASSES.stream()
                .filter(type -> !type.isInterface() && type.isAssignableTo(port))
                .map(JavaClass::getSimpleName)
                .sorted()
                .toList();
    }

    @Test
    void onlyTheListedClassesImplementAQueuePort() {
        assertThat(implementations(QueuePort.class))
                .containsExactly("FailoverQueue", "LocalQueue", "RemoteQueue", "UnreachableQueue");
    }

    @Test
    void onlyTheListedClassesAreSubscribers() {
        assertThat(implementations(Subscriber.class))
                .containsExactly(
                        "Binding",
                        "ChannelConsumer",
                        "ConsumingLink",
                        "ConsumingSource",
                        "HostedConsumer",
                        "UnfinishedMove");
    }

    @Test
    void noOtherPackageUsesAQueuesMutableState() {
        noClasses()
                .that()
                .resideOutsideOfPackages(
                        "io.jumpmq.broker.leader",
                        "io.jumpmq.broker.runtime",
                        "io.jumpmq.broker.queue..",
                        "io.jumpmq.store.writer",
                        "io.jumpmq.cluster.replication")
                .should()
                .dependOnClassesThat(describe("are inside of queues", type -> INSIDE.contains(type.getName())))
                .check(CLASSES);
        noClasses()
                .that()
                .resideInAnyPackage("io.jumpmq.store..", "io.jumpmq.cluster..")
                .should()
                .dependOnClassesThat(describe("run a queue", type -> type.isEquivalentTo(MessageQueue.class)))
                .check(CLASSES);
    }

    @Test
    void onlyTheLeaderPackageAndTheBrokerClassUseLocalQueue() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.jumpmq.broker.leader")
                .and()
                .doNotHaveSimpleName("Broker")
                .should()
                .dependOnClassesThat()
                .haveSimpleName("LocalQueue")
                .check(CLASSES);
    }
}
