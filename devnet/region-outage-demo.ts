/** `npm start -- --demo`: submits payments continuously while one region goes down and returns, again and again. */
import { randomInt, randomUUID } from "node:crypto";
import { submitFile } from "../cli/client/gateway-client.ts";
import type { LiveStats } from "../cli/live/live-stats.ts";
import { green, red, yellow } from "../cli/output/terminal-formatting.ts";
import { sleep } from "../lib/async/sleep.ts";
import type { ValidatorSwarm } from "../operator/api/validator-swarm.ts";
import { computeThresholds } from "../protocol/consensus/voting-power.ts";
import type { EmbeddedCluster } from "./embedded-cluster.ts";
import { killAndHold } from "./kill-and-hold.ts";
import { kubeletLayout } from "./kubelet/directory-layout.ts";
import type { SwarmView } from "./live-swarm-state.ts";
import { pidFilePath } from "./pid-files.ts";

const paymentIntervalMs = 100;
/** Further payments are skipped while this many await their outcome. */
const maxInFlight = 100;
const settleTimeoutMs = 60_000;
const firstOutageAfterMs = 10_000;
const outageMs = 15_000;
const betweenOutagesMs = 45_000;

export interface DemoPlan {
  readonly kind: "plan";
  /** The region that is taken down. */
  readonly region: string;
  readonly currency: string;
  /** BICs. Each bank pays the next one in a ring, so that balances do not drain. */
  readonly banks: readonly string[];
}

/** Chooses the region and the banks, or explains why this swarm cannot run the demo. */
export function planDemo({
  spec,
}: ValidatorSwarm): DemoPlan | { readonly kind: "impossible"; readonly reason: string } {
  const impossible = (need: string) => ({ kind: "impossible", reason: `--demo needs ${need}.` }) as const;
  if (spec.gateway.replicas === 0 && !spec.gateway.groups) return impossible("a gateway");
  const { fault } = computeThresholds(
    spec.regions.map(({ weight }) => ({ power: weight })),
    spec.faultModel,
  );
  // A residency zone may need all of its regions to sign.
  const region = spec.regions.find(({ weight, zones = [] }) => weight > 0 && weight <= fault && zones.length === 0);
  if (!region) return impossible(`a region outside residency zones with a voting power of at most ${fault}`);
  const funded = spec.genesis.accounts.filter(({ balance }) => Number(balance) > 0);
  for (const [currency, accounts] of Map.groupBy(funded, (account) => account.currency))
    if (accounts.length > 1)
      return { kind: "plan", region: region.name, currency, banks: accounts.map(({ institution }) => institution) };
  return impossible("two banks with funded accounts in the same currency");
}

export interface DemoOptions {
  readonly plan: DemoPlan;
  readonly cluster: Pick<EmbeddedCluster, "directory" | "namespace">;
  readonly view: SwarmView;
  readonly live: LiveStats;
  readonly progress: (line: string) => void;
  readonly signal: AbortSignal;
}

interface Totals {
  settled: number;
  /** Payments that were rejected, or whose outcome is unknown. */
  unconfirmed: number;
}

/** Runs until the signal aborts. */
export async function runDemo(options: DemoOptions): Promise<void> {
  const totals: Totals = { settled: 0, unconfirmed: 0 };
  await Promise.all([submitPayments(options, totals), repeatOutages(options, totals)]);
}

async function repeatOutages({ plan: { region }, cluster, view, live, progress, signal }: DemoOptions, totals: Totals) {
  const { run } = kubeletLayout(cluster.directory);
  const hasRecovered = () => {
    const { votingPower, totalPower, degradedRegions } = live.stats();
    return votingPower === totalPower && degradedRegions.length === 0;
  };
  const stopped = new Promise((resolve) => signal.addEventListener("abort", resolve, { once: true }));
  progress(
    `demo: ${1_000 / paymentIntervalMs} payments a second; ${region} goes down in ${firstOutageAfterMs / 1_000} s`,
  );
  await sleep(firstOutageAfterMs, signal);
  while (!signal.aborted) {
    const seats = view.endpoints.seats.filter((seat) => seat.region === region);
    const pidFiles = seats.map(({ identity }) => pidFilePath(run, `${cluster.namespace}.${identity}`));
    const revive = killAndHold(run, pidFiles);
    const before = totals.settled;
    progress(yellow(`demo: ${region} is down for ${outageMs / 1_000} s: its validators are killed on purpose`));
    await sleep(outageMs, signal);
    revive();
    if (signal.aborted) return;
    progress(`demo: ${totals.settled - before} payments settled without ${region}, which now restarts`);
    await Promise.race([view.state.waitUntil(hasRecovered), stopped]);
    if (signal.aborted) return;
    const colour = totals.unconfirmed === 0 ? green : red;
    progress(
      colour(`demo: ${region} is back; ${totals.settled} payments settled, ${totals.unconfirmed} rejected or unknown`),
    );
    await sleep(betweenOutagesMs, signal);
  }
}

async function submitPayments({ plan: { banks, currency }, view, signal }: DemoOptions, totals: Totals) {
  const settlePayment = async (debtor: string, creditor: string) => {
    const gateway = view.gatewayOf(debtor);
    const file = buildPayment(debtor, creditor, currency);
    const submission = await submitFile(gateway, debtor, file, { timeoutMs: settleTimeoutMs });
    return submission.kind === "accepted" && submission.status.status === "ACSC";
  };
  for (let sent = 0; !signal.aborted; await sleep(paymentIntervalMs, signal)) {
    if (sent - totals.settled - totals.unconfirmed >= maxInFlight) continue;
    const outcome = settlePayment(banks[sent % banks.length]!, banks[++sent % banks.length]!);
    void outcome.then((settled) => totals[settled ? "settled" : "unconfirmed"]++);
  }
}

export function buildPayment(debtor: string, creditor: string, currency: string): Uint8Array {
  const uetr = randomUUID();
  const id = uetr.replaceAll("-", "");
  const now = new Date().toISOString();
  const agent = (bic: string) => `<FinInstnId><BICFI>${bic}</BICFI></FinInstnId>`;
  return Buffer.from(`<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.008.001.08"><FIToFICstmrCdtTrf>
<GrpHdr><MsgId>${id}</MsgId><CreDtTm>${now}</CreDtTm><NbOfTxs>1</NbOfTxs><SttlmInf><SttlmMtd>CLRG</SttlmMtd></SttlmInf></GrpHdr>
<CdtTrfTxInf><PmtId><EndToEndId>${id}</EndToEndId><UETR>${uetr}</UETR></PmtId>
<IntrBkSttlmAmt Ccy="${currency}">${randomInt(1, 80)}</IntrBkSttlmAmt><IntrBkSttlmDt>${now.slice(0, 10)}</IntrBkSttlmDt>
<ChrgBr>SHAR</ChrgBr><Dbtr><Nm>Demo Payer</Nm></Dbtr><DbtrAgt>${agent(debtor)}</DbtrAgt>
<CdtrAgt>${agent(creditor)}</CdtrAgt><Cdtr><Nm>Demo Payee</Nm></Cdtr></CdtTrfTxInf></FIToFICstmrCdtTrf></Document>`);
}
