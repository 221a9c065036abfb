/** A short soak in four stretches: killed, interrupted, completed, and with a double payment and a leak planted from outside. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { runInProcess } from "../../chaos/devnet/inspector-code-injection.ts";
import { openDatabase } from "../../chaos/soak/record/database.ts";
import { RunRecord } from "../../chaos/soak/record/run-record.ts";
import { exitCodes } from "../../cli/output/exit-codes.ts";
import { pidFilePath, readLivePid } from "../../devnet/pid-files.ts";
import { runProcess } from "../../lib/testing/run-process.ts";
import { parseValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import { openBank } from "../../testkit/bank/bank.ts";
import { centsOf } from "../../testkit/bank/own-books.ts";
import { assertAccessible, openBrowser, openPage } from "../../testkit/browser.ts";
import { scenario, step, useLogDirectory } from "../../testkit/scenario.ts";
import { stockholm } from "../../testkit/swarm/manifests.ts";
import { newTransfer, writeTransfers } from "../../testkit/swarm/operations.ts";
import { eventually } from "../../testkit/wait.ts";

const directory = useLogDirectory("soak-");
const program = join(import.meta.dirname, "../../chaos/soak/main.ts");

function startSoak(flags: string) {
  const args = [program, "--directory", directory, ...flags.split(" ")];
  const child = spawn(process.execPath, args, {
    env: { ...process.env, KUBECONFIG: "" },
    stdio: ["ignore", "pipe", "inherit"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  let output = "";
  child.stdout.on("data", (bytes) => {
    output += bytes;
    process.stdout.write(bytes);
  });
  const ended = once(child, "close").then(([code]) => ({ code, output }));
  async function printed(pattern: RegExp): Promise<void> {
    while (!pattern.test(output))
      if (!Array.isArray(await Promise.race([once(child.stdout, "data"), ended]))) expect(output).toMatch(pattern);
  }
  return { child, ended, printed };
}

function readRun() {
  using database = openDatabase(join(directory, "soak.sqlite"));
  const record = new RunRecord(database, () => {});
  return {
    ...record.summary(),
    totalMs: record.now(),
    chainId: record.get("chainId"),
    portBase: record.get("portBase"),
  };
}

const longerBy = (seconds: number) => `--for ${Math.ceil(readRun().totalMs / 1_000) + seconds}s`;
const checksThat = (state: string, output: string) => [
  ...new Set(output.match(new RegExp(`(?<=^${state} +)\\w+`, "gm"))),
];

const resumed = step("a soak goes on after kill -9 and Ctrl-C, and is too short to pass", async () => {
  const killed = startSoak("--for 4m --faults kill-gateway,partition --pause 4s");
  await killed.printed(/kill-gateway happened/);
  await killed.printed(/partition happened/);
  killed.child.kill("SIGKILL");
  await killed.ended;
  const first = readRun();

  const interrupted = startSoak("--for 1h");
  await interrupted.printed(/stretch 2 has begun/);
  interrupted.child.kill("SIGINT");
  const halfway = await interrupted.ended;
  expect([halfway.code, checksThat("unknown", halfway.output)]).toEqual([
    exitCodes.inconclusive,
    expect.arrayContaining(["time", "books"]),
  ]);

  const { code, output } = await startSoak(`${longerBy(45)} --rate 8 --pause 20s`).ended;
  expect([code, checksThat("failed", output), checksThat("unknown", output)]).toEqual([
    exitCodes.inconclusive,
    [],
    ["memory", "open"],
  ]);
  const last = readRun();
  expect([last.chainId, last.stretches.length, last.stretches[0]]).toEqual([first.chainId, 3, first.stretches[0]]);
  expect(new Set(last.series.files.map(({ program }) => program))).toEqual(new Set(last.plan.programs));
  return `${last.audit?.entries} entries`;
});

scenario("its page draws five plots, and loads nothing", async () => {
  await resumed();
  await using browser = await openBrowser();
  const { page, errors } = await openPage(browser, pathToFileURL(join(directory, "index.html")).href);
  await expect.poll(() => page.locator("canvas").count()).toBe(5);
  await assertAccessible(page);
  // A file has no origin, so the page itself counts as an external request.
  expect(errors.filter((error) => !error.endsWith("/index.html"))).toEqual([]);
});

/** Pays one of Stockholm's payments again under new ids, as a faulty gateway could. Returns the copy's UETR. */
async function payAgain(port: number): Promise<string> {
  const file = (name: string) => readFileSync(join(directory, "devnet/tls", stockholm, name));
  const tls = { ca: file("ca.crt"), cert: file("tls.crt"), key: file("tls.key") };
  using bank = openBank({ bic: stockholm, tls, gateways: () => [`https://localhost:${port}`] });
  const paid = await eventually(async () => {
    const [newest] = (await bank.get("/payments?direction=sent&type=pacs.008&status=ACSC")).payments;
    expect(newest).toBeDefined();
    return newest;
  });
  const copy = { ...newTransfer(stockholm, centsOf(paid.amount)), to: paid.to };
  const [{ businessDate }] = await bank.accounts();
  expect((await bank.post(writeTransfers([copy], Date.now(), businessDate))).body).toContain("ACSC");
  return copy.uetr;
}

function leak(): void {
  const kept: unknown[] = [];
  const open = () => process.getBuiltinModule("node:fs").openSync("/dev/null", "r");
  // It must outpace the memory and the connections that a gateway gives back when the banks stop for the audit.
  setInterval(() => kept.push(Buffer.alloc(2 ** 20, 1), open(), open()), 200);
}

scenario("a double payment fails the books, and a leak fails memory and open files", async () => {
  await resumed();
  const port = readRun().portBase!;
  const soak = startSoak(`${longerBy(30)} --faults partition --pause 1h --growth-window 30s --max-stall 40s`);
  await soak.printed(/stretch 4 has begun/);
  const uetr = await payAgain(port);
  await runInProcess(readLivePid(pidFilePath(join(directory, "devnet/run"), "default.soak-gateway-1"))!, leak);
  const { code, output } = await soak.ended;
  expect(code).toBe(exitCodes.failed);
  expect(output).toMatch(new RegExp(`^failed +books .*${stockholm} ${uetr}: 0 cents in its own books`, "m"));
  expect(output).toMatch(/^failed +memory +keeps growing in soak-gateway-1/m);
  expect(output.match(/(?<=^failed +open files +keeps growing in )[\w-]+/gm)).toEqual(["soak-gateway-1"]);
});

test("the manifest for a cluster is a valid swarm", async () => {
  const { stdout } = await runProcess(process.execPath, [program, "--print-manifest"]);
  expect(parseValidatorSwarm(stdout)).toMatchObject({ kind: "ok" });
});
