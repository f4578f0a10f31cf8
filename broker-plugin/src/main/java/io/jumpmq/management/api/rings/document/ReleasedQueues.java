package io.jumpmq.management.api.rings.document;

import java.util.List;

/** The queues whose waits an operator has ended: the answer of {@code /release}. */
public record ReleasedQueues(List<String> released) {}
