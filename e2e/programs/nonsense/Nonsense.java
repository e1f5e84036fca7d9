package nonsense;

import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.requests.RequestHeader;

/** Answers that are too large, too long under way, or none at all, one kind after the other. */
final class Nonsense {
    private static final int MIB = 1024 * 1024;
    /** The largest answer that the operator takes to any request. */
    private static final int LARGEST = 8 * MIB;
    /** One in so many answers to what must be right for more to be asked. */
    private static final int SELDOM = 4;

    private static final long LONG = 60_000;

    private enum Kind {
        ENDLESS,
        NEGATIVE,
        LARGE,
        UNFINISHED,
        ONES,
        MASSES,
        EMPTY
    }

    /** Another kind comes first after each start: who was told nonsense doesn't ask the same again for a while. */
    private static final AtomicInteger TURN = new AtomicInteger(new Random().nextInt(Kind.values().length));

    private Nonsense() {}

    static void seldom(RequestHeader request, Node node, OutputStream out) throws IOException, InterruptedException {
        if (new Random().nextInt(SELDOM) == 0) {
            answer(request, node, out);
        } else {
            node.answer(request, out);
        }
    }

    static void answer(RequestHeader request, Node node, OutputStream out) throws IOException, InterruptedException {
        Kind kind = Kind.values()[TURN.getAndIncrement() % Kind.values().length];
        System.out.println("nonsense " + kind + " to " + request.apiKey());
        switch (kind) {
            case ENDLESS -> begin(request, Integer.MAX_VALUE, 64 * MIB, out);
            case NEGATIVE -> begin(request, -1, 0, out);
            case LARGE -> begin(request, 64 * MIB, 64 * MIB, out);
            case UNFINISHED -> {
                begin(request, LARGEST, MIB, out);
                Thread.sleep(LONG);
            }
            // Each byte is an empty text, an empty list, or one field that nobody knows.
            case ONES -> begin(request, 2 * MIB, 2 * MIB, out);
            case MASSES -> Node.send(masses(request), out);
            case EMPTY -> node.answer(request, out);
        }
    }

    /** A frame of which only a part comes; its correlation id is right. */
    private static void begin(RequestHeader request, int length, int sent, OutputStream out) throws IOException {
        out.write(ByteBuffer.allocate(2 * Integer.BYTES)
                .putInt(length)
                .putInt(request.correlationId())
                .array());
        byte[] ones = new byte[MIB];
        Arrays.fill(ones, (byte) 1);
        for (int left = sent - Integer.BYTES; left > 0; left -= ones.length) {
            out.write(ones, 0, Math.min(left, ones.length));
        }
        out.flush();
    }

    /** Well formed, and many times as large in memory as on the wire. */
    private static ByteBuffer masses(RequestHeader request) {
        if (request.apiKey() == ApiKeys.API_VERSIONS) {
            return Node.frame(request, versions(5_000));
        }
        if (request.apiKey() == ApiKeys.METADATA) {
            return Node.frame(request, topics());
        }
        // Behind the answer is a megabyte that belongs to nothing.
        ByteBuffer other = Node.frame(request, request.apiKey().messageType.newResponse());
        return ByteBuffer.allocate(MIB).put(other).rewind();
    }

    private static ApiVersionsResponseData versions(int count) {
        ApiVersionsResponseData versions = new ApiVersionsResponseData();
        for (int key = 0; key < count; key++) {
            var one = Node.version(ApiKeys.API_VERSIONS).setApiKey((short) key);
            one.unknownTaggedFields().add(new RawTaggedField(77, new byte[1]));
            versions.apiKeys().add(one);
        }
        return versions;
    }

    /** The longest name that can be written, which each of its partitions has: a megabyte on the wire stands for a thousand. */
    private static MetadataResponseData topics() {
        List<MetadataResponsePartition> partitions = new ArrayList<>();
        for (int index = 0; index < 30_000; index++) {
            partitions.add(new MetadataResponsePartition().setPartitionIndex(index));
        }
        MetadataResponseData answer = new MetadataResponseData();
        answer.topics()
                .add(new MetadataResponseTopic()
                        .setName("x".repeat(Short.MAX_VALUE))
                        .setPartitions(partitions));
        return answer;
    }

    /** Metrics without end. */
    static void metrics(Socket socket) throws IOException {
        OutputStream out = socket.getOutputStream();
        out.write("HTTP/1.1 200 OK\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        byte[] line = "kafka_nonsense 1\n".repeat(4_000).getBytes(StandardCharsets.US_ASCII);
        while (true) {
            out.write(line);
        }
    }
}
