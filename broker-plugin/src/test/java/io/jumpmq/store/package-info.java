/** Tests of the store on real disks, and on simulated disks with injected faults. */
@NullMarked
package io.jumpmq.store;

import org.jspecify.annotations.NullMarked;
