@NullMarked
package io.jumpmq.cli.demo;

import org.jspecify.annotations.NullMarked;
