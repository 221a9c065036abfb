/** How a validator process exits: on a signal, and when it cannot serve. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, test } from "vitest";
import { connectValidator } from "../client/connect.ts";
import { sharedFolder } from "../lib/testing/temporary-folder.ts";
import { toHex } from "../protocol/codec/binary-reader-writer.ts";

const directory = sharedFolder();

type Line = Readonly<Record<string, unknown>>;

/**
 * Runs the shipped program from this code, which may change Node's servers first. Resolves to its log and its exit code
 * once it has ended.
 */
async function run(name: string, code: string, onLine: (line: Line, child: ChildProcess) => unknown = () => {}) {
  const [program, config] = [join(directory, `${name}.mjs`), join(directory, `${name}.json`)];
  const imports = `import { Server } from "node:net"; import { main } from "${join(import.meta.dirname, "main.ts")}";`;
  writeFileSync(program, `${imports}\n${code}`);
  const local = { host: "127.0.0.1", port: 0 };
  const settings = { seat: "one", dataDir: join(directory, name), p2p: { listen: ["/ip4/127.0.0.1/tcp/0"] } };
  writeFileSync(config, JSON.stringify({ ...settings, rpc: local, metrics: local }));
  const child = spawn(process.execPath, [program, "--config", config], { stdio: ["ignore", "pipe", "ignore"] });
  const lines: Line[] = [];
  createInterface(child.stdout).on("line", (text) => {
    const line: Line = JSON.parse(text);
    lines.push(line);
    onLine(line, child);
  });
  const [exit] = await once(child, "close");
  return { lines, exit };
}

/** Makes the validator at this port the only member of a chain. */
async function startSingleMemberChain(port: unknown): Promise<void> {
  const url = `http://127.0.0.1:${port}`;
  const { admin, close } = connectValidator(url);
  const { blsKey, peerKey, proofOfPossession } = await admin.getIdentity({});
  const keys = { blsKey: toHex(blsKey), peerKey: toHex(peerKey), proofOfPossession: toHex(proofOfPossession) };
  const members = [{ id: "one", power: 1, region: "home", ...keys }];
  const governance = { threshold: 1, keys: [keys.peerKey] };
  const document = { chainName: "test", time: Date.now(), members, governance };
  await admin.provideGenesis({ genesis: Buffer.from(JSON.stringify(document)) });
  close();
}

/** Makes the program log the ports that it closes. */
const sayClosed = `
const { close } = Server.prototype;
Server.prototype.close = function (...given) {
  console.log(JSON.stringify({ event: "port-closed", port: this.address()?.port }));
  return close.apply(this, given);
};`;

/** Returns the ports that were closed, in their order, and those that calls and probes came to. */
function portsOf(lines: readonly Line[]) {
  const started = lines.find(({ event }) => event === "started");
  return {
    closed: lines.filter(({ event }) => event === "port-closed").map(({ port }) => port),
    served: [started?.["rpcPort"], started?.["metricsPort"]],
  };
}

test("graceful shutdown stops accepting calls before it closes the components that serve them", async () => {
  const { lines, exit } = await run("orderly", `${sayClosed} main();`, ({ event, rpcPort }, child) => {
    if (event === "started") return startSingleMemberChain(rpcPort);
    return event === "chain-started" && child.kill();
  });
  const { closed, served } = portsOf(lines);
  expect(closed.slice(0, 2)).toEqual(served);
  expect(closed.length).toBeGreaterThan(2);
  expect([exit, lines.at(-1)?.["event"]]).toEqual([0, "stopped"]);
});

test("shutdown is also graceful while the chain is starting", async () => {
  const { lines, exit } = await run("hasty", `${sayClosed} main();`, ({ event, rpcPort }, child) =>
    event === "started" ? startSingleMemberChain(rpcPort).then(() => child.kill()) : undefined,
  );
  const { closed, served } = portsOf(lines);
  expect(closed.slice(0, 2)).toEqual(served);
  expect([exit, lines.at(-1)?.["event"]]).toEqual([0, "stopped"]);
});

test("a validator that may not listen at its port ends with 4, as when the port is taken", async () => {
  const forbid = `
Server.prototype.listen = function () {
  process.nextTick(() => this.emit("error", new Error("listen EACCES: permission denied 127.0.0.1:80")));
  return this;
};`;
  const { lines, exit } = await run("forbidden", `${forbid} main();`);
  expect([exit, lines.at(-1)?.["event"]]).toEqual([4, "address-in-use"]);
});
