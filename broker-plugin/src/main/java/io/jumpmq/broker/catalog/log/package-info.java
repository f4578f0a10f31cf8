/** Orders, decides, records and applies commands on the catalog's loop. */
@NullMarked
package io.jumpmq.broker.catalog.log;

import org.jspecify.annotations.NullMarked;
