package io.jumpmq.value;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a type that programs may use although the rest of its package is internal. Its public members keep working in
 * every later release, so they cannot be removed, renamed or moved.
 *
 * <p>All public types of {@code io.jumpmq.ring}, {@code io.jumpmq.plugin} and {@code io.jumpmq.junit} are public API,
 * and their packages say so.
 */
@Documented
@Retention(RetentionPolicy.CLASS)
@Target(ElementType.TYPE)
public @interface PublicApi {}
