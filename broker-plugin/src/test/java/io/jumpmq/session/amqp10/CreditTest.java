package io.jumpmq.session.amqp10;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.Routers;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.runtime.Publisher;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.amqp10.message.Amqp10Format;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.messaging.Released;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.amqp.transport.Role;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The links of one session get random credit, drains and settlements, while the broker's tasks run in random order. No
 * link may exceed its credit, and no session its window. Every drain must be answered, and no message may be left at
 * the end.
 */
class CreditTest {
    private static final int SEEDS = 400;
    private static final int STEPS = 60;
    private static final int LINKS = 3;
    private static final int FRAME_BYTES = 512;
    private static final String QUEUE = "q";

    /** The client's view of a link. */
    private static final class LinkModel {
        final int handle;
        final boolean settled;

        /** The total number of deliveries that the client has allowed the broker. */
        long limit;

        long delivered;
        boolean draining;

        /** Whether a delivery has begun and not ended. */
        boolean partial;

        LinkModel(int handle, boolean settled) {
            this.handle = handle;
            this.settled = settled;
        }
    }

    private static final class Story {
        final SplittableRandom random;
        final SimulatedNode node;
        final FrameClient client;
        final Publisher publisher;
        final List<LinkModel> links = new ArrayList<>();
        final List<Long> unsettled = new ArrayList<>();

        /**
         * The transfer count at which the session's incoming window ends. {@code window} is the client's current value,
         * and {@code toldWindow} the one that it last sent to the broker.
         */
        long window = 1 << 20;

        long toldWindow = window;
        long transfers;
        long published;
        long taken;

        /**
         * Whether the client never reduces credit. The queue then never hands out a message that the link cannot send.
         */
        final boolean generous;

        Story(long seed) throws Exception {
            random = new SplittableRandom(seed);
            generous = random.nextBoolean();
            node = FrameClient.node(Simulation.anyOrder(random.split(), 1_700_000_000_000L), QUEUE);
            client = new FrameClient(node, 1, ConnectionSettings.DEFAULT);
            client.maxFrameBytes = FRAME_BYTES;
            client.open();
            for (int handle = 0; handle < LINKS; handle++) {
                LinkModel link = new LinkModel(handle, random.nextInt(4) == 0);
                links.add(link);
                client.say(FrameClient.consumer(handle, QUEUE, link.settled));
            }
            node.settle();
            hear();
            publisher = Routers.NONE.publisher(node.broker(), node.vhost(), loop(), expectsConfirm -> null);
        }

        Loop loop() {
            return node.loops().get(0);
        }

        void act() {
            switch (random.nextInt(7)) {
                case 0, 1 -> publish(random.nextInt(1, 6));
                case 2, 3 -> {
                    LinkModel link = links.get(random.nextInt(LINKS));
                    long kept = generous ? link.limit - link.delivered : 0;
                    flow(link, kept + random.nextInt(8), random.nextInt(4) == 0);
                }
                case 4 -> settle();
                // The broker learns the new window from the next flow.
                case 5 -> window = transfers + random.nextInt(6);
                default -> client.full(random.nextBoolean());
            }
            for (int steps = random.nextInt(12); steps > 0; steps--) {
                node.step();
                hear();
            }
            if (generous) {
                node.settle();
                hear();
                long wanted = unsettled.size();
                for (LinkModel link : links) {
                    wanted += link.settled ? 0 : link.limit - link.delivered;
                }
                assertThat(figures().unacknowledged())
                        .as("handed out by the queue")
                        .isLessThanOrEqualTo((int) wanted);
            }
        }

        void publish(int count) {
            for (int i = 0; i < count; i++) {
                published++;
                Message message = Amqp10Format.INSTANCE.message(
                        VirtualHost.DEFAULT_EXCHANGE,
                        QUEUE.getBytes(UTF_8),
                        MessageProperties.NONE,
                        new byte[random.nextInt(3) == 0 ? 3 * FRAME_BYTES : 10]);
                var exchange = node.vhost().requireExchange(VirtualHost.DEFAULT_EXCHANGE);
                loop().run(() -> publisher.send(message, publisher.route(exchange, message)));
            }
        }

        void flow(LinkModel link, long credit, boolean drain) {
            client.full(false);
            hear(); // Check the frames received so far, before the credit and the window change.
            toldWindow = Math.max(window, transfers);
            link.limit = link.delivered + credit;
            link.draining = drain;
            Flow flow = new Flow();
            flow.setNextIncomingId(UnsignedInteger.valueOf(1 + transfers));
            flow.setIncomingWindow(UnsignedInteger.valueOf(toldWindow - transfers));
            flow.setNextOutgoingId(UnsignedInteger.ZERO);
            flow.setOutgoingWindow(UnsignedInteger.valueOf(Integer.MAX_VALUE));
            flow.setHandle(UnsignedInteger.valueOf(link.handle));
            flow.setDeliveryCount(UnsignedInteger.valueOf(link.delivered));
            flow.setLinkCredit(UnsignedInteger.valueOf(credit));
            flow.setDrain(drain);
            client.say(flow);
            hear();
        }

        void settle() {
            client.full(false);
            hear();
            for (int count = random.nextInt(4); count > 0 && !unsettled.isEmpty(); count--) {
                settle(unsettled.remove(random.nextInt(unsettled.size())), random.nextInt(3) > 0);
            }
        }

        void settle(long id, boolean accept) {
            taken += accept ? 1 : 0;
            Disposition disposition = new Disposition();
            disposition.setRole(Role.RECEIVER);
            disposition.setFirst(UnsignedInteger.valueOf(id));
            disposition.setSettled(true);
            disposition.setState(accept ? Accepted.getInstance() : Released.getInstance());
            client.say(disposition);
        }

        void hear() {
            for (FrameCodec.Frame frame : client.hear()) {
                if (frame.body() instanceof Transfer transfer) {
                    onTransfer(transfer);
                } else if (frame.body() instanceof Flow flow && flow.getHandle() != null) {
                    onFlow(flow);
                }
            }
        }

        private void onTransfer(Transfer transfer) {
            LinkModel link = links.get(transfer.getHandle().intValue());
            transfers++;
            assertThat(transfers).as("transfers in the session's window").isLessThanOrEqualTo(toldWindow);
            if (!link.partial) {
                assertThat(link.delivered).as("deliveries, before one more").isLessThan(link.limit);
            }
            link.partial = transfer.getMore();
            if (!link.partial) {
                link.delivered++;
                if (!link.settled) {
                    unsettled.add(transfer.getDeliveryId().longValue());
                }
                taken += link.settled ? 1 : 0;
            }
        }

        /** Handles the answer to a drain, in which the unused credit counts as deliveries. */
        private void onFlow(Flow flow) {
            LinkModel link = links.get(flow.getHandle().intValue());
            if (link.draining) {
                assertThat(flow.getLinkCredit()).isEqualTo(UnsignedInteger.ZERO);
                assertThat(flow.getDeliveryCount().longValue()).isEqualTo(link.limit);
                link.delivered = link.limit;
            }
        }

        QueueFigures figures() {
            return node.vhost().requireQueue(QUEUE).port().figures();
        }

        /** Lets all links consume until the queue is empty. */
        void end() {
            window = 1 << 20;
            for (LinkModel link : links) {
                flow(link, 1, true);
            }
            node.settle();
            hear();
            for (LinkModel link : links) {
                assertThat(link.delivered).as("drained, one way or the other").isEqualTo(link.limit);
            }
            long before;
            do {
                before = taken;
                links.forEach(link -> flow(link, 1000, false));
                node.settle();
                hear();
                unsettled.forEach(id -> settle(id, true));
                unsettled.clear();
                node.settle();
            } while (taken > before);
            assertThat(taken).as("messages that somebody has taken").isEqualTo(published);
            assertThat(figures().ready() + figures().unacknowledged()).isZero();
            assertThat(node.failures()).isEmpty();
            assertThat(client.log()).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void noLinkGetsDeliveriesBeyondItsCreditAndNoneStalls() throws Exception {
        for (long seed = 1; seed <= SEEDS; seed++) {
            try {
                Story story = new Story(seed);
                for (int step = 0; step < STEPS; step++) {
                    story.act();
                }
                story.end();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    @Test
    void theLargestCreditValueIsHonoured() throws Exception {
        Story story = new Story(0);
        story.publish(5);
        story.flow(story.links.get(0), 0xffffffffL, false);
        story.node.settle();
        story.hear();
        assertThat(story.links.get(0).delivered).isEqualTo(5);
        story.publish(5);
        story.flow(story.links.get(0), 0xffffffffL, false);
        story.node.settle();
        story.hear();
        assertThat(story.links.get(0).delivered).isEqualTo(10);
    }

    @Test
    void aDrainIsAnsweredAfterTheTransfersThatTheWindowHeldBack() throws Exception {
        Story story = new Story(0);
        LinkModel link = story.links.get(0);
        story.publish(5);
        story.window = 1;
        story.flow(link, 9, true);
        story.node.settle();
        story.hear();
        assertThat(story.transfers).isEqualTo(1);
        assertThat(link.delivered).isLessThan(link.limit);
        story.window = 1 << 20;
        story.flow(link, link.limit - link.delivered, true);
        story.node.settle();
        story.hear();
        assertThat(story.figures().ready()).isZero();
        assertThat(story.unsettled.size() + story.taken).isEqualTo(5);
        assertThat(link.delivered).isEqualTo(link.limit);
    }
}
