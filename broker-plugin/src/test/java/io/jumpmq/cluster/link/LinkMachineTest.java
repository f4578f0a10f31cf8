package io.jumpmq.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cluster.link.Links.Service;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Both ends of a link under fragmented input, cuts, garbage and silence. */
class LinkMachineTest {
    private static final int SEEDS = 300;

    private final LinkConversation open = LinkConversation.open(1);

    @Test
    void lanesCarryTheirMessagesInOrder() {
        for (long seed = 0; seed < SEEDS; seed++) {
            LinkConversation link = LinkConversation.open(seed);
            List<LaneRecorder> near = List.of(link.caller.open(), link.caller.open(), link.caller.open());
            link.run();
            List<List<String>> sent = new ArrayList<>();
            near.forEach(lane -> sent.add(new ArrayList<>(List.of("opened"))));
            for (int i = 0; i < 100; i++) {
                int lane = link.random.nextInt(near.size());
                String text = ("message " + i + ";").repeat(1 + link.random.nextInt(i == 50 ? 10_000 : 10));
                near.get(lane).lane().send(LaneRecorder.text(text));
                sent.get(lane).add(text);
                for (int steps = link.random.nextInt(4); steps > 0; steps--) {
                    link.step();
                }
            }
            link.run();
            for (int lane = 0; lane < near.size(); lane++) {
                assertThat(link.called.accepted.get(lane).told)
                        .as("seed %d", seed)
                        .isEqualTo(sent.get(lane));
            }
        }
    }

    @Test
    void aBadRecordClosesOnlyItsLane() {
        LaneRecorder one = open.caller.open();
        LaneRecorder other = open.caller.open();
        open.run();
        one.lane().send(LaneRecorder.text("bad"));
        one.lane().send(LaneRecorder.text("not read any more"));
        other.lane().send(LaneRecorder.text("good"));
        open.run();
        assertThat(open.called.accepted.get(0).told)
                .hasSize(2)
                .last()
                .asString()
                .contains("cannot be read");
        assertThat(one.told).hasSize(2).last().asString().contains("cannot be read");
        assertThat(open.called.accepted.get(1).told).containsExactly("opened", "good");
        assertThat(open.called.failures).isOne();
        assertThat(open.caller.end).isNull();
    }

    @Test
    void aBadFrameEndsTheConnectionAndAllItsLanes() {
        LaneRecorder lane = open.caller.open();
        open.run();
        open.caller.sent.writeInt(5).writeByte(FrameType.MESSAGE.code()).writeInt(99);
        open.run();
        assertThat(open.called.end().refusal()).isEqualTo(Refusal.BAD_FRAME);
        assertThat(lane.told).last().asString().contains("for an unknown lane");
        assertThat(open.called.accepted.get(0).told).hasSize(2);
    }

    @Test
    void framesOfLaterVersionsAreIgnoredAndCounted() {
        LaneRecorder near = open.caller.open();
        open.run();
        open.caller.sent.writeInt(3).writeByte(FrameType.MIN_OPTIONAL + 5).writeShort(1);
        near.lane().extend(LaneRecorder.KNOWN_EXTENSION, LaneRecorder.text("known"));
        near.lane().extend(8, LaneRecorder.text("unknown"));
        open.run();
        near.lane().extend(8, LaneRecorder.text("not even sent"));
        assertThat(open.caller.sent.isReadable()).isFalse();
        near.lane().extend(LaneRecorder.KNOWN_EXTENSION, LaneRecorder.text("again"));
        open.run();
        assertThat(open.called.accepted.get(0).told).containsExactly("opened", "+known", "+again");
        assertThat(open.called.ignored).isEqualTo(2);
    }

    @Test
    void closingALaneLeavesTheOthersOpen() {
        LaneRecorder near = open.caller.open();
        LaneRecorder other = open.caller.open();
        open.run();
        near.lane().send(LaneRecorder.text("last"));
        near.lane().close("enough");
        near.lane().send(LaneRecorder.text("too late"));
        open.called.accepted.get(0).lane().send(LaneRecorder.text("crosses the end"));
        open.run();
        assertThat(near.told).containsExactly("opened", "closed: enough");
        assertThat(open.called.accepted.get(0).told).containsExactly("opened", "last", "closed: enough");
        assertThat(other.told).containsExactly("opened");
    }

    @Test
    void aNodeThatStallsDuringTheHandshakeLearnsThatTheConnectingNodeTimedOut() {
        LinkConversation late = new LinkConversation(1);
        late.begin(
                late.of(LinkConversation.ONE, "secret"), late.of(LinkConversation.TWO, "secret"), Service.QUEUES, null);
        for (int i = 0; i < 60 && late.caller.end == null; i++) {
            late.nowMillis += LinkMachine.TICK_MILLIS;
            late.caller.machine().onTick(late.nowMillis);
        }
        late.called.receive(late.caller.sent.copy());
        assertThat(late.called.end().refusal()).isEqualTo(Refusal.SILENCE);
    }

    @Test
    void thePeersSilenceClosesALinkButALocalPauseDoesNot() {
        LaneRecorder near = open.caller.open();
        open.pass(60);
        assertThat(near.told).as("heartbeats keep it open").containsExactly("opened");
        open.nowMillis += 60_000; // This simulates a stopped process.
        open.pass(1);
        assertThat(near.told).containsExactly("opened");
        for (int i = 0; i < 2; i++) {
            open.nowMillis += LinkMachine.TICK_MILLIS;
            open.caller.machine().onTick(open.nowMillis);
        }
        assertThat(open.caller.end).isNull();
        open.nowMillis += LinkMachine.TICK_MILLIS;
        open.caller.machine().onTick(open.nowMillis);
        assertThat(open.caller.end().refusal()).isEqualTo(Refusal.SILENCE);
        assertThat(near.told).hasSize(2);
    }

    @Test
    void aConnectionWithoutLanesIsClosed() {
        LaneRecorder near = open.caller.open();
        open.run();
        near.lane().close("done");
        open.pass(25);
        assertThat(open.caller.end).isNull();
        open.pass(10);
        assertThat(open.caller.end().refusal()).isEqualTo(Refusal.GOODBYE);
        assertThat(open.called.end().refusal()).isEqualTo(Refusal.GOODBYE);
    }

    @Test
    void aPeerThatDoesNotReadIsDisconnected() {
        LaneRecorder near = open.caller.open();
        open.run();
        open.caller.isStuck = true;
        near.lane().send(LaneRecorder.text("no room for this"));
        open.caller.isStuck = false;
        near.lane().send(LaneRecorder.text("nor for what follows"));
        open.pass(1);
        assertThat(open.called.accepted.get(0).told)
                .hasSize(2)
                .last()
                .asString()
                .contains("reading too slowly");
        assertThat(open.caller.end().refusal()).isEqualTo(Refusal.UNSENT);
    }

    /** Cuts the connection after each possible number of bytes. */
    @Test
    void aCutAtAnyByteOnlyClosesTheLink() {
        for (int cut = 0, length = Integer.MAX_VALUE; cut < length; cut++) {
            LinkConversation link = new LinkConversation(cut);
            LaneRecorder near = new LaneRecorder();
            link.begin(link.of(LinkConversation.ONE, "s"), link.of(LinkConversation.TWO, "s"), Service.QUEUES, null);
            int left = cut;
            boolean hasAsked = false;
            while (left > 0) {
                if (link.caller.link != null && !hasAsked) {
                    hasAsked = true;
                    link.caller.link.open(near);
                }
                while (!link.called.deferred.isEmpty()) {
                    link.called.deferred.remove().run();
                }
                LinkConversation.End from = link.caller.sent.isReadable() ? link.caller : link.called;
                if (!from.sent.isReadable()) {
                    length = cut; // All bytes were sent before the cut.
                    break;
                }
                (from == link.caller ? link.called : link.caller).receive(from.sent.readBytes(1));
                left--;
            }
            link.caller.machine().onClosed(new LinkException(Refusal.OTHER, "cut"));
            link.called.machine().onClosed(new LinkException(Refusal.OTHER, "cut"));
            assertThat(link.caller.end().reason()).isEqualTo("cut");
            assertThat(link.called.end().reason()).isEqualTo("cut");
            if (hasAsked) {
                assertThat(near.told).last().isEqualTo("closed: cut");
            }
        }
    }

    /** For any input, the link either closes with a protocol error or waits for more. */
    @Test
    void garbageAtMostClosesTheLink() {
        int ended = 0;
        for (long seed = 0; seed < 20 * SEEDS; seed++) {
            LinkConversation link = new LinkConversation(seed);
            link.begin(link.of(LinkConversation.ONE, "s"), link.of(LinkConversation.TWO, "s"), Service.QUEUES, null);
            int good = link.random.nextInt(40);
            for (int i = 0; i < good && link.step(); i++) {
                if (link.caller.link != null && link.random.nextInt(5) == 0) {
                    link.caller.open();
                }
            }
            LinkConversation.End victim = link.random.nextBoolean() ? link.caller : link.called;
            LinkConversation.End from = victim == link.caller ? link.called : link.caller;
            for (int i = 0; i < 20 && victim.end == null; i++) {
                victim.receive(garbage(link.random, from.sent));
            }
            ended += victim.end == null ? 0 : 1;
        }
        assertThat(ended).isBetween(10 * SEEDS, 20 * SEEDS);
    }

    /** Random bytes, a frame of an existing type, or real input with one bit flipped. */
    private static ByteBuf garbage(SplittableRandom random, ByteBuf sent) {
        int kind = random.nextInt(3);
        if (kind == 0 && sent.isReadable()) {
            ByteBuf changed = sent.readBytes(sent.readableBytes());
            int at = random.nextInt(changed.readableBytes());
            return changed.setByte(at, changed.getByte(at) ^ (1 << random.nextInt(8)));
        }
        byte[] bytes = new byte[random.nextInt(60)];
        random.nextBytes(bytes);
        ByteBuf garbage = Unpooled.buffer();
        if (kind == 1) {
            garbage.writeInt(bytes.length + 1).writeByte(random.nextInt(16));
            if (bytes.length >= 4) {
                garbage.writeInt(random.nextInt(4)).writeBytes(bytes, 4, bytes.length - 4);
                return garbage;
            }
        }
        return garbage.writeBytes(bytes);
    }
}
