package io.jumpmq.management.http;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a record's component whose own fields are part of the enclosing JSON object, for {@link JsonRecords}. If the component is
 * optional, it counts as present if the object has any of these fields.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface Inline {}
