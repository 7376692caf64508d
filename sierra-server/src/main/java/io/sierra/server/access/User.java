package io.sierra.server.access;

import io.sierra.protocol.id.StreamId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A user and its rights.
 *
 * @param isOn whether the user can log in
 * @param needsNoPassword whether any password will do
 * @param passwords alternatives, each of which will do
 * @param streams that the user may read or append to; all others seem not to exist
 * @param channels that the user may subscribe to; the messages there depend on the streams
 */
public record User(
        String name,
        boolean isOn,
        boolean needsNoPassword,
        List<PasswordHash> passwords,
        CommandRights commands,
        List<NamePattern> streams,
        List<NamePattern> channels) {
    /** Name of the user that connections have without a login. */
    public static final String DEFAULT = "default";

    /** Command whose users may change all rights, and therefore may see them. */
    private static final String ADMINISTERS = "acl|setuser";

    public User {
        passwords = List.copyOf(passwords);
        streams = List.copyOf(streams);
        channels = List.copyOf(channels);
    }

    /** A new user without any rights, who cannot log in either. */
    static User blank(String name) {
        return new User(
                name,
                /* isOn= */ false,
                /* needsNoPassword= */ false,
                List.of(),
                CommandRights.NONE,
                List.of(),
                List.of(NamePattern.ALL));
    }

    /** The default user of a server without users: everybody, with all rights. */
    static User everybody(CommandCatalog catalog) {
        return new User(
                DEFAULT,
                /* isOn= */ true,
                /* needsNoPassword= */ true,
                List.of(),
                CommandRights.all(catalog),
                List.of(NamePattern.ALL),
                List.of(NamePattern.ALL));
    }

    /** The same user with this one password, whose quick hash never leaves the process. */
    User withPassword(byte[] password) {
        return withPasswords(/* noneNeeded= */ false, List.of(PasswordHash.Quick.of(password)));
    }

    User withPasswords(boolean noneNeeded, List<PasswordHash> newPasswords) {
        return new User(name, isOn, noneNeeded, newPasswords, commands, streams, channels);
    }

    User with(CommandRights newCommands) {
        return new User(name, isOn, needsNoPassword, passwords, newCommands, streams, channels);
    }

    User withStreams(List<NamePattern> newStreams) {
        return new User(name, isOn, needsNoPassword, passwords, commands, newStreams, channels);
    }

    User withChannels(List<NamePattern> newChannels) {
        return new User(name, isOn, needsNoPassword, passwords, commands, streams, newChannels);
    }

    User switched(boolean on) {
        return new User(name, on, needsNoPassword, passwords, commands, streams, channels);
    }

    /** Whether everybody can log in as this user. */
    public boolean isOpen() {
        return isOn && needsNoPassword;
    }

    boolean isUnlimited() {
        return commands.areEverything() && isEverything(streams) && isEverything(channels);
    }

    boolean hasRightsOf(User other) {
        return ruleText(/* withPasswords= */ false)
                .equals(other.ruleText(/* withPasswords= */ false));
    }

    private static boolean isEverything(List<NamePattern> patterns) {
        return patterns.stream().anyMatch(NamePattern::isEverything);
    }

    /**
     * Whether the user may run a command.
     *
     * @param command in lower case; a subcommand is {@code client|list}
     */
    public boolean mayRun(String command) {
        return commands.allow(command);
    }

    /** Whether the user may see every stream; that of the users needs another right. */
    public boolean seesEveryStream() {
        return streams.stream().anyMatch(pattern -> pattern.isForReading() && pattern.isAny());
    }

    public boolean seesWholeStore() {
        return seesEveryStream() && commands.allow(ADMINISTERS);
    }

    public boolean sees(StreamId stream) {
        return sees(stream.utf8(), stream.lengthBytes());
    }

    /** Whether the user may see a stream; {@code length} bytes of {@code streamId} are its name. */
    boolean sees(byte[] streamId, int length) {
        return hasPattern(streamId, length, /* forWriting= */ false);
    }

    /**
     * Prefixes that cover the names of all visible streams which begin with {@code prefix}. They
     * are in ascending order, and none begins with another.
     */
    List<byte[]> prefixesWithin(byte[] prefix) {
        TreeSet<byte[]> found = new TreeSet<>(Arrays::compareUnsigned);
        for (NamePattern pattern : streams) {
            byte[] start = pattern.names().literalStart();
            int common = Math.min(start.length, prefix.length);
            if (pattern.isForReading() && Arrays.equals(start, 0, common, prefix, 0, common)) {
                found.add(start.length > prefix.length ? start : prefix);
            }
        }
        List<byte[]> shortest = new ArrayList<>();
        for (byte[] start : found) {
            byte[] last = shortest.isEmpty() ? null : shortest.getLast();
            if (last == null || Arrays.mismatch(last, start) < last.length) shortest.add(start);
        }
        return shortest;
    }

    /** Whether a right of the user covers all streams with this prefix. */
    public boolean seesAllWith(byte[] prefix) {
        return streams.stream()
                .anyMatch(pattern -> pattern.isForReading() && pattern.names().matchesAll(prefix));
    }

    /** Whether one of the user's read patterns matches only names with this prefix. */
    public boolean hasReadPatternWithin(byte[] prefix) {
        return streams.stream()
                .filter(NamePattern::isForReading)
                .map(pattern -> pattern.names().literalStart())
                .anyMatch(start ->
                        start.length >= prefix.length
                                && Arrays.equals(
                                        start, 0, prefix.length, prefix, 0, prefix.length));
    }

    public boolean mayAppendTo(StreamId stream) {
        return hasPattern(stream.utf8(), stream.lengthBytes(), /* forWriting= */ true);
    }

    /** Whether a right to append covers all streams with this prefix. */
    public boolean mayAppendToAllWith(byte[] prefix) {
        return streams.stream()
                .anyMatch(pattern -> pattern.isForWriting() && pattern.names().matchesAll(prefix));
    }

    private boolean hasPattern(byte[] streamId, int length, boolean forWriting) {
        for (int i = 0; i < streams.size(); i++) {
            NamePattern pattern = streams.get(i);
            if ((forWriting ? pattern.isForWriting() : pattern.isForReading())
                    && pattern.names().matches(streamId, length)) {
                return !StoredUsers.isStream(streamId, length) || commands.allow(ADMINISTERS);
            }
        }
        return false;
    }

    /** Whether the user may subscribe to a channel. */
    public boolean mayHear(byte[] channel) {
        return channels.stream().anyMatch(p -> p.names().matches(channel, channel.length));
    }

    /** Whether the user may subscribe to a pattern of channels: only to one that a rule names. */
    public boolean mayHearAll(String pattern) {
        return channels.stream().anyMatch(p -> p.isEverything() || p.text().equals(pattern));
    }

    /** The streams as rules, separated by spaces. */
    public String streamText() {
        return streams.stream().map(NamePattern::streamRule).collect(Collectors.joining(" "));
    }

    /** The channels as rules, separated by spaces. */
    public String channelText() {
        return channels.stream().map(p -> "&" + p.text()).collect(Collectors.joining(" "));
    }

    /** The commands as rules, separated by spaces. */
    public String commandText() {
        return commands.text();
    }

    /** The hashes of the passwords. */
    public List<String> passwordTexts() {
        return passwords.stream().map(PasswordHash::text).toList();
    }

    /** The line {@code user <name> <rule> …}, from which the same user can be read. */
    public String line() {
        return "user " + name + " " + ruleText(/* withPasswords= */ true);
    }

    private String ruleText(boolean withPasswords) {
        Stream<String> kept =
                withPasswords ? passwords.stream().map(hash -> "#" + hash.text()) : Stream.empty();
        Stream<String> open = needsNoPassword && withPasswords ? Stream.of("nopass") : Stream.of();
        Stream<String> rights =
                Stream.of(
                        streamText(),
                        channels.isEmpty() ? "resetchannels" : channelText(),
                        commandText());
        return Stream.of(Stream.of(isOn ? "on" : "off"), open, kept, rights)
                .flatMap(part -> part)
                .filter(part -> !part.isEmpty())
                .collect(Collectors.joining(" "));
    }

    /** Omits passwords, even hashed ones: the text may end up in a log. */
    @Override
    public String toString() {
        return "user " + name + " " + ruleText(/* withPasswords= */ false);
    }
}
