package io.sierra.server.command;

/**
 * @deprecated Use {@link io.sierra.server.text.GlobPattern}.
 */
@Deprecated
public final class GlobPattern {
    private final io.sierra.server.text.GlobPattern pattern;

    GlobPattern(io.sierra.server.text.GlobPattern pattern) {
        this.pattern = pattern;
    }

    public static GlobPattern of(String pattern) {
        return new GlobPattern(io.sierra.server.text.GlobPattern.of(pattern));
    }

    public boolean matches(String text) {
        return pattern.matches(text);
    }

    public boolean matches(byte[] utf8, int lengthBytes) {
        return pattern.matches(utf8, lengthBytes);
    }

    public byte[] literalStart() {
        return pattern.literalStart();
    }

    public io.sierra.server.text.GlobPattern unwrap() {
        return pattern;
    }
}
