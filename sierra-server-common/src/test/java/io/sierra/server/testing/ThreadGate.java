package io.sierra.server.testing;

/** A reusable barrier that blocks threads while it is closed. Initially open. */
public final class ThreadGate {
    private boolean open = true;
    private int waiting;

    public synchronized void close() {
        open = false;
    }

    public synchronized void open() {
        open = true;
        notifyAll();
    }

    public synchronized int waiting() {
        return waiting;
    }

    public synchronized void pass() {
        waiting++;
        try {
            while (!open) {
                wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            waiting--;
        }
    }
}
