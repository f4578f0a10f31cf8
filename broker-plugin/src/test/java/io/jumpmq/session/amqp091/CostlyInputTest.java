package io.jumpmq.session.amqp091;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import io.jumpmq.testing.StepCounter;
import java.lang.reflect.Method;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The work for a request is near linear in its size: an input of eight times the size takes at most 16 times as many
 * {@linkplain StepCounter steps}. That leaves room for a logarithm, and none for a square.
 */
class CostlyInputTest {
    private static final int SMALL = 100;
    private static final int GROWTH = 8;
    private static final StepCounter COUNTER = new StepCounter("io.jumpmq");

    @Tag("slow")
    @ParameterizedTest
    @EnumSource
    void theWorkIsNearLinear(CostlyInput.Kind kind) throws ReflectiveOperationException {
        for (long seed : Seeds.from(1, 2).stream().toArray()) {
            long few = count("steps", kind.name(), SMALL, seed);
            long many = count("steps", kind.name(), GROWTH * SMALL, seed);

            assertThat(few).isPositive();
            assertThat(many).as("-Dseed=%d, after %d steps", seed, few).isLessThan(2 * GROWTH * few);
        }
    }

    @Test
    void aNewVirtualHostCostsTheSameInALargeCatalog() throws ReflectiveOperationException {
        assertThat(count("stepsOfNewVhost", GROWTH * SMALL)).isLessThan(2 * count("stepsOfNewVhost", SMALL));
    }

    @Test
    @Tag("slow")
    void declarationsThatWaitForAllNodesCostNoMoreWhenTheyArePipelined() throws ReflectiveOperationException {
        assertThat(count("stepsOfAwaitedDeclarations", SMALL, true))
                .isLessThan(2 * count("stepsOfAwaitedDeclarations", SMALL, false));
    }

    /** A publish decodes the headers once, to validate them. A dead letter reads the headers, and all properties. */
    @ParameterizedTest
    @CsvSource({"q, 1", "dying, 3"})
    void largeHeadersAreNotDecodedAgainAndAgain(String queue, int decodings) throws ReflectiveOperationException {
        long once = count("stepsOfDecodingLargeHeaders");

        assertThat(count("stepsOfLargeHeaders", queue)).isLessThan(decodings * once + once / 2);
    }

    private static long count(String name, Object... arguments) throws ReflectiveOperationException {
        Method method = Arrays.stream(
                        COUNTER.loadClass(CostlyInput.class.getName()).getDeclaredMethods())
                .filter(each -> each.getName().equals(name))
                .findFirst()
                .orElseThrow();
        method.setAccessible(true);
        return (Long) method.invoke(null, arguments);
    }
}
