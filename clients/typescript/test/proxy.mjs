// A TCP proxy whose open connections can fall silent.
import { once } from "node:events";
import { connect, createServer } from "node:net";

/** Returns the URL of a proxy for a server's URL, and functions that silence connections. */
export async function startProxy(t, serverUrl) {
  const url = new URL(serverUrl);
  const target = { host: url.hostname, port: Number(url.port || 5432) };
  const sockets = [];
  let isFrozen = false;
  const proxy = createServer((client) => {
    if (isFrozen) return void sockets.push(client.on("error", () => {}).resume());
    const server = connect(target);
    for (const socket of [client, server]) sockets.push(socket.setNoDelay().on("error", () => {}));
    client.pipe(server).pipe(client);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  t.after(() => {
    proxy.close();
    for (const socket of sockets) socket.destroy();
  });
  url.host = `127.0.0.1:${proxy.address().port}`;
  const silence = () => sockets.forEach((socket) => socket.unpipe().resume());
  /** Also silences the connections that are opened before the returned function is called. */
  function freeze() {
    isFrozen = true;
    silence();
    return () => (isFrozen = false);
  }
  return { url: url.href, silence, freeze };
}
