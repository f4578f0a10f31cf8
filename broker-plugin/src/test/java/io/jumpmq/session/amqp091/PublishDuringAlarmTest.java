package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.broker.flow.ConnectionMemory;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.session.ConnectionSettings;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A message that is published during an alarm reaches no queue and is not confirmed until the alarm ends. This includes
 * a connection's first message.
 */
class PublishDuringAlarmTest {
    private static final int LARGE_BYTES = 1 << 20;

    private enum Setup {
        SINGLE_NODE,
        LOCAL_QUEUE_IN_A_CLUSTER,
        REMOTE_QUEUE
    }

    private SteppedBroker entry;
    private SteppedBroker home;
    private String queue;

    private void start(Setup setup) throws IOException {
        TwoNodes nodes = new TwoNodes();
        entry = setup == Setup.SINGLE_NODE ? new SteppedBroker() : nodes.near;
        home = setup == Setup.REMOTE_QUEUE ? nodes.far : entry;
        queue = setup == Setup.REMOTE_QUEUE ? "far" : "near";
        play(open(), "> 1 queue.declare queue=" + queue + "\n< 1 queue.declare-ok");
    }

    private SteppedPeer open() throws IOException {
        SteppedPeer peer = new SteppedPeer(entry);
        play(peer, "> open\n> 1 channel.open\n< 1 channel.open-ok");
        return peer;
    }

    /** Plays a script, and fails if the broker sends more than the script expects. */
    private static void play(SteppedPeer peer, String script) throws IOException {
        new ScriptedConversation("script", peer).play(script.lines().toList());
    }

    private String publish(String body) {
        return "> 1 basic.publish routing-key=%s\n> 1 header size=%d\n> 1 body %s\n"
                .formatted(queue, body.length(), body);
    }

    private void limitMemory(long bytes) {
        home.broker().memory().limit(bytes);
        entry.advance(2_000);
    }

    private int ready() {
        entry.advance(1_000);
        return home.vhost().requireQueue(queue).port().figures().ready();
    }

    @ParameterizedTest
    @EnumSource
    void theFirstMessageWaitsAndStaysAheadOfTheSecond(Setup setup) throws IOException {
        start(setup);
        limitMemory(0);
        SteppedPeer peer = open();
        play(peer, "> 1 confirm.select\n< 1 confirm.select-ok\n" + publish("one") + publish("two"));
        assertThat(ready()).isZero();

        limitMemory(Long.MAX_VALUE);
        assertThat(ready()).isEqualTo(2);
        assertThat(peer.next()).as("a confirm").isNotNull();
        play(open(), "> 1 basic.get queue=" + queue + "\n< 1 basic.get-ok\n< 1 header size=3\n< 1 body one");
    }

    @ParameterizedTest
    @EnumSource
    void aTransactionIsNotCommittedBeforeTheAlarmEnds(Setup setup) throws IOException {
        start(setup);
        limitMemory(0);
        SteppedPeer peer = open();
        play(peer, "> 1 tx.select\n< 1 tx.select-ok\n" + publish("one") + "> 1 tx.commit");
        assertThat(ready()).isZero();

        limitMemory(Long.MAX_VALUE);
        play(peer, "< 1 tx.commit-ok");
        assertThat(ready()).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void aMessageThatWasHalfSentWhenTheAlarmBeganWaits(Setup setup) throws IOException {
        start(setup);
        SteppedPeer peer = open();
        play(peer, "> 1 basic.publish routing-key=" + queue + "\n> 1 header size=2\n> 1 body a");
        limitMemory(0);
        play(peer, "> 1 body b");
        assertThat(ready()).isZero();

        limitMemory(Long.MAX_VALUE);
        assertThat(ready()).isOne();
    }

    @Test
    void aMessageIsRoutedByTheCatalogAsItIsAfterTheAlarm() throws IOException {
        start(Setup.LOCAL_QUEUE_IN_A_CLUSTER);
        limitMemory(0);
        play(open(), publish("one"));
        play(open(), """
                > 1 queue.delete queue=near
                < 1 queue.delete-ok
                > 1 queue.declare queue=near
                < 1 queue.declare-ok
                """);

        limitMemory(Long.MAX_VALUE);
        assertThat(ready()).isOne();
    }

    private SteppedClient publishLarge() {
        SteppedClient client = entry.connect(ConnectionSettings.DEFAULT);
        ByteBuf out = SteppedClient.opening();
        FrameWriter.method(out, 1, new Method.BasicPublish("", queue, false, false));
        FrameWriter.content(out, 1, new byte[] {0, 0}, new byte[LARGE_BYTES], 131_072);
        client.receive(ByteBufUtil.getBytes(out));
        return client;
    }

    @Test
    void waitingMessagesAreBoundedAndDoNotCountAgainstTheWatermark() throws IOException {
        start(Setup.LOCAL_QUEUE_IN_A_CLUSTER);
        limitMemory(0);
        int fitting = 3;
        ConnectionMemory memory = entry.broker().memory().connections();
        memory.park(memory.limitBytes() / 2 - (long) fitting * LARGE_BYTES);
        List<SteppedClient> clients = new ArrayList<>();
        for (int i = 0; i < fitting; i++) {
            clients.add(publishLarge());
        }
        assertThat(clients).allMatch(client -> client.unreadBytes() == 0);
        assertThat(publishLarge().unreadBytes()).isGreaterThan(LARGE_BYTES);
        assertThat(entry.broker().memory().heldBytes()).isLessThan(LARGE_BYTES);

        clients.forEach(SteppedClient::hangUp);
        assertThat(publishLarge().unreadBytes()).as("their memory is free").isZero();
        limitMemory(Long.MAX_VALUE);
        assertThat(ready()).isEqualTo(fitting + 2);
    }

    /** A client that has sent these frames without waiting for answers. */
    private SteppedClient send(Consumer<ByteBuf> frames) {
        SteppedClient client = entry.connect(ConnectionSettings.DEFAULT);
        ByteBuf out = SteppedClient.opening();
        frames.accept(out);
        client.receive(ByteBufUtil.getBytes(out));
        return client;
    }

    private void write(ByteBuf out, String exchange, String body) {
        FrameWriter.method(out, 1, new Method.BasicPublish(exchange, queue, false, false));
        FrameWriter.content(out, 1, new byte[] {0, 0}, body.getBytes(UTF_8), 131_072);
    }

    private long dropped() {
        return entry.broker().counters().drops().total(DropReason.PUBLISHER_GONE);
    }

    @ParameterizedTest
    @EnumSource
    void blockedMessagesOfAClosedConnectionArePublishedInOrderAfterTheAlarm(Setup setup) throws IOException {
        start(setup);
        limitMemory(0);
        send(out -> {
                    write(out, "", "one");
                    FrameWriter.heartbeat(out);
                    write(out, "", "two");
                    FrameWriter.method(out, 1, new Method.ChannelClose(200, "", 0, 0));
                })
                .hangUp();
        assertThat(ready()).isZero();

        limitMemory(Long.MAX_VALUE);
        for (String body : List.of("one", "two")) {
            play(
                    open(),
                    "> 1 basic.get queue=" + queue + " no-ack=true\n< 1 basic.get-ok\n< 1 header size=3\n< 1 body "
                            + body);
        }
        assertThat(dropped()).isZero();
        assertThat(entry.broker().memory().connections().orphans()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void blockedMessagesThatAreLostWithTheirConnectionCountAsDropped(Setup setup) throws IOException {
        start(setup);
        limitMemory(0);
        send(out -> {
                    FrameWriter.method(out, 1, new Method.TxSelect());
                    write(out, "", "uncommitted");
                })
                .hangUp();
        send(out -> {
                    write(out, "", "kept");
                    FrameWriter.method(out, 1, new Method.TxSelect());
                    write(out, "", "uncommitted");
                })
                .hangUp();
        send(out -> {
                    write(out, "", "kept");
                    write(out, "missing", "refused");
                    write(out, "", "behind a refused one");
                })
                .hangUp();
        send(out -> {
                    write(out, "", "kept");
                    write(out, "", "incomplete");
                    out.writerIndex(out.writerIndex() - 3);
                })
                .hangUp();

        limitMemory(Long.MAX_VALUE);
        assertThat(ready()).isEqualTo(3);
        assertThat(dropped()).isEqualTo(5);
    }

    @ParameterizedTest
    @EnumSource
    void messagesOfAConnectionThatAnOperatorClosesArePublishedOrCountAsDropped(Setup setup) throws IOException {
        start(setup);
        limitMemory(0);
        SteppedClient client = send(out -> List.of("one", "two", "six").forEach(body -> write(out, "", body)));
        entry.loop().run(() -> client.machine().shutDown("closed by an operator"));
        entry.settle();
        client.hangUp();

        limitMemory(Long.MAX_VALUE);
        assertThat(ready() + dropped()).isEqualTo(3);
    }

    @ParameterizedTest
    @EnumSource
    void theLogSaysThatABlockedPublisherHasDisconnected(Setup setup) throws IOException {
        start(setup);
        limitMemory(0);
        SteppedClient idle = send(out -> {});
        SteppedClient blocked = send(out -> write(out, "", "one"));
        idle.hangUp();
        blocked.hangUp();

        assertThat(idle.log()).hasSize(1);
        assertThat(blocked.log()).last().asString().contains("ended while a resource alarm blocked its publishes");
    }

    @ParameterizedTest
    @EnumSource
    void inputBufferedDuringAnAlarmIsLimitedAndFreedWhenTheAlarmOrConnectionEnds(Setup setup) throws IOException {
        start(setup);
        ConnectionMemory memory = entry.broker().memory().connections();
        memory.park(memory.limitBytes() / 4 - 5L * LARGE_BYTES);
        limitMemory(0);
        assertThat(mayReadAhead(send(out -> {}), 1)).as("it is not blocked").isFalse();
        SteppedClient first = send(out -> write(out, "", "one"));
        SteppedClient second = send(out -> write(out, "", "two"));
        assertThat(mayReadAhead(first, 2 * LARGE_BYTES)).isFalse();
        assertThat(mayReadAhead(first, LARGE_BYTES)).isTrue();
        assertThat(mayReadAhead(second, LARGE_BYTES)).isFalse();
        assertThat(mayReadAhead(second, LARGE_BYTES / 2)).isTrue();
        assertThat(mayReadAhead(second, Integer.MAX_VALUE)).isFalse();
        assertThat(memory.mayPark())
                .as("refused input blocks no other publisher")
                .isTrue();

        first.hangUp();
        assertThat(mayReadAhead(second, LARGE_BYTES)).isTrue();
        limitMemory(Long.MAX_VALUE);
        assertThat(mayReadAhead(second, 0)).isFalse();
        assertThat(memory.mayReadAhead(0, 5L * LARGE_BYTES / 2))
                .as("all is free")
                .isTrue();
    }

    private boolean mayReadAhead(SteppedClient client, int unreadBytes) {
        boolean[] may = new boolean[1];
        entry.loop().run(() -> may[0] = client.machine().mayReadAhead(unreadBytes));
        return may[0];
    }

    @Test
    void theMemoryForBlockedMessagesOfClosedConnectionsIsLimited() throws IOException {
        start(Setup.SINGLE_NODE);
        limitMemory(0);
        ConnectionMemory memory = entry.broker().memory().connections();
        memory.tryAddOrphan(memory.limitBytes() / 2 - 5L * LARGE_BYTES / 2);
        for (int i = 0; i < 5; i++) {
            publishLarge().hangUp();
        }
        assertThat(dropped()).isEqualTo(3);

        limitMemory(Long.MAX_VALUE);
        assertThat(ready()).isEqualTo(2);
    }
}
