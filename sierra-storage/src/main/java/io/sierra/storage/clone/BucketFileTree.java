package io.sierra.storage.clone;

import io.sierra.storage.io.Device;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the files in a bucket's directory that a clone copies to another node. All names are
 * relative to that directory.
 */
record BucketFileTree(Device device, int bucketId) {
    String pathOf(String name) {
        return SegmentId.bucketDirectory(bucketId) + "/" + name;
    }

    /** Returns the directories of the segments and of the merged indexes. */
    List<String> numberedDirectories() throws IOException {
        List<String> names = new ArrayList<>(namesIn("segments"));
        names.addAll(namesIn("runs"));
        names.removeIf(name -> !CloneFileInfo.belongsToImage(name + "/index.eidx"));
        return names;
    }

    List<String> files() throws IOException {
        List<String> names = new ArrayList<>();
        for (String directory : numberedDirectories()) {
            names.addAll(namesIn(directory));
        }
        names.addAll(namesIn("catalogue"));
        names.addAll(device.list(SegmentId.bucketDirectory(bucketId)));
        names.removeIf(name -> !CloneFileInfo.belongsToImage(name));
        return names;
    }

    private List<String> namesIn(String directory) throws IOException {
        return device.list(pathOf(directory)).stream().map(name -> directory + "/" + name).toList();
    }
}
