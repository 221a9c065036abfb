/** Three banks in the netting group "retail": its commands, its payments and its agent. */
import assert from "node:assert/strict";
import { hash, randomUUID } from "node:crypto";
import { expect } from "vitest";
import { type TestPayment, writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import type { AgentSettings } from "../../../netting/config.ts";
import { keyNamed } from "../../../protocol/ledger/testing/netting.ts";
import type { Bank } from "../../../testkit/bank/bank.ts";
import { lazy, useSwarm } from "../../../testkit/scenario.ts";
import { createAgent } from "../../../testkit/swarm/extensions.ts";
import { oneGovernor } from "../../../testkit/swarm/governance.ts";
import { agentPort, groupOf } from "../../../testkit/swarm/netting-group.ts";
import type { Pod } from "../../../testkit/swarm/pods.ts";
import type { SwarmOptions } from "../../../testkit/swarm/swarm.ts";
import { banks, threeBanks } from "../../../testkit/swarm/three-banks.ts";
import { eventually } from "../../../testkit/wait.ts";

export const writerPort = (bank: number) => agentPort + 1 + bank;
/** Each bank's, in cents. */
export const prefunding = 50_000_000_000;
export const genesis = { ...threeBanks().genesis, governance: oneGovernor };

export const payment = (to: number, amount: string) => ({ uetr: randomUUID(), creditorAgent: banks[to]!, amount });
export type Payment = ReturnType<typeof payment>;

export function fileOf(from: number, payments: readonly TestPayment[], route: "netted" | "ordinary" = "netted") {
  const file = writeFile({
    messageId: randomUUID().slice(0, 18),
    creationTime: new Date().toISOString(),
    instructingAgent: banks[from]!,
    payments: payments.map((each) => ({ debtorAgent: banks[from]!, ...each })),
  });
  return route === "netted" ? file.replace("</SttlmMtd>", "$&<ClrSys><Prtry>NG/retail</Prtry></ClrSys>") : file;
}

export const statusPath = (file: string) => `/messages/${/<MsgId>([^<]+)/.exec(file)![1]}`;

export function clientOf(bank: Bank) {
  /** Returns each payment's reason or status; without a report, the HTTP status. */
  async function outcomes(path: string, file?: string): Promise<string> {
    const { body } = await bank.send(path, { headers: { accept: "application/json" }, ...(file && { body: file }) });
    const { status, payments } = JSON.parse(body);
    const listed = payments?.map(
      (one: { status: string; reason?: { code: string } }) => one.reason?.code ?? one.status,
    );
    return listed?.join(" ") || `${status}`;
  }
  const status = ({ uetr }: TestPayment) => outcomes(`/payments/${uetr}`);
  return {
    bank,
    status,
    pay: (file: string) => outcomes("/iso20022", file),
    reaches: (one: TestPayment, wanted: string, ms?: number) =>
      eventually(async () => expect(await status(one)).toBe(wanted), ms),
    feed: async (kind: string) => (await bank.feed("netting")).filter((entry) => entry.kind === kind),
  };
}

function agentOf(pod: Pod, settings: Partial<AgentSettings>) {
  /** Lines of earlier processes. */
  let skipped = 0;
  /** Returns the running process's first such event, past or future. */
  const until = (name: string, cycle?: number) =>
    eventually(() => {
      const lines = pod.logs().slice(skipped);
      const events = lines.filter((line) => line.startsWith("{")).map((line) => JSON.parse(line));
      const found = events.find((each) => each.event === name && each.cycle === cycle);
      assert(found, `the agent does not log ${name}`);
      return found;
    }, 180_000);
  return {
    pod,
    until,
    cutOff: () => pod.signal("SIGUSR2"),
    /** Resolves once the agent has accepted that many entries that have not settled. */
    holds: (count: number, ms?: number) =>
      eventually(async () => expect(await pod.metric("swarm_netting_unsettled_payments")).toBe(count), ms),
    /** Releases the pod. By default, a cycle starts only on `cutOff`. */
    async start(cycleSeconds = 86_400) {
      settings.cycleSeconds = cycleSeconds;
      skipped = pod.logs().length;
      await pod.release();
      await until("following");
    },
  };
}

/** Gives each bank a writer of its own, as at its site. The fourth gateway is the first bank's, and the delegate. */
const separateWriters: NonNullable<SwarmOptions["configure"]> = ({ name, dataFolder }, config) => {
  const ordinal = Number(name.at(-1));
  const own = { ...config, institutions: [config.institutions[ordinal % 3]], webhookLease: undefined };
  if (ordinal === 3) return { ...own, netting: { writerUrl: `https://127.0.0.1:${writerPort(0)}` } };
  return { ...own, netting: { port: writerPort(ordinal) }, dataDir: dataFolder(), delegateKeyFile: undefined };
};

/** Shares a swarm with a prefunded group. `institutions`: of `spec.gateway`. `accounts`: as for `threeBanks`. */
export function useNettingSwarm(
  prover?: AgentSettings["prover"],
  institutions: readonly object[] = [],
  accounts: Readonly<Record<string, object>> = {},
) {
  const settings = { prover, cycleSeconds: 86_400, coSignSeconds: 5 };
  const chain = { ...genesis, accounts: threeBanks(accounts).genesis.accounts };
  const spec = { genesis: chain, gateway: { replicas: 4, institutions }, archive: null, consensus: null };
  const shared = useSwarm("quickstart", spec, {
    configure(pod, config) {
      if (pod.program === "netting") return { ...config, ...settings };
      return pod.program === "gateway" ? separateWriters(pod, config) : config;
    },
  });
  return lazy(async () => {
    const swarm = await shared();
    await swarm.objects.createSecret("retail-agent", { "agent.key": hash("sha256", "agent") });
    await createAgent(swarm, { port: agentPort });
    const group = await groupOf(swarm);
    const proofs = prover ? ` --verifying-key ${prover.keys}/verifying.key` : "";
    await group.open(keyNamed("agent").key, "1000000000.00:1000000000.00", `--notice 4${proofs}`);
    await eventually(async () => expect((await group.state()).members.filter(({ writer }) => writer)).toHaveLength(3));
    await Promise.all(banks.map((_, bank) => group.order(bank, `prefund retail ${prefunding / 100}.00`)));
    const agent = await eventually(() => {
      const [pod] = swarm.pods("netting-agent");
      assert(pod, "the agent has no pod");
      return agentOf(pod, settings);
    });
    await agent.until("following");
    const client = (ordinal: number) => clientOf(swarm.bank(banks[ordinal % 3]!).at(ordinal));
    return { swarm, group, agent, clients: [client(0), client(1), client(2)] as const, replica: client(3) };
  });
}
