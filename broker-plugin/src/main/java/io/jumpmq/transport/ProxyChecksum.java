package io.jumpmq.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** The optional CRC32C field of a version 2 PROXY protocol header, which Netty's decoder does not check. */
final class ProxyChecksum {
    private static final int COMMAND_AT = 12;
    private static final int FAMILY_AT = 13;
    private static final int LENGTH_AT = 14;
    private static final int FIXED_BYTES = 16;
    private static final int VERSION_2_PROXY = 0x21;
    private static final int CRC32C_TYPE = 3;

    /** The size of a field's type and length. */
    private static final int FIELD_HEAD_BYTES = 3;

    private ProxyChecksum() {}

    /** Whether these bytes begin with a complete header whose checksum is wrong. */
    static boolean isWrong(ByteBuf received) {
        ByteBuf bytes = received.slice();
        if (!bytes.isReadable(FIXED_BYTES) || bytes.getByte(COMMAND_AT) != VERSION_2_PROXY) {
            return false;
        }
        int end = FIXED_BYTES + bytes.getUnsignedShort(LENGTH_AT);
        int field = FIXED_BYTES + addressBytes(bytes.getUnsignedByte(FAMILY_AT) >> 4);
        while (bytes.isReadable(end) && field + FIELD_HEAD_BYTES <= end) {
            int value = field + FIELD_HEAD_BYTES;
            int length = bytes.getUnsignedShort(field + 1);
            if (bytes.getByte(field) == CRC32C_TYPE) {
                return length != Integer.BYTES
                        || value + length > end
                        || bytes.getInt(value) != checksum(ByteBufUtil.getBytes(bytes, 0, end), value);
            }
            field = value + length;
        }
        return false;
    }

    private static int addressBytes(int family) {
        return switch (family) {
            case 1 -> 12; // IPv4
            case 2 -> 36; // IPv6
            case 3 -> 216; // Unix
            default -> 0;
        };
    }

    /** The checksum covers the whole header, with the checksum field set to zero. */
    private static int checksum(byte[] header, int valueAt) {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.wrap(header).putInt(valueAt, 0));
        return (int) crc.getValue();
    }
}
