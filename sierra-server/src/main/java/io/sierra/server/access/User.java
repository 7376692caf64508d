package io.sierra.server.access;

import io.sierra.consumers.gaps.ReadableStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An immutable ACL user: credentials and permissions.
 *
 * @param isOn true if the user is enabled and can log in
 * @param needsNoPassword true if any password is accepted
 * @param passwords the accepted passwords
 * @param streams the streams that the user may read or append to; all other streams appear not to
 *     exist
 * @param channels the channels that the user may subscribe to; {@code streams} filters their
 *     messages
 */
public record User(
        String name,
        boolean isOn,
        boolean needsNoPassword,
        List<PasswordHash> passwords,
        CommandPermissions commands,
        List<AclNamePattern> streams,
        List<AclNamePattern> channels)
        implements ReadableStreams {
    /** Name of the user that a connection has before it logs in. */
    public static final String DEFAULT = "default";

    /** Users who may run this command can change all permissions, so they may read $users too. */
    private static final String ADMIN_COMMAND = "acl|setuser";

    public User {
        passwords = List.copyOf(passwords);
        streams = List.copyOf(streams);
        channels = List.copyOf(channels);
    }

    /** Returns a new, disabled user without command or stream permissions. */
    static User blank(String name) {
        return new User(
                name,
                /* isOn= */ false,
                /* needsNoPassword= */ false,
                List.of(),
                CommandPermissions.NONE,
                List.of(),
                List.of(AclNamePattern.ALL));
    }

    /** Returns the initial default user, who needs no password and has all permissions. */
    static User initialDefault(AclCommandCatalog catalog) {
        return new User(
                DEFAULT,
                /* isOn= */ true,
                /* needsNoPassword= */ true,
                List.of(),
                CommandPermissions.all(catalog),
                List.of(AclNamePattern.ALL),
                List.of(AclNamePattern.ALL));
    }

    /** Returns this user with only the given password, whose weak hash is never stored. */
    User withPassword(byte[] password) {
        return withPasswords(/* noneNeeded= */ false, List.of(PasswordHash.Sha256.of(password)));
    }

    User withPasswords(boolean noneNeeded, List<PasswordHash> newPasswords) {
        return new User(name, isOn, noneNeeded, newPasswords, commands, streams, channels);
    }

    User with(CommandPermissions newCommands) {
        return new User(name, isOn, needsNoPassword, passwords, newCommands, streams, channels);
    }

    User withStreams(List<AclNamePattern> newStreams) {
        return new User(name, isOn, needsNoPassword, passwords, commands, newStreams, channels);
    }

    User withChannels(List<AclNamePattern> newChannels) {
        return new User(name, isOn, needsNoPassword, passwords, commands, streams, newChannels);
    }

    User withEnabled(boolean on) {
        return new User(name, on, needsNoPassword, passwords, commands, streams, channels);
    }

    /** Returns true if any client can log in as this user, without a password. */
    public boolean allowsPasswordlessLogin() {
        return isOn && needsNoPassword;
    }

    boolean isUnlimited() {
        return commands.allowsEverything() && isEverything(streams) && isEverything(channels);
    }

    boolean hasSamePermissionsAs(User other) {
        return ruleText(/* withPasswords= */ false)
                .equals(other.ruleText(/* withPasswords= */ false));
    }

    /** Returns true if every password that logs in as {@code earlier} also logs in as this user. */
    public boolean acceptsAllPasswordsOf(User earlier) {
        return allowsPasswordlessLogin()
                || (isOn
                        && !earlier.needsNoPassword
                        && passwordHashes().containsAll(earlier.passwordHashes()));
    }

    private static boolean isEverything(List<AclNamePattern> patterns) {
        return patterns.stream().anyMatch(AclNamePattern::isEverything);
    }

    /** Returns true if the user may run a lower-case command, such as {@code client|list}. */
    public boolean mayRun(String command) {
        return commands.allows(command);
    }

    /** Returns true if the user may read all streams, apart from {@code $users}. */
    public boolean mayReadAllStreams() {
        return streams.stream().anyMatch(pattern -> pattern.isForReading() && pattern.isAny());
    }

    public boolean mayReadAllStreamsAndUsers() {
        return mayReadAllStreams() && readsUsers();
    }

    /** A backup needs the password hashes, but a wildcard must not grant them by accident. */
    private boolean readsUsers() {
        return commands.allows(ADMIN_COMMAND)
                || (commands.allows("ecut")
                        && streams.stream()
                                .anyMatch(p ->
                                        p.isForReading()
                                                && p.text()
                                                        .equals(SystemStreams.USERS.toString())));
    }

    @Override
    public boolean mayRead(StreamId stream) {
        return mayRead(stream.utf8(), stream.lengthBytes());
    }

    /** Returns true if the user may read the stream named by the first {@code length} bytes. */
    boolean mayRead(byte[] streamId, int length) {
        return hasPattern(streamId, length, /* forWriting= */ false);
    }

    /**
     * Returns prefixes that together cover all readable streams that begin with {@code prefix}. The
     * result is sorted, and no element is a prefix of another.
     */
    @Override
    public List<byte[]> readablePrefixesUnder(byte[] prefix) {
        TreeSet<byte[]> found = new TreeSet<>(Arrays::compareUnsigned);
        for (AclNamePattern pattern : streams) {
            byte[] start = pattern.names().literalPrefix();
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

    @Override
    public boolean mayReadAllWithPrefix(byte[] prefix) {
        return streams.stream()
                .anyMatch(pattern ->
                        pattern.isForReading() && pattern.names().matchesAllWithPrefix(prefix));
    }

    /** Returns true if one of the user's read patterns matches only names with this prefix. */
    public boolean hasReadPatternUnder(byte[] prefix) {
        return streams.stream()
                .filter(AclNamePattern::isForReading)
                .map(pattern -> pattern.names().literalPrefix())
                .anyMatch(start ->
                        start.length >= prefix.length
                                && Arrays.equals(
                                        start, 0, prefix.length, prefix, 0, prefix.length));
    }

    public boolean mayAppendTo(StreamId stream) {
        return hasPattern(stream.utf8(), stream.lengthBytes(), /* forWriting= */ true);
    }

    /** Returns true if one write pattern covers all streams with this prefix. */
    public boolean mayAppendToAllWithPrefix(byte[] prefix) {
        return streams.stream()
                .anyMatch(pattern ->
                        pattern.isForWriting() && pattern.names().matchesAllWithPrefix(prefix));
    }

    private boolean hasPattern(byte[] streamId, int length, boolean forWriting) {
        for (int i = 0; i < streams.size(); i++) {
            AclNamePattern pattern = streams.get(i);
            if ((forWriting ? pattern.isForWriting() : pattern.isForReading())
                    && pattern.names().matches(streamId, length)) {
                return !UserStream.hasId(streamId, length)
                        || (forWriting ? commands.allows(ADMIN_COMMAND) : readsUsers());
            }
        }
        return false;
    }

    public boolean maySubscribeToChannel(byte[] channel) {
        return channels.stream().anyMatch(p -> p.names().matches(channel, channel.length));
    }

    /** Returns true if an ACL rule grants all channels, or exactly this channel pattern. */
    public boolean maySubscribeToPattern(String pattern) {
        return channels.stream().anyMatch(p -> p.isEverything() || p.text().equals(pattern));
    }

    public String streamAclRules() {
        return streams.stream().map(AclNamePattern::streamRule).collect(Collectors.joining(" "));
    }

    public String channelAclRules() {
        return channels.stream().map(p -> "&" + p.text()).collect(Collectors.joining(" "));
    }

    public String commandAclRules() {
        return commands.text();
    }

    public List<String> passwordHashes() {
        return passwords.stream().map(PasswordHash::text).toList();
    }

    /** Returns this user as a line of an ACL file: {@code user <name> <rule> …}. */
    public String toAclLine() {
        return "user " + name + " " + ruleText(/* withPasswords= */ true);
    }

    private String ruleText(boolean withPasswords) {
        Stream<String> hashes =
                withPasswords ? passwords.stream().map(hash -> "#" + hash.text()) : Stream.empty();
        Stream<String> open = needsNoPassword && withPasswords ? Stream.of("nopass") : Stream.of();
        Stream<String> permissions =
                Stream.of(
                        streamAclRules(),
                        channels.isEmpty() ? "resetchannels" : channelAclRules(),
                        commandAclRules());
        return Stream.of(Stream.of(isOn ? "on" : "off"), open, hashes, permissions)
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
