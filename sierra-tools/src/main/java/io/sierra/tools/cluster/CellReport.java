package io.sierra.tools.cluster;

import static io.sierra.tools.cluster.InfoFields.field;

import io.sierra.server.info.ClusterInfoSection;
import java.io.PrintWriter;
import java.util.List;

/**
 * The part of {@code cluster status} that lists the nodes of each cell, or says why the cluster has
 * no cells. Both are empty if the cluster has not formed.
 */
record CellReport(List<List<Integer>> cells, String whyScattered) {
    static CellReport parse(String info) {
        return new CellReport(
                ClusterInfoSection.parseCells(field(info, ClusterInfoSection.CELLS).orElse("")),
                field(info, ClusterInfoSection.SCATTERED_REASON).orElse(""));
    }

    /** Prints nothing for a single cell, which is the whole cluster. */
    void print(PrintWriter out) {
        if (!whyScattered.isEmpty()) {
            out.printf("%ncells: none, %s%n", whyScattered);
        } else if (cells.size() > 1) {
            out.println();
            printCells(cells, out);
        }
    }

    static void printCells(List<List<Integer>> cells, PrintWriter out) {
        out.println("cells: " + (cells.isEmpty() ? "none" : cells.size()));
        for (int cell = 0; cell < cells.size(); cell++) {
            out.printf("  cell %d: node %s%n", cell, StatusReport.indexes(cells.get(cell)));
        }
    }
}
