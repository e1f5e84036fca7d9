/** The plugin's own metric. */
public interface SegmentCacheMBean {
    long getHits();
}
