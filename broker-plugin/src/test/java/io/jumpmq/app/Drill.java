package io.jumpmq.app;

import io.jumpmq.management.api.status.ProblemKind;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Test;

/**
 * A test that causes a problem or a refused start on real processes, and follows the printed advice to its end. {@link
 * DrillCoverageTest} requires one for each. Tag a quick one "slow", and one that waits for long "sweep".
 */
@Test
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
@interface Drill {
    ProblemKind[] value() default {};

    /** Texts of the table "The node does not start" in {@code docs/reference/errors.md}. */
    String[] refusals() default {};
}
