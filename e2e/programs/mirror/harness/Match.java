package harness;

import static harness.Wait.expect;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The offsets that the same records have in a partition and in its copy. */
public record Match(long[] original, long[] copy) {
    /** Expects the same records in the same order. */
    public static Match exact(String what, List<Row> original, List<Row> copy) {
        Row.expectSame(what, original, copy);
        return new Match(offsets(original), offsets(copy));
    }

    /**
     * Each cluster compacts when it likes. So the copy is right if it has its records once and in the order of writing,
     * and the same last record for each key. The times of records must increase.
     */
    public static Match compacted(String what, List<Row> original, List<Row> copy) {
        for (int index = 1; index < copy.size(); index++) {
            Row row = copy.get(index);
            expect(
                    copy.get(index - 1).content().timestamp() < row.content().timestamp(),
                    what + " repeats or reorders " + row);
        }
        expect(latest(original).equals(latest(copy)), what + " has other last records for its keys");
        Map<Long, Row> byTime =
                copy.stream().collect(Collectors.toMap(row -> row.content().timestamp(), row -> row));
        List<Row> common = original.stream()
                .filter(row -> byTime.containsKey(row.content().timestamp()))
                .toList();
        return exact(
                what,
                common,
                common.stream()
                        .map(row -> byTime.get(row.content().timestamp()))
                        .toList());
    }

    private static Map<String, Row.Content> latest(List<Row> rows) {
        Map<String, Row.Content> latest = new HashMap<>();
        rows.forEach(row -> latest.put(row.content().key(), row.content()));
        return latest;
    }

    private static long[] offsets(List<Row> rows) {
        return rows.stream().mapToLong(Row::offset).toArray();
    }

    /** By how many records a position in the copy is ahead of one in the original. Negative if it is behind. */
    public int lead(long inOriginal, long inCopy) {
        return before(copy, inCopy) - before(original, inOriginal);
    }

    private static int before(long[] offsets, long position) {
        int index = Arrays.binarySearch(offsets, position);
        return index >= 0 ? index : -index - 1;
    }
}
