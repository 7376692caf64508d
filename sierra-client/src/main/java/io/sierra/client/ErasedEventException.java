package io.sierra.client;

/**
 * Thrown if a decision or a command handler reads an erased event without {@linkplain
 * CommandHandler#allowErased permission}, because its state would lack a part of the history.
 * Nothing is stored, and a retry fails too.
 */
public final class ErasedEventException extends SierraException {
    private static final long serialVersionUID = 1L;

    public ErasedEventException(String stream, long version) {
        super(
                "version %d of stream %s is erased: to decide without it, use the command handler, boundary or transaction that allowErased() returns"
                        .formatted(version, stream));
    }
}
