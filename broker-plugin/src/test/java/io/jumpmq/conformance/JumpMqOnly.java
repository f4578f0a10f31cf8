package io.jumpmq.conformance;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.condition.EnabledIf;

/** Marks a test of an intended difference from RabbitMQ. {@code docs/reference/compatibility.md} lists the differences. */
@Target({ElementType.METHOD, ElementType.TYPE})
@Retention(RetentionPolicy.RUNTIME)
@EnabledIf("io.jumpmq.conformance.BrokerUnderTest#isJumpMq")
@interface JumpMqOnly {
    /** The reason for the difference. */
    String value();
}
