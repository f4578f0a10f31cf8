package io.jumpmq.transport.shovel;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShovelMemoryTest {
    private static final long LIMIT_BYTES = 8_000;

    private final MemoryBudget budget = new MemoryBudget(1_000, LIMIT_BYTES, () -> {});
    private final ShovelMemory memory = new ShovelMemory(budget);
    private final List<Shovel> shovels = IntStream.range(0, 40)
            .mapToObj(i -> new Shovel("/", "s" + i, "", FieldTable.EMPTY))
            .toList();
    private final List<ShovelMemory.Account> accounts =
            shovels.stream().map(memory::open).toList();

    @Test
    void allShovelsShareOneLimitThatTheBudgetCountsWithoutAnAlarm() {
        assertThat(accounts.stream().filter(account -> account.tryTake(1_500))).hasSize(3);
        assertThat(budget.heldBytes()).isEqualTo(4_500);
        assertThat(budget.isSpent()).isFalse();

        accounts.forEach(ShovelMemory.Account::close);
        accounts.get(0).release(1_500);
        assertThat(accounts.get(0).tryTake(1)).isFalse();
        assertThat(budget.heldBytes()).isZero();
    }

    @Test
    void aStalledShovelLeavesTheOthersTheirShare() {
        assertThat(accounts.get(0).tryTake(5_000)).isTrue();
        ShovelMemory.Account other = accounts.get(1);
        assertThat(other.shareBytes()).isEqualTo(100);
        assertThat(List.of(other.tryTake(60), other.tryTake(40), other.tryTake(1)))
                .containsExactly(true, true, false);
    }

    @Test
    void releasedMemoryIsReservedForTheShovelsThatWaitInTheirOrder() {
        List<Integer> served = new ArrayList<>();
        accounts.get(0).take(5_000);
        accounts.get(1).reserve(5_000, () -> served.add(1));
        accounts.get(2).reserve(5_000, () -> served.add(2));
        assertThat(served).isEmpty();

        accounts.get(0).release(5_000);
        assertThat(served).containsExactly(1);
        assertThat(accounts.get(0).tryTake(5_000)).isFalse();
        assertThat(accounts.get(1).tryTake(5_000)).isTrue();
        assertThat(budget.heldBytes()).isEqualTo(5_000);

        accounts.get(1).close();
        assertThat(served).containsExactly(1, 2);
        accounts.get(2).cancelReservation();
        assertThat(budget.heldBytes()).isZero();
    }

    @Test
    void aShovelStillNeedsTheMemoryAfterItHasReconnected() {
        accounts.get(0).take(5_000);
        accounts.get(1).reserve(3_000, () -> {});
        accounts.get(1).close();

        ShovelMemory.Account next = memory.open(shovels.get(1));
        assertThat(next.unmetNeedBytes()).isEqualTo(3_000);
        next.reserve(3_000, () -> {});
        accounts.get(0).close();
        assertThat(next.unmetNeedBytes()).isZero();
    }
}
