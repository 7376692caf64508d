package io.sierra.storage.index;

/** A range of consecutive segments; both bounds are inclusive. */
public record SegmentRange(int first, int last) {

    public int length() {
        return last - first + 1;
    }

    public boolean contains(int segment) {
        return first <= segment && segment <= last;
    }

    public boolean contains(SegmentRange other) {
        return contains(other.first) && contains(other.last);
    }

    public boolean overlaps(SegmentRange other) {
        return first <= other.last && other.first <= last;
    }
}
