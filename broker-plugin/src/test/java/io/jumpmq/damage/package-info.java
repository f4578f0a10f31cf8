/**
 * Black-box tests of damage to the store's files. They are written only from {@code docs/internals/store-format.md} and {@code
 * docs/operate/disks.md}, so that they share no mistake with the code that they test.
 */
@NullMarked
package io.jumpmq.damage;

import org.jspecify.annotations.NullMarked;
