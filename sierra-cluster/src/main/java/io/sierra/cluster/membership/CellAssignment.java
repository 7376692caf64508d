package io.sierra.cluster.membership;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Assigns each partition to a cell. A cell's share is proportional to its nodes, and a partition
 * goes to the cell that already has most of its replicas, as long as that cell has room.
 *
 * <p>A partition's bucket is its id modulo a count that may differ between nodes. Cells therefore
 * fill up with runs of consecutive ids, which use any number of buckets evenly.
 *
 * <p>All releases must compute the same result, so even the order in which ties are broken must
 * never change.
 */
final class CellAssignment {
    /** A multiple of the usual bucket counts, so that ids with one remainder share a bucket. */
    private static final int REMAINDERS = 48;

    private final int[][] before;
    private final List<List<Integer>> cells;
    private final List<List<Integer>> partitions = new ArrayList<>();
    private final boolean[] isAssigned;

    /** By cell: the number of partitions that it still takes. */
    private final int[] room;

    /** By cell and remainder of the id: the number of assigned partitions. */
    private final int[][] byRemainder;

    private CellAssignment(int[][] before, List<List<Integer>> cells) {
        this.before = before;
        this.cells = cells;
        this.isAssigned = new boolean[before.length];
        this.room = sharesOf(before.length, cells);
        this.byRemainder = new int[cells.size()][REMAINDERS];
        cells.forEach(_ -> partitions.add(new ArrayList<>()));
    }

    /**
     * Returns the partition ids of each cell.
     *
     * @param before the previous nodes of each partition; none in a new cluster
     */
    static List<List<Integer>> assign(int[][] before, List<List<Integer>> cells) {
        CellAssignment assignment = new CellAssignment(before, cells);
        int mostReplicas = Arrays.stream(before).mapToInt(row -> row.length).max().orElse(0);
        for (int kept = mostReplicas; kept > 0; kept--) {
            assignment.assignKeeping(kept);
        }
        assignment.assignRest();
        return assignment.partitions;
    }

    /** Rounds each share up or down, so that all nodes can lead equally many partitions. */
    private static int[] sharesOf(int partitionCount, List<List<Integer>> cells) {
        int nodeCount = cells.stream().mapToInt(List::size).sum();
        int[] shares = new int[cells.size()];
        long nodesSoFar = 0;
        int assigned = 0;
        for (int cell = 0; cell < shares.length; cell++) {
            nodesSoFar += cells.get(cell).size();
            shares[cell] = (int) (nodesSoFar * partitionCount / nodeCount) - assigned;
            assigned += shares[cell];
        }
        return shares;
    }

    /** Assigns the partitions of which a cell with room has exactly {@code kept} replicas. */
    private void assignKeeping(int kept) {
        for (int id : unassigned()) {
            IntStream.range(0, cells.size())
                    .filter(cell -> room[cell] > 0 && replicasIn(cell, id) == kept)
                    .boxed()
                    .min(
                            Comparator.comparingInt((Integer cell) -> bucketLoad(cell, id))
                                    .thenComparingInt(cell -> -room[cell])
                                    .thenComparingInt(cell -> cell))
                    .ifPresent(cell -> add(id, cell));
        }
    }

    private void assignRest() {
        int cell = 0;
        for (int id : unassigned()) {
            while (room[cell] == 0) {
                cell++;
            }
            add(id, cell);
        }
    }

    private int[] unassigned() {
        return IntStream.range(0, before.length).filter(id -> !isAssigned[id]).toArray();
    }

    private long replicasIn(int cell, int id) {
        return IntStream.of(before[id]).filter(cells.get(cell)::contains).count();
    }

    /** Returns a measure, for each node of a cell, of the load on the bucket of a partition. */
    private int bucketLoad(int cell, int id) {
        return byRemainder[cell][id % REMAINDERS] * REMAINDERS / cells.get(cell).size();
    }

    private void add(int id, int cell) {
        partitions.get(cell).add(id);
        isAssigned[id] = true;
        room[cell]--;
        byRemainder[cell][id % REMAINDERS]++;
    }
}
