/** What the chi-squared suite writes: a report for each test, a table of all results, and a page with charts. */
@NullMarked
package io.jumpmq.stats.report;

import org.jspecify.annotations.NullMarked;
