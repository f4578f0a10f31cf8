package io.jumpmq.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TicksTest {
    private static final long NO_TIMER = -1;

    private final EmbeddedChannel time = new EmbeddedChannel();
    private final Ticks ticks = new Ticks(time.eventLoop());

    TicksTest() {
        time.freezeTime();
    }

    private final class Member implements Runnable {
        final Ticks.Group group = ticks.add(this);
        int count;
        boolean leaves;

        @Override
        public void run() {
            count++;
            if (leaves) {
                group.remove(this);
            }
        }
    }

    private List<Member> members(int count) {
        return Stream.generate(Member::new).limit(count).toList();
    }

    private long pass(long millis) {
        time.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
        return time.runScheduledPendingTasks();
    }

    @Test
    void ticksShareOneTimerUntilTheirGroupIsFull() {
        Member first = new Member();
        pass(300);
        List<Member> rest = members(Ticks.GROUP_SIZE - 1);
        Member beyond = new Member();

        pass(700);
        assertThat(rest).allMatch(member -> member.count == 1);
        assertThat(beyond.count).isZero();

        pass(1300);
        assertThat(List.of(first.count, beyond.count)).containsOnly(2);
    }

    @Test
    void aTickThatRemovesItselfLetsAllOthersRunAndFreesItsSlot() {
        List<Member> all = members(Ticks.GROUP_SIZE);
        Member leaving = all.get(7);
        leaving.leaves = true;

        pass(2000);

        assertThat(all).allMatch(member -> member.count == (member.leaves ? 1 : 2));
        assertThat(new Member().group).isSameAs(leaving.group);
    }

    @Test
    void removingTheLastTickCancelsTheTimerAndTheNextTickStartsANewOne() {
        Member last = new Member();
        last.group.remove(last);
        last.group.remove(last);
        assertThat(pass(1000)).isEqualTo(NO_TIMER);

        Member next = new Member();
        pass(1000);
        assertThat(next.count).isOne();
    }
}
