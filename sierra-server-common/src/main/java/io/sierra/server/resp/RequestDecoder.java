package io.sierra.server.resp;

import io.netty.buffer.ByteBuf;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Incrementally decodes the RESP requests of one connection. No byte is scanned twice, so a request
 * that arrives byte by byte costs no more than a request that arrives whole.
 *
 * <p>A request is an array, usually of bulk strings, although all RESP3 types are accepted. Input
 * that does not start with {@code *} is an inline command, as in Redis. A well-formed request that
 * exceeds the {@link RespLimits} is discarded and returned with an {@link Arguments#rejection}.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class RequestDecoder {
    private enum State {
        REQUEST,
        /** Before an element of a request or of a nested aggregate. */
        ELEMENT,
        BODY,
        DROPPED_BODY,
        DROPPED_INLINE,
        BROKEN
    }

    private static final byte[] EMPTY = {};
    private static final Arguments NO_REQUEST = new Arguments(0);
    private static final byte[] TEXT_FORMAT = {'t', 'x', 't', ':'};
    private static final int LINE_END_LENGTH = 2;
    private static final int TLS_HANDSHAKE = 0x16;
    private static final int SHORT_DIGITS = 3;

    /** Initial allocation for a string. A declared length is not trusted until its bytes arrive. */
    private static final int INITIAL_BODY_BYTES = 16 << 10;

    /** A string's full declared length is allocated once more than 1/4 of it has arrived. */
    private static final int FULL_ALLOCATION_DIVISOR = 4;

    /** Memory that a request may use without a reservation, and the minimum reservation size. */
    private static final int STEP_BYTES = 16 << 10;

    private final RespLimits limits;
    private final RequestMemoryBudget memory;

    /** Remaining elements per nesting level. Level 0 is the request itself. */
    private final int[] remaining;

    private State state = State.REQUEST;
    private int level;

    /** Number of unread bytes that were already searched for the end of the line. */
    private int scanned;

    private Arguments request = NO_REQUEST;
    private @Nullable Arguments finished;
    private long requestBytes;

    private long grantedBytes;

    private long finishedBytes;

    private ArgumentKind bodyKind = ArgumentKind.BULK;
    private byte[] body = EMPTY;
    private int bodyLength;
    private int bodyFilled;
    private long bytesToDrop;
    private @Nullable ProtocolException cause;

    public RequestDecoder(RespLimits limits) {
        this(limits, RequestMemoryBudget.UNLIMITED);
    }

    /** Creates a decoder that rejects requests for which it cannot reserve memory. */
    public RequestDecoder(RespLimits limits, RequestMemoryBudget memory) {
        this.limits = limits;
        this.memory = memory;
        this.remaining = new int[limits.maxNestingDepth() + 1];
    }

    /**
     * Decodes the next request. The caller must pass any unread bytes again in the next call.
     *
     * @return the request, or null if more bytes are needed
     * @throws ProtocolException if the connection must be closed; every later call also throws
     */
    public @Nullable Arguments decode(ByteBuf in) throws ProtocolException {
        try {
            while (advance(in)) {
                Arguments done = finished;
                if (done != null) {
                    finished = null;
                    return done;
                }
            }
            return null;
        } catch (ProtocolException e) {
            state = State.BROKEN;
            cause = e;
            throw e;
        }
    }

    public boolean hasPartialRequest() {
        return state != State.REQUEST && state != State.BROKEN;
    }

    /** Returns the memory used by the partially decoded request, in bytes. */
    public long heldBytes() {
        if (!hasPartialRequest() || request.rejection() != null) {
            return 0;
        }
        long toCome = state == State.BODY ? (long) bodyLength - body.length : 0;
        return Arguments.heldBytes(requestBytes - toCome, request.count());
    }

    /** Returns the memory used by the most recently decoded request, in bytes. */
    public long lastRequestBytes() {
        return finishedBytes;
    }

    /** Like {@link #heldBytes}, plus the unfinished line in the caller's buffer. */
    public long partialRequestBytes() {
        return heldBytes() + scanned;
    }

    /**
     * Frees the memory of the partially decoded request. The rest of the request is discarded when
     * it arrives, and the request is then rejected for lack of memory. A short request is kept: it
     * may be a MULTI, whose commands would otherwise run one by one.
     */
    public void rejectPartialRequest() {
        if (heldBytes() > STEP_BYTES) {
            rejectForMemory(/* neededBytes= */ 0);
        } else if (state == State.REQUEST && scanned > STEP_BYTES) {
            rejectInline();
        }
    }

    /** Performs one step of the state machine. Returns false if more bytes are needed. */
    private boolean advance(ByteBuf in) throws ProtocolException {
        return switch (state) {
            case REQUEST -> readRequestStart(in);
            case ELEMENT -> readShortBulk(in) || readElement(in);
            case BODY -> readBody(in);
            case DROPPED_BODY -> dropBody(in);
            case DROPPED_INLINE -> dropInline(in);
            case BROKEN -> throw brokenBefore();
        };
    }

    private ProtocolException brokenBefore() {
        ProtocolException known = cause;
        return known == null ? ProtocolException.silent() : known;
    }

    private boolean readRequestStart(ByteBuf in) throws ProtocolException {
        if (!in.isReadable()) {
            return false;
        }
        byte first = in.getByte(in.readerIndex());
        if (first == TLS_HANDSHAKE) {
            throw ProtocolException.silent();
        }
        return first == '*' ? readArrayStart(in) : readInline(in);
    }

    private boolean readArrayStart(ByteBuf in) throws ProtocolException {
        int end = lineEnd(in, "too big mbulk count string");
        if (end < 0) {
            return false;
        }
        long count = RespLengthParser.parse(in, in.readerIndex() + 1, end);
        if (count == RespLengthParser.INVALID || count > limits.maxArrayLength()) {
            throw ProtocolException.of("invalid multibulk length");
        }
        endLine(in, end);
        if (count > 0) {
            request = new Arguments((int) count);
            requestBytes = 0;
            grantedBytes = STEP_BYTES;
            level = 0;
            remaining[0] = (int) count;
            state = State.ELEMENT;
        }
        return true;
    }

    private boolean readInline(ByteBuf in) throws ProtocolException {
        int lineFeed = find('\n', in, "too big inline request");
        if (lineFeed < 0) {
            if (mayBufferLine()) {
                return false;
            }
            rejectInline();
            return true;
        }
        byte[] line = new byte[lineFeed - in.readerIndex()];
        in.readBytes(line).skipBytes(1);
        scanned = 0;
        Arguments parsed = InlineCommandParser.parse(line);
        finished = parsed;
        finishedBytes = parsed == null ? 0 : parsed.heldBytes();
        if (finishedBytes > STEP_BYTES && !memory.tryReserve(finishedBytes, finishedBytes)) {
            finished = Arguments.rejected(memoryRejection(finishedBytes));
            finishedBytes = 0;
        }
        return true;
    }

    /** Returns true if the unfinished line may stay in the caller's buffer, which counts it. */
    private boolean mayBufferLine() {
        return scanned <= STEP_BYTES || memory.tryReserve(/* moreBytes= */ 0, scanned);
    }

    private void rejectInline() {
        request = Arguments.rejected(memoryRejection(scanned));
        scanned = 0;
        state = State.DROPPED_INLINE;
    }

    private boolean dropInline(ByteBuf in) {
        int beforeLineFeed = in.bytesBefore((byte) '\n');
        if (beforeLineFeed < 0) {
            in.skipBytes(in.readableBytes());
            return false;
        }
        in.skipBytes(beforeLineFeed + 1);
        requestDone();
        return true;
    }

    /**
     * Reads a bulk string of 1 to 999 bytes in one step; returns false unless such a string has
     * arrived whole.
     */
    private boolean readShortBulk(ByteBuf in) {
        int start = in.readerIndex();
        long head = in.readableBytes() < Long.BYTES ? 0 : in.getLongLE(start);
        if ((byte) head != '$' || (byte) (head >> Byte.SIZE) == '0') {
            return false;
        }
        int length = 0;
        int end = start + 1;
        for (head >>= Byte.SIZE;
                end - start <= SHORT_DIGITS && (byte) head >= '0' && (byte) head <= '9';
                head >>= Byte.SIZE) {
            length = 10 * length + (byte) head - '0';
            end++;
        }
        int bodyEnd = end + LINE_END_LENGTH + length;
        if ((byte) head != '\r' || length == 0 || bodyEnd + LINE_END_LENGTH > in.writerIndex()) {
            return false;
        }
        if (isKept(length) && reserve(Arguments.heldBytes(requestBytes, request.count()))) {
            byte[] text = new byte[length];
            in.getBytes(bodyEnd - length, text);
            request.add(ArgumentKind.BULK, text);
        }
        endLine(in, bodyEnd);
        elementDone();
        return true;
    }

    private boolean readElement(ByteBuf in) throws ProtocolException {
        if (!in.isReadable()) {
            return false;
        }
        byte type = in.getByte(in.readerIndex());
        if (type != '$' && "+:(_#,=!-*~>%".indexOf(type) < 0) {
            throw ProtocolException.of("expected '$', got '" + (char) (type & 0xFF) + "'");
        }
        int end = lineEnd(in, "too big bulk count string");
        if (end < 0) {
            return false;
        }
        switch (type) {
            case '$' -> beginBody(ArgumentKind.BULK, in, end);
            case '=' -> beginBody(ArgumentKind.VERBATIM, in, end);
            case '!' -> beginBody(ArgumentKind.ERROR, in, end);
            case '*' -> beginAggregate(ArgumentKind.ARRAY, 1, in, end);
            case '~' -> beginAggregate(ArgumentKind.SET, 1, in, end);
            case '>' -> beginAggregate(ArgumentKind.PUSH, 1, in, end);
            case '%' -> beginAggregate(ArgumentKind.MAP, 2, in, end);
            case ':' -> {
                if (!RespLengthParser.isNumber(in, in.readerIndex() + 1, end)) {
                    throw ProtocolException.of("invalid number");
                }
                readLine(ArgumentKind.NUMBER, in, end);
            }
            case '+' -> readLine(ArgumentKind.SIMPLE, in, end);
            case '(' -> readLine(ArgumentKind.BIG_NUMBER, in, end);
            case '_' -> readLine(ArgumentKind.NULL, in, end);
            case '#' -> readLine(ArgumentKind.BOOLEAN, in, end);
            case ',' -> readLine(ArgumentKind.DOUBLE, in, end);
            default -> readLine(ArgumentKind.ERROR, in, end);
        }
        return true;
    }

    private void readLine(ArgumentKind kind, ByteBuf in, int end) {
        int length = end - in.readerIndex() - 1;
        if (isKept(length)) {
            byte[] text = new byte[length];
            in.skipBytes(1).readBytes(text);
            request.add(kind, text);
        }
        endLine(in, end);
        elementDone();
    }

    private void beginAggregate(ArgumentKind kind, int elementsPerCount, ByteBuf in, int end)
            throws ProtocolException {
        long count = RespLengthParser.parse(in, in.readerIndex() + 1, end);
        if (count < 0 || count > limits.maxArrayLength()) {
            throw ProtocolException.of("invalid multibulk length");
        }
        if (level == limits.maxNestingDepth()) {
            throw ProtocolException.of("too deep nesting");
        }
        endLine(in, end);
        if (isKept(0)) {
            request.add(kind, EMPTY);
        }
        if (count == 0) {
            elementDone();
        } else {
            remaining[++level] = (int) count * elementsPerCount;
        }
    }

    private void beginBody(ArgumentKind kind, ByteBuf in, int end) throws ProtocolException {
        long length = RespLengthParser.parse(in, in.readerIndex() + 1, end);
        int minLength = kind == ArgumentKind.VERBATIM ? TEXT_FORMAT.length : 0;
        if (length < minLength || length > RespLimits.LARGEST_BULK_BYTES) {
            throw ProtocolException.of("invalid bulk length");
        }
        endLine(in, end);
        if (isKept((int) length)) {
            bodyKind = kind;
            body = EMPTY;
            bodyLength = (int) length;
            bodyFilled = 0;
            state = State.BODY;
        } else {
            bytesToDrop = length + LINE_END_LENGTH;
            state = State.DROPPED_BODY;
        }
    }

    /** Returns true if an element of this length is a top-level argument within the limits. */
    private boolean isKept(int lengthBytes) {
        if (level > 0 || request.rejection() != null) {
            return false;
        }
        requestBytes += lengthBytes;
        if (lengthBytes > limits.maxBulkBytes()) {
            request.reject(
                    "ERR argument of "
                            + lengthBytes
                            + " bytes is larger than the limit of "
                            + limits.maxBulkBytes());
        } else if (requestBytes > limits.maxRequestBytes()) {
            request.reject(
                    "ERR command is larger than the limit of "
                            + limits.maxRequestBytes()
                            + " bytes");
        }
        return request.rejection() == null
                && reserve(Arguments.heldBytes(requestBytes - lengthBytes, request.count() + 1));
    }

    /** Reserves memory for the request so far. Rejects the request and returns false on failure. */
    private boolean reserve(long lengthBytes) {
        if (lengthBytes <= grantedBytes) {
            return true;
        }
        long more = Math.max(lengthBytes - grantedBytes, STEP_BYTES);
        long declaredBytes = Arguments.heldBytes(requestBytes, request.count() + remaining[0]);
        long neededBytes = Math.max(lengthBytes, declaredBytes);
        if (memory.tryReserve(more, neededBytes)) {
            grantedBytes += more;
            return true;
        }
        rejectForMemory(neededBytes);
        return false;
    }

    private void rejectForMemory(long neededBytes) {
        request.reject(memoryRejection(neededBytes));
        if (state == State.BODY) {
            body = EMPTY;
            bytesToDrop = (long) bodyLength - bodyFilled + LINE_END_LENGTH;
            state = State.DROPPED_BODY;
        }
    }

    private String memoryRejection(long neededBytes) {
        return ErrorReplies.of(new Failure.MemoryFull(neededBytes, memory.limitBytes()));
    }

    private boolean readBody(ByteBuf in) {
        int available = Math.min(in.readableBytes(), bodyLength - bodyFilled);
        if (available > 0) {
            if (!growBody(bodyFilled + available)) {
                return true;
            }
            in.readBytes(body, bodyFilled, available);
            bodyFilled += available;
        }
        if (bodyFilled < bodyLength || in.readableBytes() < LINE_END_LENGTH) {
            return false;
        }
        in.skipBytes(LINE_END_LENGTH); // not validated, as in Redis
        addBody();
        body = EMPTY;
        elementDone();
        return true;
    }

    /** Grows the string buffer to at least {@code needed} bytes. Returns false if out of memory. */
    private boolean growBody(int needed) {
        if (needed <= body.length) {
            return true;
        }
        int doubled = Math.max(Math.max(needed, INITIAL_BODY_BYTES), 2 * body.length);
        boolean allocatesFully = needed > bodyLength / FULL_ALLOCATION_DIVISOR;
        int capacity = allocatesFully ? bodyLength : Math.min(doubled, bodyLength);
        if (!reserve(heldBytes() + capacity - body.length)) {
            return false;
        }
        body = Arrays.copyOf(body, capacity);
        return true;
    }

    private void addBody() {
        if (bodyKind != ArgumentKind.VERBATIM) {
            request.add(bodyKind, body);
            return;
        }
        if (!reserve(heldBytes() + body.length)) {
            return; // stripping the format prefix briefly needs a second copy
        }
        int prefix = TEXT_FORMAT.length;
        boolean isText = Arrays.equals(body, 0, prefix, TEXT_FORMAT, 0, prefix);
        request.add(
                isText ? ArgumentKind.VERBATIM : ArgumentKind.OTHER_VERBATIM,
                Arrays.copyOfRange(body, prefix, body.length));
    }

    private boolean dropBody(ByteBuf in) {
        int dropped = (int) Math.min(in.readableBytes(), bytesToDrop);
        in.skipBytes(dropped);
        bytesToDrop -= dropped;
        if (bytesToDrop > 0) {
            return false;
        }
        elementDone();
        return true;
    }

    private void elementDone() {
        state = State.ELEMENT;
        while (--remaining[level] == 0) {
            if (level == 0) {
                requestDone();
                return;
            }
            level--;
        }
    }

    private void requestDone() {
        if (request.rejection() == null && !request.kind(0).canBeCommandName()) {
            request.reject("INVALIDARG invalid type for command name");
        }
        finished = request;
        finishedBytes = heldBytes();
        request = NO_REQUEST; // an idle connection must not retain a payload or password
        state = State.REQUEST;
    }

    /** Returns the index of the carriage return once the following byte has arrived, or else -1. */
    private int lineEnd(ByteBuf in, String problemIfTooLong) throws ProtocolException {
        int end = find('\r', in, problemIfTooLong);
        if (end < 0 && !mayBufferLine()) {
            throw ProtocolException.of(problemIfTooLong); // clients send long values as bulks
        }
        return end >= 0 && end + 1 < in.writerIndex() ? end : -1;
    }

    private int find(char wanted, ByteBuf in, String problemIfTooLong) throws ProtocolException {
        int found = in.indexOf(in.readerIndex() + scanned, in.writerIndex(), (byte) wanted);
        int end = found < 0 ? in.writerIndex() : found;
        scanned = end - in.readerIndex();
        if (scanned > limits.maxInlineBytes()) {
            throw ProtocolException.of(problemIfTooLong);
        }
        return found;
    }

    private void endLine(ByteBuf in, int end) {
        in.readerIndex(end + LINE_END_LENGTH);
        scanned = 0;
    }
}
