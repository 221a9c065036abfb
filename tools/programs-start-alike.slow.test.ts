/** Every program, as a real process, answers the same situation in the same way (docs/reference/configuration.md). */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { describe, expect, onTestFinished, test } from "vitest";
import { listen } from "../lib/net/listen-host.ts";
import { findFreePort } from "../lib/testing/free-port.ts";
import { runProcess } from "../lib/testing/run-process.ts";
import { sharedFolder } from "../lib/testing/temporary-folder.ts";
import { encodeGenesis } from "../protocol/ledger/state/genesis.ts";
import { testGenesis } from "../protocol/ledger/testing/chain.ts";
import { memberNamed } from "../protocol/ledger/testing/signed-chain.ts";

const directory = sharedFolder();
const env = { NODE_COMPILE_CACHE: join(directory, "cache"), ...process.env };
const newPath = () => join(directory, randomUUID());

function fileWith(content: string | object): string {
  const path = newPath();
  writeFileSync(path, typeof content === "string" ? content : JSON.stringify(content));
  return path;
}

const host = "127.0.0.1";
/** Nothing listens here: a server starts and stops without its peers. */
const absent = `https://${host}:1`;
const secret = "ec7e".repeat(16);
const absentTls = { cert: "absent.pem", key: "absent.pem", ca: "absent.pem" };
const members = [0, 1, 2, 3].map((i) => memberNamed(`seat-${i}`, i));
const genesis = Buffer.from(encodeGenesis(testGenesis({ members }).genesis)).toString();

interface Program {
  readonly folder: string;
  /** Returns the arguments that name its file. Default: `--config FILE`. */
  readonly args?: (file: string, port: number) => readonly string[];
  /** Returns a valid file with the probes on this port. A job has none. */
  readonly valid?: (port: number) => string | object;
  readonly hasProbes?: false;
  /** Fields that name a file which is read at the start, and is absent. */
  readonly unreadable?: readonly object[];
}

const programs: readonly Program[] = [
  {
    folder: "validator",
    unreadable: [{ genesis: "absent.json" }],
    valid: (port) => ({
      seat: "one",
      dataDir: newPath(),
      p2p: { listen: [`/ip4/${host}/tcp/0`] },
      rpc: { host, port: 0 },
      metrics: { host, port },
    }),
  },
  {
    folder: "gateway",
    unreadable: [{ institutions: [{ bic: "QSWADEFF", keyFile: "absent.key" }] }, { validatorTls: absentTls }],
    valid: (port) => ({
      listen: { port: 0 },
      metrics: { port },
      validators: [{ seat: "one", url: absent }],
      institutions: [{ bic: "QSWADEFF", keyFile: fileWith(secret) }],
      dataDir: newPath(),
    }),
  },
  {
    folder: "archive/archiver",
    unreadable: [{ tls: absentTls }],
    valid: (healthPort) => ({
      genesis,
      validators: [],
      healthPort,
      destination: { directory: newPath() },
      keys: { directory: newPath() },
    }),
  },
  {
    folder: "exporter",
    valid: (port) => ({
      name: "one",
      genesis,
      sources: [],
      listen: { host, port },
      postgres: { secretFolder: directory },
    }),
  },
  {
    folder: "netting",
    unreadable: [{ key: "absent.key" }, { key: secret }],
    valid: (metricsPort) => ({
      group: "retail",
      key: fileWith(secret),
      dataDir: newPath(),
      listen: { host, port: 0 },
      metricsPort,
      validators: [],
    }),
  },
  {
    folder: "operator",
    args: (file, port) => ["--image", "test", "--kubeconfig", file, "--health-address", `${host}:${port}`],
    valid: () => ({
      "current-context": "one",
      contexts: [{ name: "one", context: { cluster: "one", user: "one" } }],
      clusters: [{ name: "one", cluster: { server: absent } }],
      users: [{ name: "one", user: { token: secret } }],
    }),
  },
  {
    folder: "exporter/fabric/chaincode",
    args: (file, port) => ["--id=one", "--writers=One", "--plaintext", "--genesis", file, `--listen=${host}:${port}`],
    valid: () => genesis,
    hasProbes: false,
  },
  { folder: "archive/checkpoint", args: (file) => ["list", "--config", file] },
];

describe.each(programs)("$folder", (program) => {
  const { folder, args = (file) => ["--config", file], valid, hasProbes = true, unreadable = [] } = program;
  const main = join(import.meta.dirname, "..", folder, "main.ts");
  const run = (given: readonly string[]) => runProcess(process.execPath, [main, ...given], { env });

  async function refusalOf(given: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await run(given);
    expect({ code, stdout }, stderr).toEqual({ code: 2, stdout: "" });
    expect(stderr).not.toMatch(/^\s+at /m);
    return stderr;
  }

  test("--help prints its usage and exit codes", async () => {
    expect(await run(["--help"])).toMatchObject({ code: 0, stdout: expect.stringMatching(/^Usage: .*Exit codes:/s) });
  });

  test("an unknown option or a missing file is named, with code 2", async () => {
    expect(await refusalOf([...args("absent.json", 0), "--colour"])).toMatch(/unknown option '--colour'/i);
    expect(await refusalOf(args("absent.json", 0))).toContain("absent.json");
  });

  test("an invalid file ends it with code 2, and is not quoted", async () => {
    for (const content of [{ token: secret }, `{"token": ${secret}`])
      expect(await refusalOf(args(fileWith(content), 0))).not.toContain(secret.slice(0, 8));
  });

  if (!valid) return;

  test.for(unreadable)("a named file that cannot be read ends it with code 2: %#", async (fields) => {
    const { code, stdout, stderr } = await run(args(fileWith({ ...(valid(0) as object), ...fields }), 0));
    expect({ code, stderr }, stdout).toEqual({ code: 2, stderr: expect.stringMatching(/absent\.|not the key/) });
    expect(stdout + stderr).not.toContain(secret);
  });

  test("a port in use ends it with code 4", async () => {
    await using holder = createServer();
    const port = await listen(holder, { host, port: 0 });
    const ended = await run(args(fileWith(valid(port)), port));
    expect(ended, ended.stderr).toMatchObject({ code: 4, stdout: expect.stringContaining('"event":"address-in-use"') });
  });

  test("it serves until SIGTERM, and ends with code 0", async () => {
    const port = await findFreePort();
    const child = spawn(process.execPath, [main, ...args(fileWith(valid(port)), port)], { env });
    onTestFinished(() => void child.kill("SIGKILL"));
    const ended = once(child, "close");
    const events: string[] = [];
    for await (const line of createInterface(child.stdout)) {
      expect(line).not.toContain(secret);
      const { level, event } = JSON.parse(line);
      events.push(`${level} ${event}`);
      if (event !== "started") continue;
      if (hasProbes) await expectProbes(`http://${host}:${port}`);
      child.kill("SIGTERM");
    }
    expect(await ended, events.join()).toEqual([0, null]);
    expect(events).toContain("info stopping");
    expect(events.at(-1)).toBe("info stopped");
  });
});

async function expectProbes(base: string): Promise<void> {
  expect(await (await fetch(`${base}/healthz`)).text()).toBe("ok\n");
  expect((await fetch(`${base}/readyz`)).status).toBeOneOf([200, 503]);
  expect(await (await fetch(`${base}/metrics`)).text()).toMatch(/^# HELP /);
  expect((await fetch(`${base}//`)).status).toBe(404);
  expect((await fetch(`${base}/metrics`, { method: "POST" })).status).toBe(405);
}
