package io.jumpmq.app.watchdog;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;

/**
 * What a thread does at one moment.
 *
 * @param cpuNanos the CPU time that it has used so far
 * @param isComputing whether it runs Java code, or would if it got a CPU
 */
record ThreadSample(long cpuNanos, boolean isComputing) {

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /** If the JVM does not measure CPU time, no thread counts as computing. */
    @SuppressWarnings("deprecation") // Java 17 does not have Thread.threadId yet.
    static ThreadSample of(Thread thread) {
        long cpuNanos = THREADS.isThreadCpuTimeSupported() ? THREADS.getThreadCpuTime(thread.getId()) : -1;
        ThreadInfo info = THREADS.getThreadInfo(thread.getId());
        boolean isRunnable = info != null && info.getThreadState() == Thread.State.RUNNABLE && !info.isInNative();
        return new ThreadSample(cpuNanos, isRunnable && cpuNanos >= 0);
    }
}
