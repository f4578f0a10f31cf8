/**
 * The promise of each release: its programs keep working and its data directories open. The records are in {@code
 * src/test/resources/releases} and {@code stores}; {@code src/test/scripts/record-release} adds those of a new release.
 */
package io.jumpmq.release;
