/**
 * Three years pass. People do nothing until an alert names a task of docs/operations/upkeep.md, so every task is omitted
 * until its alert has fired, and a payment must settle after every jump of the date.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { expect } from "vitest";
import type { Output } from "../../../cli/output/output.ts";
import { showAnchor, updateAnchor } from "../../../cli/proofs/trust-anchor-commands.ts";
import { saveCredentials } from "../../../devnet/sites/site.ts";
import { deadlineKinds } from "../../../lib/service/deadlines.ts";
import { patientNow } from "../../../lib/testing/cpu-speed-clock.ts";
import { configMaps } from "../../../operator/kube/kinds.ts";
import { tlsSubjectOf } from "../../../operator/objects/names.ts";
import { dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { paymentFile } from "../../../testkit/bank/payments.ts";
import { lazy, scenario, step, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { govern } from "../../../testkit/swarm/governance.ts";
import { newYork, stockholm } from "../../../testkit/swarm/manifests.ts";
import { isSteady } from "../../../testkit/swarm/status.ts";
import { eventually } from "../../../testkit/wait.ts";
import { type Firing, firingAlerts } from "./alerts.ts";
import { type Chore, startWithChores, testedElsewhere } from "./chores.ts";
import { moveClocksTo, passMinute } from "./clocks.ts";

const lastDay = 3 * 365 + 1;
/** Less than an anchor's 14 days. */
const stepDays = 13;
/** Tomorrow at noon UTC, so that no payment is sent across midnight. */
const start = new Date().setUTCHours(36, 0, 0, 0);

const directory = useLogDirectory("three-years-");
const defer = useCleanup();
const anchorFile = join(directory, "anchor.json");
const started = lazy(() => startWithChores(directory, start, defer));
let today = 0;
let paid = 0;
let isAnchorScheduled = false;
/** By kind: how many days were left each time that its warning had fired. */
const notices = new Map<string, number[]>();

/** Runs a command's function in this process, which saves a second in each jump. Returns what it has printed. */
async function inProcess(command: (output: Output) => unknown): Promise<string> {
  const lines: string[] = [];
  const line = (text: string) => void lines.push(text);
  await command({ json: false, line, redraw: line, error: line, fail: (_, reason) => assert.fail(reason) });
  return lines.join("\n");
}

async function moveAnchor(): Promise<void> {
  const { swarm } = await started();
  const tls = await swarm.issue(tlsSubjectOf(swarm.name, swarm.namespace, "reader"));
  const validator = swarm.validators().map(({ url }) => url);
  const options = { ...saveCredentials(join(directory, "reader"), tls), validator };
  await inProcess((output) => updateAnchor(() => assert.fail("it needs no cluster"), anchorFile, options, output));
}

async function scrapeAlerts(): Promise<Firing[]> {
  const { swarm } = await started();
  const scrapes = new Map([
    ['job="operator"', (await swarm.cluster.metrics.scrape()).text],
    ['job="verifier"', await inProcess((output) => showAnchor(anchorFile, { metrics: true }, output))],
  ]);
  for (const pod of [...swarm.validators(), ...swarm.gateways(), ...swarm.pods("exporter")])
    scrapes.set(`swarm="${swarm.namespace}/${swarm.name}",pod="${pod.name}"`, await pod.metrics());
  return firingAlerts(directory, scrapes);
}

/** Resolves with the day's time, ms since the Unix epoch, once the gateway has a block of it. */
async function jumpTo(day: number): Promise<number> {
  const { callAs } = await started();
  today = day;
  const time = start + day * dayMs;
  await moveClocksTo(time);
  using anna = callAs("anna");
  await eventually(async () => expect(Date.parse((await anna.get("/accounts")).time)).toBeGreaterThan(time));
  return time;
}

/** Pays until the operator has reached the day. It hears of new blocks only every 16 blocks, or after ten seconds. */
async function liveOnDay(day: number): Promise<void> {
  const { swarm } = await started();
  const time = await jumpTo(day);
  const deadline = patientNow() + 60_000;
  for (;;) {
    // Stands in for the periodic reconciles of the skipped days.
    await swarm.patch({ metadata: { annotations: { "bank.example/date": new Date().toISOString() } } });
    await pay();
    const anchor = JSON.parse(await swarm.objects.read(configMaps, "quickstart-anchor", "anchor.json"));
    if (Date.parse(anchor.time) > time - 60_000 && isSteady(swarm.status()!)) break;
    assert(patientNow() < deadline, `day ${day}: ${anchor.time}, ${JSON.stringify(swarm.status()?.conditions)}`);
  }
  passMinute();
  if (isAnchorScheduled) await moveAnchor();
}

/** Stockholm's system pays a dollar, which is screened, and Anna reads the accounts. */
async function pay(): Promise<void> {
  const { callAs } = await started();
  using system = callAs("payments");
  using anna = callAs("anna");
  const response = await system.post(paymentFile(stockholm, newYork, { currency: "USD" }).xml);
  expect(response.body, `day ${today}`).toContain("ACSC");
  paid++;
  await eventually(async () => expect(await anna.balance("USD")).toBe(100 * (100_000_000 - paid)));
}

/** Does the task of every alert that fires, but for `omitted`, and returns the alerts. */
async function actOnAlerts(omitted?: Chore): Promise<Firing[]> {
  const { swarm, chores } = await started();
  const all: Record<string, () => Promise<unknown>> = {
    ...chores,
    async "trust-anchor"() {
      isAnchorScheduled = true;
      await moveAnchor();
    },
  };
  const alerts = await scrapeAlerts();
  const due = alerts.filter(({ alertname, kind }) => alertname === "RenewalDue" && kind !== omitted);
  for (const { kind, name, daysLeft } of due) {
    // The others are the operator's to renew, so they must never need a person.
    if (kind === "swarm-certificate") expect(name, `day ${today}`).toBe("quickstart-checkpoint-tls");
    // A task that had not helped would come again with fewer days left, and fail here.
    const { warnDays } = deadlineKinds[kind as Chore];
    expect(daysLeft, `${kind} on day ${today}`).toBeGreaterThan(Math.max(0, warnDays - stepDays - 1));
    notices.set(kind, [...(notices.get(kind) ?? []), Math.round(daysLeft)]);
    await all[kind]!();
  }
  // Gateways restart for these, some seconds after the spec has changed.
  const isInSpec = ({ kind }: Firing) => kind === "scheme-rules" || kind === "header-signer";
  if (due.some(isInSpec)) {
    await eventually(async () => expect((await scrapeAlerts()).filter(isInSpec)).toEqual([]));
    await swarm.waitForStatus("the new gateway is steady", isSteady);
  }
  return alerts;
}

const firstDay = step("day 0: the euro gets T2's calendar, a payment settles, and no alert fires", async () => {
  const { swarm } = await started();
  await govern(swarm, (await swarm.cli("governance", "calendar", "EUR", "--days", "t2")).stdout);
  expect(await swarm.cli("proof", "anchor", "create", anchorFile)).toMatchObject({ code: 0 });
  await liveOnDay(0);
  await eventually(async () => {
    expect(swarm.pods("exporter")).toHaveLength(1);
    expect(await scrapeAlerts()).toEqual([]);
  });
});

const years = [1, 2, 3].reduce(
  (before, year) =>
    step(`year ${year}: a payment settles after every jump, and people act only on alerts`, async () => {
      await before();
      while (today < (year * lastDay) / 3) {
        await liveOnDay(today + stepDays);
        await actOnAlerts();
      }
      return `day ${today}, ${paid} payments`;
    }),
  firstDay,
);

scenario("every task of the page has been announced by its alert", async () => {
  await years();
  expect([...notices.keys(), ...Object.keys(testedElsewhere)].sort()).toEqual(Object.keys(deadlineKinds).sort());
  return [...notices].map(([kind, days]) => `${kind} ${days.join("/")} days ahead`).join(", ");
});

scenario("the calendar of the first day still closes the euro's day at 18:00 in Frankfurt", async () => {
  await years();
  using anna = (await started()).callAs("anna");
  const { closesAt } = (await anna.accounts()).find(({ currency }: { currency: string }) => currency === "EUR");
  expect(new Date(closesAt).toLocaleTimeString("de-DE", { timeZone: "Europe/Berlin" })).toBe("18:00:00");
});

scenario("a bank that ignores the warning is paged, and only then locked out", async () => {
  await years();
  const { renewCaller, callAs } = await started();
  await renewCaller("payments", 32);
  const issued = today;
  const seen: string[][] = [];
  for (const day of [13, 26, 31]) {
    await liveOnDay(issued + day);
    const alerts = await actOnAlerts("bank-system");
    seen.push(alerts.flatMap(({ alertname, kind }) => (kind === "bank-system" ? alertname : [])).sort());
  }
  expect(seen).toEqual([[], ["RenewalDue"], ["ExpiryImminent", "RenewalDue"]]);
  await jumpTo(issued + 33);
  using system = callAs("payments");
  expect(await system.post(paymentFile(stockholm, newYork).xml)).toMatchObject({ status: 401 });
});
