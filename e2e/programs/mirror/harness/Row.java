package harness;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;

/** A record that a consumer has read. */
public record Row(long offset, Content content) {
    private static final int SHOWN_BYTES = 16;

    /** What a copy must keep. `checksum` covers key, value and headers, and tells null from empty. */
    public record Content(String key, String start, int size, long timestamp, long checksum) {}

    static Row of(ConsumerRecord<byte[], byte[]> record) {
        CRC32C checksum = new CRC32C();
        add(checksum, record.key());
        add(checksum, record.value());
        for (Header header : record.headers()) {
            add(checksum, header.key().getBytes(StandardCharsets.UTF_8));
            add(checksum, header.value());
        }
        int size = record.serializedValueSize();
        return new Row(
                record.offset(),
                new Content(start(record.key()), start(record.value()), size, record.timestamp(), checksum.getValue()));
    }

    private static void add(CRC32C checksum, byte[] bytes) {
        checksum.update(ByteBuffer.allocate(Integer.BYTES)
                .putInt(bytes == null ? -1 : bytes.length)
                .array());
        if (bytes != null) {
            checksum.update(bytes);
        }
    }

    private static String start(byte[] bytes) {
        if (bytes == null) {
            return null;
        }
        int length = 0;
        while (length < Math.min(bytes.length, SHOWN_BYTES) && bytes[length] > ' ') {
            length++;
        }
        return new String(bytes, 0, length, StandardCharsets.US_ASCII);
    }

    /** The rows that a consumer reads from this position on. */
    public static List<Row> from(List<Row> rows, long position) {
        return rows.stream().filter(row -> row.offset >= position).toList();
    }

    /** Expects the same records in the same order, whatever their offsets. */
    public static void expectSame(String what, List<Row> expected, List<Row> found) {
        int common = Math.min(expected.size(), found.size());
        int same = 0;
        while (same < common && expected.get(same).content.equals(found.get(same).content)) {
            same++;
        }
        if (same < Math.max(expected.size(), found.size())) {
            throw new AssertionError("%s has %d records, expected %d; after %d equal ones comes %s, expected %s"
                    .formatted(what, found.size(), expected.size(), same, at(found, same), at(expected, same)));
        }
    }

    private static Object at(List<Row> rows, int index) {
        return index < rows.size() ? rows.get(index) : "the end";
    }
}
