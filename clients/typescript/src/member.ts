import { randomBytes } from "node:crypto";
import { hostname } from "node:os";
import { FIELDS_WITH_ERASED } from "./events.js";
import {
  blockArguments,
  type FeedOptions,
  filterArguments,
  type Start,
  startArguments,
} from "./feed.js";
import { explainGap, gapArguments, type GapPolicy } from "./gaps.js";
import type { Command, Reply } from "./protocol.js";
import { type Rejection, rejectionArguments } from "./rejections.js";
import type { Link } from "./transport.js";

/** The server's limit of held streams in one poll. */
export const MAX_HOLDS = 1000;
/** Only the next poll can end the hold of a stream whose handler has returned. */
const HOLDING_BLOCK_MS = 100;

/** A stream that the group must neither deliver nor move to another member. */
export interface Hold {
  partition: number;
  stream: string;
}

export interface MemberOptions extends FeedOptions {
  /** The member's name, which no other running member may have. The default is unique. */
  name?: string;
  /** Where a new group starts. The default is `"start"`, the first event. */
  start?: Start;
  /** After how many failures a new group parks an event. By default, there is no limit. */
  maxDeliveries?: number;
}

/** The result of a page, which the next poll reports. */
export interface Settlement {
  token: string;
  rejections: readonly Rejection[];
}

/** The commands of a group member. */
export class Member {
  private readonly name: string;
  private readonly selection: Command;
  private readonly maxDeliveries?: number;
  private readonly policy: GapPolicy;

  constructor(
    private readonly group: string,
    options: MemberOptions,
  ) {
    this.name = String(options.name ?? uniqueName());
    this.selection = [...startArguments(options.start), ...filterArguments(options)];
    this.maxDeliveries = options.maxDeliveries;
    this.policy = { consumer: `the group ${group}`, allowExpired: options.allowExpired };
  }

  async poll(
    connection: Link,
    count: number,
    holds: readonly Hold[],
    settlement?: Settlement,
  ): Promise<Reply[]> {
    const words = holds.flatMap(({ partition, stream }) => ["HOLD", `${partition}`, stream]);
    const waiting = blockArguments(holds.length > 0 ? HOLDING_BLOCK_MS : undefined);
    const action = [...words, "COUNT", `${count}`, ...waiting, ...FIELDS_WITH_ERASED];
    try {
      return await this.send(connection, [...action, ...gapArguments(this.policy)], settlement);
    } catch (error) {
      throw explainGap(this.policy, error);
    }
  }

  leave(connection: Link, settlement?: Settlement): Promise<Reply[]> {
    return this.send(connection, ["LEAVE"], settlement);
  }

  /** Protects the current page from timeouts. Returns false if the membership has ended. */
  async extend(connection: Link, ms: number): Promise<boolean> {
    const [reply] = await connection.send([["EGROUP", this.group, "EXTEND", this.name, `${ms}`]]);
    return Boolean(reply);
  }

  private send(connection: Link, action: Command, settlement?: Settlement): Promise<Reply[]> {
    const words: Command = ["EFEED", "GROUP", this.group, this.name];
    if (settlement) {
      words.push("ACK", settlement.token);
      for (const rejection of settlement.rejections) {
        words.push(...rejectionArguments(rejection));
      }
    }
    if (this.maxDeliveries !== undefined) words.push("MAXDELIVERIES", `${this.maxDeliveries}`);
    return connection.send([[...words, ...action, ...this.selection]]);
  }
}

function uniqueName(): string {
  return `${hostname()}-${process.pid}-${randomBytes(4).toString("hex")}`;
}
