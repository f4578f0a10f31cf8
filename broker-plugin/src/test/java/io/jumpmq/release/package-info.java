/**
 * Checks that programs written for each release keep working, and that its data directories still open. The records are
 * in {@code src/test/resources/releases} and {@code stores}; {@code src/test/scripts/record-release} adds those of a
 * new release.
 */
package io.jumpmq.release;
