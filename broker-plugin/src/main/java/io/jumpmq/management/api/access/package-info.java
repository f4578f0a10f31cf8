/** The routes for virtual hosts and users, with their limits and permissions. */
@NullMarked
package io.jumpmq.management.api.access;

import org.jspecify.annotations.NullMarked;
