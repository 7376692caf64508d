// Scripted nodes that describe each other as a cluster does.
import { createHmac } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { Store } from "sierradb";
import { FakeNode } from "./fake-node.mjs";

export const PASSWORD = "open-sesame";
export const EVENTS = [{ name: "Added" }];

/** Polls with pauses, because discovery takes real time. */
export async function eventually(condition) {
  while (!(await condition())) await sleep(10);
}

export class FakeCluster {
  id = "cluster-1";
  /** The fields of HELLO that describe the store. A server of 0.11.0 has none. */
  lineage = {};
  nodes = [];
  /** The leader of each partition. */
  leaders = [1];
  extraInfo = [];

  /** Each node has a `script` that overrides replies, and the `fields` of its line in INFO. */
  static async start(t, tls) {
    t.mock.method(console, "warn", () => {});
    const cluster = new FakeCluster();
    for (let index = 0; index < 3; index++) {
      const script = cluster.#scriptOf(index);
      const node = await FakeNode.start(t, script, tls);
      const fields = { state: "up", up_since_millis: 1000 + index, client_address: node.address };
      node.fields = { ...fields, tls_address: tls ? node.address : "" };
      cluster.nodes.push(Object.assign(node, { script, defaults: { ...script } }));
    }
    return cluster;
  }

  async connect(t, options, urls = this.nodes[0].url) {
    const store = await Store.connect(urls, { password: PASSWORD, ...options });
    t.after(() => store.close());
    return store;
  }

  /** Appends to a stream until a node receives such an append. */
  async awaitRoute(store, node, stream = "probe") {
    const before = node.received("EAPPEND").length;
    await eventually(async () => {
      await store.append(stream, EVENTS);
      return node.received("EAPPEND").length > before;
    });
  }

  #scriptOf(index) {
    const leaderField = () =>
      this.leaders.length === 1 && this.leaders[0] !== index ? { leader: this.leaders[0] } : {};
    const append = () => ({ stream_version: 0, ...leaderField() });
    return {
      HELLO: () => ({
        num_partitions: this.leaders.length,
        node: index,
        cluster_id: this.id,
        ...this.lineage,
      }),
      INFO: ([, section]) => (section === "cluster" ? this.#info() : undefined),
      EIDENTIFY: ([, challenge]) =>
        createHmac("sha256", this.id)
          .update(`${index} ${this.nodes[index].fields.up_since_millis} ${challenge}`)
          .digest("hex"),
      EAPPEND: append,
    };
  }

  #info() {
    const describe = ({ fields }) => Object.entries(fields).map((pair) => pair.join("="));
    return [
      ...this.nodes.map((node, index) => `cluster_node_${index}:${describe(node)}`),
      ...this.leaders.map((leader, id) => `cluster_partition_${id}:leader=${leader},term=1`),
      ...this.extraInfo,
    ].join("\r\n");
  }
}
