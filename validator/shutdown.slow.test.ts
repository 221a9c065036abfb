/** How a validator process exits: on a signal, and when it cannot serve. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { connectValidator } from "../client/connect.ts";
import { type LogLine, type ProgramProcess, startProgram } from "../lib/testing/program-process.ts";
import { sharedFolder } from "../lib/testing/temporary-folder.ts";
import { toHex } from "../protocol/codec/binary-reader-writer.ts";

const directory = sharedFolder();

/** Runs the shipped program from this code, which may change Node's servers first. */
function run(name: string, code: string) {
  const [program, config] = [join(directory, `${name}.mjs`), join(directory, `${name}.json`)];
  const imports = `import { Server } from "node:net"; import { main } from "${join(import.meta.dirname, "main.ts")}";`;
  writeFileSync(program, `${imports}\n${code}`);
  const local = { host: "127.0.0.1", port: 0 };
  const settings = { seat: "one", dataDir: join(directory, name), p2p: { listen: ["/ip4/127.0.0.1/tcp/0"] } };
  writeFileSync(config, JSON.stringify({ ...settings, rpc: local, metrics: local }));
  return startProgram([program, "--config", config]);
}

/** Makes the validator the only member of a chain. */
async function startSingleMemberChain({ logged }: ProgramProcess): Promise<void> {
  const { rpcPort } = await logged("started");
  const url = `http://127.0.0.1:${rpcPort}`;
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
function portsOf(lines: readonly LogLine[]) {
  const started = lines.find(({ event }) => event === "started");
  return {
    closed: lines.filter(({ event }) => event === "port-closed").map(({ port }) => port),
    served: [started?.["rpcPort"], started?.["metricsPort"]],
  };
}

test("graceful shutdown stops accepting calls before it closes the components that serve them", async () => {
  const validator = run("orderly", `${sayClosed} main();`);
  await startSingleMemberChain(validator);
  await validator.logged("chain-started");
  const exit = await validator.kill();
  const { closed, served } = portsOf(validator.lines);
  expect(closed.slice(0, 2)).toEqual(served);
  expect(closed.length).toBeGreaterThan(2);
  expect([exit, validator.lines.at(-1)?.["event"]]).toEqual([0, "stopped"]);
});

test("shutdown is also graceful while the chain is starting", async () => {
  const validator = run("hasty", `${sayClosed} main();`);
  await startSingleMemberChain(validator);
  const exit = await validator.kill();
  const { closed, served } = portsOf(validator.lines);
  expect(closed.slice(0, 2)).toEqual(served);
  expect([exit, validator.lines.at(-1)?.["event"]]).toEqual([0, "stopped"]);
});

test("a validator that may not listen at its port ends with 4, as when the port is taken", async () => {
  const forbid = `
Server.prototype.listen = function () {
  process.nextTick(() => this.emit("error", new Error("listen EACCES: permission denied 127.0.0.1:80")));
  return this;
};`;
  const { lines, ended } = run("forbidden", `${forbid} main();`);
  expect([await ended, lines.at(-1)?.["event"]]).toEqual([4, "address-in-use"]);
});
