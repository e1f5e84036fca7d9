package harness;

import java.util.Arrays;
import java.util.List;
import java.util.Random;

/** JSON orders of one size. They have random ids and numbers, so they compress about as well as real ones. */
public final class Payloads {
    private static final List<String> STATES = List.of("ordered", "packed", "shipped", "delivered", "returned");
    /** More than one item needs. */
    private static final int ITEM_BYTES = 120;

    private final Random random;
    private final int size;

    public Payloads(Random random, int size) {
        this.random = random;
        this.size = size;
    }

    public byte[] next() {
        StringBuilder json = new StringBuilder("{\"order\":\"")
                .append(id())
                .append("\",\"items\":[")
                .append(item());
        while (json.length() < size - ITEM_BYTES) {
            json.append(',').append(item());
        }
        byte[] text = Records.bytes(json.append("]}").toString());
        byte[] padded = Arrays.copyOf(text, size);
        Arrays.fill(padded, text.length, size, (byte) ' ');
        return padded;
    }

    private String item() {
        return "{\"article\":\"" + id() + "\",\"quantity\":" + random.nextInt(20) + ",\"cents\":"
                + random.nextInt(100_000) + ",\"state\":\"" + STATES.get(random.nextInt(STATES.size())) + "\"}";
    }

    private String id() {
        return Long.toHexString(random.nextLong());
    }
}
