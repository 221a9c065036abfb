/**
 * `npm run e2e:documents`: sends documents of every shape that the schemas admit through a swarm of real processes,
 * half of them with one change. A document that libxml2 finds valid has to settle, or be refused for a reason that no
 * schema covers. Any other has to be refused with an answer that names the fault. Every answer, report and delivery has
 * to be valid itself. `--documents N` sets their number.
 */
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { startFleet } from "../../devnet/fleet.ts";
import { machineTime, within } from "../../lib/testing/machine-speed.ts";
import { parseValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import { installJudge, judge, judgeWritten } from "../schemas/judge.ts";
import { mutate } from "../schemas/mutations.ts";
import { taken } from "../schemas/packages.ts";
import { numbers } from "../schemas/random.ts";
import { changedElements } from "./changes.ts";
import { orderOf, payee, payer } from "./orders.ts";

const portBase = 25_200;
/** Documents that are sent at the same time. */
const senders = 8;
/** Time limit of an answer, ms of `machineTime`. */
const answerMs = 1_000;
const settledMs = 60_000;
/** Longest allowed turn of the gateway's event loop, ms of CPU time. */
const turnMs = 50;
/** Messages for violations of a schema: no valid document may be refused with one. */
const ofSchemas =
  /not well-formed|out of order|not admitted (here|between)|too often|its alternative|empty or longer|none of|have the form|no such (date|time)/;

interface Sent {
  readonly xml: string;
  /** Fault that libxml2 reports. */
  readonly fault: string | undefined;
  /** Names of the elements that a mutation touched. */
  readonly changed: readonly string[];
  answer: string;
  ms: number;
}

const { values } = parseArgs({ options: { documents: { type: "string", default: "10000" } } });
const root = join(import.meta.dirname, "../..");
let failed = 0;
const check = (what: string, faults: readonly string[]): void => {
  console.log(`${faults.length === 0 ? "passed" : "FAILED"}  ${what}`);
  for (const fault of faults.slice(0, 5)) console.log(`        ${fault}`);
  if (faults.length > 0) failed += 1;
};

installJudge();
const documents = write(Number(values.documents));
const directory = mkdtempSync(join(tmpdir(), "documents-"));
const manifest = parseValidatorSwarm(readFileSync(join(root, "manifests/quickstart.yaml"), "utf8"));
if (manifest.kind !== "ok") throw new Error("manifests/quickstart.yaml is not valid");
const started = await startFleet(manifest.swarm, {
  portBase,
  directory,
  programs: { gateway: join(import.meta.dirname, "metered-gateway.ts") },
  signal: new AbortController().signal,
});
if (started.kind === "failed") throw new Error(started.reason);
const { fleet } = started;
const base = fleet.view.endpoints.gateway;
try {
  const [turns = ""] = globSync(join(directory, "pods/*/quickstart-gateway-*/root/turns"));
  writeFileSync(turns, "");
  const left = documents.values();
  await Promise.all(Array.from({ length: senders }, () => send(left)));
  const accepted = documents.filter(({ answer }) => /<GrpSts>(ACTC|PART)</.test(answer)).length;
  const reports = await within(settledMs, () => "not everything has settled", feedOf(payer, "reports", accepted));
  const deliveries = await feedOf(payee, "feed", 0);
  judgeAnswers(new Map(reports.map((xml) => [originalOf(xml), xml])));
  const outputs = [...documents.map(({ answer }) => answer), ...reports, ...deliveries];
  for (const [message, written] of Map.groupBy(outputs, (xml) => /xsd:([^"]+)"/.exec(xml)?.[1] ?? "none"))
    check(`${written.length} of what the gateway wrote are valid ${message}`, judgeWritten(message, written));
  const slowest = Math.max(...documents.map(({ ms }) => ms));
  check(`the slowest answer took ${slowest.toFixed(0)} ms`, slowest < answerMs ? [] : [`${answerMs} ms at most`]);
  // The first second includes the start. Because other load can inflate CPU times, one second above the limit is
  // tolerated.
  const seconds = readFileSync(turns, "utf8").split("\n").slice(1).map(Number);
  const [longest = 0, next = 0] = seconds.sort((one, other) => other - one);
  check(
    `the gateway's longest turn took ${longest.toFixed(0)} ms, that of any other second ${next.toFixed(0)} ms at most`,
    next < turnMs ? [] : [`${turnMs} ms at most`],
  );
} finally {
  await fleet.close();
}
if (failed === 0) rmSync(directory, { recursive: true, force: true });
else console.log(`logs: ${directory}`);
console.log(`${failed === 0 ? "everything" : "not everything"} holds`);
process.exit(failed === 0 ? 0 : 1);

/** Writes the same number of documents for each version. */
function write(count: number): readonly Sent[] {
  const messages = taken.filter((name) => name.startsWith("pacs."));
  const day = new Date().toISOString().slice(0, 10);
  return messages.flatMap((message, version) => {
    const random = numbers(version + 1);
    const written = Array.from({ length: Math.ceil(count / messages.length) }, (_, at) => {
      const order = orderOf(message, random, version * count + at, day);
      const xml = at % 2 === 0 ? order : mutate(order, random);
      return { xml, changed: changedElements(order, xml) };
    });
    const faults = judge(
      message,
      written.map(({ xml }) => xml),
    );
    return written.map((each, at) => ({ ...each, fault: faults[at], answer: "", ms: 0 }));
  });
}

async function send(left: Iterator<Sent>): Promise<void> {
  const headers = { "x-institution": payer, "content-type": "application/xml" };
  for (let next = left.next(); !next.done; next = left.next()) {
    const start = machineTime();
    const answer = await fetch(`${base}/iso20022`, { method: "POST", headers, body: next.value.xml });
    next.value.answer = await answer.text();
    next.value.ms = machineTime() - start;
  }
}

/** The documents of a feed, once there are that many. */
async function feedOf(bic: string, feed: "feed" | "reports", count: number): Promise<readonly string[]> {
  const entries: string[] = [];
  for (let from = "0", isWhole = false; !isWhole; ) {
    const url = `${base}/institutions/${bic}/${feed}?limit=1000&from=${from}&wait=${entries.length < count ? 5 : 0}`;
    const answer = await fetch(url, { headers: { "x-institution": bic } });
    const lines = (await answer.text())
      .split("\n")
      .filter(Boolean)
      .map((line) => JSON.parse(line));
    entries.push(...lines.map(({ xml }) => xml));
    from = lines.at(-1)?.cursor ?? from;
    isWhole = lines.length === 0 && entries.length >= count;
  }
  return entries;
}

function judgeAnswers(reports: ReadonlyMap<string, string>): void {
  const valid = documents.filter(({ fault }) => fault === undefined);
  const lastOf = ({ answer }: Sent) => reports.get(originalOf(answer)) ?? answer;
  const others = valid.filter((one) => !lastOf(one).includes("<TxSts>ACSC<"));
  check(
    `${valid.length} valid documents: all settled but ${others.length}, which other rules than the schemas' refuse`,
    others
      .filter((one) => one.changed.length === 0 || !lastOf(one).includes("RJCT") || ofSchemas.test(lastOf(one)))
      .map((one) => `${lastOf(one)}\n${one.xml}`),
  );
  const invalid = documents.filter(({ fault }) => fault !== undefined);
  check(
    `${invalid.length} invalid documents: each answer names the fault`,
    invalid.filter((one) => !isNamed(one)).map(({ xml, answer, fault }) => `${fault}\n${answer}\n${xml}`),
  );
}

/** The id of the message that a report is about. */
function originalOf(report: string): string {
  return /<OrgnlMsgId>([^<]*)/.exec(report)?.[1] ?? "";
}

/** Whether one of the last two elements of a path in the answer was changed. */
function isNamed({ answer, changed, fault = "" }: Sent): boolean {
  if (!/<(Tx|Grp)Sts>RJCT</.test(answer)) return false;
  if (/^(parser|namespace) error/.test(fault)) return answer.includes("<Cd>FF01<");
  const paths = [...answer.matchAll(/<AddtlInf>([^:]+):/g)].map(([, path = ""]) => path.replace(/\/@.*|\[\d+\]/g, ""));
  return paths.some((path) =>
    path
      .split("/")
      .slice(-2)
      .some((name) => changed.includes(name)),
  );
}
