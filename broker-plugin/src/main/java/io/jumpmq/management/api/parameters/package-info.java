/**
 * The routes for policies, shovels, and runtime and global parameters, and the warnings about settings that have no
 * effect.
 */
@NullMarked
package io.jumpmq.management.api.parameters;

import org.jspecify.annotations.NullMarked;
