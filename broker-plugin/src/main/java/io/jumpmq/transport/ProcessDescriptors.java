package io.jumpmq.transport;

import com.sun.management.UnixOperatingSystemMXBean;
import io.jumpmq.session.SocketBudget;
import java.lang.management.ManagementFactory;

/** The file descriptors of this process, on systems that report them. */
public final class ProcessDescriptors implements SocketBudget.Descriptors {

    @Override
    public long limit() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? unix.getMaxFileDescriptorCount()
                : -1;
    }

    @Override
    public long open() {
        try {
            return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                    ? unix.getOpenFileDescriptorCount()
                    : -1;
        } catch (InternalError e) {
            return -1; // Counting needs /proc, and a free descriptor.
        }
    }
}
