// ioredis or node-redis outlives its server. Arguments: the library, the CA's file or `-` for no TLS, and the servers' ports.
const assert = require("assert"), fs = require("fs"), { setTimeout: sleep } = require("timers/promises");
const [library, caFile, ...ports] = process.argv.slice(2);
const servers = ports.map((port) => ({ host: "localhost", port: Number(port) }));
const ca = caFile !== "-" && fs.readFileSync(caFile), login = { username: "ann", password: "secret" };

async function connect() {
  if (library === "ioredis") {
    const guarded = ca && { ...login, tls: { ca }, enableTLSForSentinelMode: true, sentinelTLS: { ca }, sentinelUsername: "ann", sentinelPassword: "secret" };
    const store = new (require("ioredis"))({ name: "leasehold", sentinels: servers, ...guarded }).on("error", () => {});
    return [store, () => store.stream.remotePort];
  }
  const options = ca ? { ...login, socket: { tls: true, ca } } : {};
  const store = require(library).createSentinel({ name: "leasehold", sentinelRootNodes: servers, nodeClientOptions: options, sentinelClientOptions: options });
  await store.on("error", () => {}).connect();
  return [store, () => store.getMasterNode().port];
}

(async () => {
  const [store, port] = await connect();
  let written = 0, failed = 0, pause = 0, last, killed;
  while (!killed) {
    let found;
    try {
      killed = await store.get("killed");
      found = Number(await store.get(library));
      await store.set(library, String(written + 1));
    } catch (error) {
      console.error(error.message);
      assert(++failed < 30);
      killed = await sleep(500);
      continue;
    }
    assert(found >= written++, "an acknowledged write is lost");
    if (!last) console.log(String(port()));
    [pause, last] = [Math.max(pause, Date.now() - (last ?? Date.now())), Date.now()];
    await sleep(20);
  }
  console.log(`${library}: ${failed} failed commands, longest pause ${(pause / 1000).toFixed(1)} s`);
  process.exit();
})();
