import { Call } from "./call.js";
import type { Channel } from "./channel.js";
import { hasCode, RetryTimeoutError, SierraError } from "./errors.js";
import { field, type Reply } from "./protocol.js";
import { onAbort, sleep } from "./signals.js";

const LOOKUP_TIMEOUT_MS = 5000;
const CHECK_INTERVAL_MS = 2000;
/** After this time without members, a newer release counts as withdrawn, and not as restarting. */
const DESERTED_MS = 600_000;

interface GroupInfo {
  filterVersion: number;
  members: number;
  /** 0 if the group has no limit. */
  maxDeliveries: number;
  backoffMs: number;
}

/** Compares a consumer group's settings with a worker's, without joining the group. */
export class Group {
  constructor(
    private readonly name: string,
    private readonly channel: Channel,
    private readonly filterVersion: number,
    private readonly stop: AbortSignal,
  ) {}

  /** Returns whether a poll has failed because the group has a newer filter. */
  hasSuperseded(error: unknown): boolean {
    const match = hasCode(error, "ERR") && /FILTERVERSION above (\d+)$/.exec(error.message);
    return match ? Number(match[1]) > this.filterVersion : false;
  }

  /** Waits until a superseded worker may poll again, or stops. */
  async awaitRollback(): Promise<void> {
    this.warn(
      `has superseded filter version ${this.filterVersion}. This worker waits for a rollback, ` +
        "or until the group has had no members for ten minutes",
    );
    let activeAt = performance.now();
    let hasReportedFailure = false;
    for (;;) {
      await sleep(CHECK_INTERVAL_MS, this.stop);
      const info = await this.lookUp();
      if (this.stop.aborted) return;
      if (info instanceof SierraError) {
        if (!hasReportedFailure) this.warn(`cannot be checked for a rollback: ${info.message}`);
        hasReportedFailure = true;
        activeAt = performance.now();
        continue;
      }
      if (!info || info.filterVersion <= this.filterVersion) break;
      if (info.members > 0) activeAt = performance.now();
      if (performance.now() - activeAt >= DESERTED_MS) break;
    }
    this.warn(`resumes with filter version ${this.filterVersion}`);
  }

  /** Returns false if no node has answered. */
  async checkDeliveryLimit(wanted: number): Promise<boolean> {
    const info = await this.lookUp();
    if (info instanceof RetryTimeoutError) return false;
    if (!info || info instanceof SierraError || info.maxDeliveries === wanted) return true;
    const name = /^[\w.:-]+$/.test(this.name) ? this.name : JSON.stringify(this.name);
    // Without BACKOFF, the command would reset the group's backoff.
    const remedy = `EGROUP ${name} MAXDELIVERIES ${wanted} BACKOFF ${info.backoffMs}`;
    this.warn(
      `keeps its delivery limit (${info.maxDeliveries || "none"}), although maxDeliveries is ` +
        `${wanted}. To change the limit, run: ${remedy}`,
    );
    return true;
  }

  /** Returns undefined if the group does not exist, and the error if the lookup fails. */
  private async lookUp(): Promise<GroupInfo | SierraError | undefined> {
    const call = new Call(this.channel, LOOKUP_TIMEOUT_MS);
    const unsubscribe = onAbort(this.stop, () => call.end());
    try {
      const [info] = await call.read([["EGROUP", this.name, "INFO"]]);
      return decodeInfo(info);
    } catch (error) {
      if (error instanceof SierraError) return error.code === "NOTFOUND" ? undefined : error;
      throw error;
    } finally {
      unsubscribe();
      call.end();
    }
  }

  private warn(text: string): void {
    console.warn("sierradb: the group %j %s", this.name, text);
  }
}

function decodeInfo(info: Reply): GroupInfo {
  return {
    filterVersion: Number(field(info, "filter_version")),
    members: Number(field(info, "members")),
    maxDeliveries: Number(field(info, "max_deliveries")),
    backoffMs: Number(field(info, "backoff")),
  };
}
