/** Four validators, a writer for each of three banks, a second gateway of the first, and a group with its agent. */
import { randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect } from "vitest";
import { uuidToBytes } from "../../../gateway/iso20022/uetr.ts";
import { type TestPayment, writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { hpkePublicKey } from "../../../lib/keys/hpke.ts";
import { withScaledTimeout } from "../../../lib/testing/cpu-speed-clock.ts";
import type { AgentSettings } from "../../../netting/config.ts";
import type { ProverPaths } from "../../../netting/prover-process.ts";
import { startAgentProcess } from "../../../netting/testing/agent-process.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import {
  buildMessage,
  creditTransfer,
  messageKey,
  recordLength,
  writeRecord,
} from "../../../protocol/codec/payment-message.ts";
import type { Digest } from "../../../protocol/consensus/types.ts";
import {
  buildInstitutionTransaction,
  buildProposalTransaction,
} from "../../../protocol/ledger/governance/transaction.ts";
import { receiptOf } from "../../../protocol/ledger/payments/receipt-codes.ts";
import { decodeGroups } from "../../../protocol/netting/group.ts";
import { GetMessageResponse_State } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { banks, type Swarm, seedOf, startSwarm } from "../../faults/attacks/mtls-swarm-fixture.ts";
import { type Entry, openBank } from "../../payments/gateways/bank-client.ts";

export const bics = Object.values(banks);
/** Each bank's, in cents. */
export const prefunding = 50_000_000_000;
const group = "retail";
type Defer = (cleanup: () => unknown) => void;

/** Repeats the check until it passes. */
export async function eventually<Result>(check: () => Promise<Result>, timeoutMs = 60_000): Promise<Result> {
  let failure: unknown;
  const over = new AbortController();
  const repeat = async () => {
    for (; ; await delay(250, undefined, over))
      try {
        return await check();
      } catch (error) {
        failure = error;
      }
  };
  return withScaledTimeout(timeoutMs, () => String(failure), repeat()).finally(() => over.abort());
}

export const payment = (to: number, amount: string) => ({ uetr: randomUUID(), creditorAgent: bics[to]!, amount });

export function fileOf(from: number, payments: readonly TestPayment[], route: "netted" | "ordinary" = "netted") {
  const file = writeFile({
    messageId: randomUUID().slice(0, 18),
    creationTime: new Date().toISOString(),
    instructingAgent: bics[from]!,
    payments: payments.map((each) => ({ debtorAgent: bics[from]!, ...each })),
  });
  return route === "netted" ? file.replace("</SttlmMtd>", `$&<ClrSys><Prtry>NG/${group}</Prtry></ClrSys>`) : file;
}

/** `gateway`: its index. The last one is the first bank's second. */
function clientOf({ target, gateways }: Swarm, gateway: number, defer: Defer) {
  const bank = openBank(target.ca, Object.values(target.certificates)[gateway % 3]!, "application/json");
  defer(bank.close);
  const send = (path: string, file?: string) => bank.send(gateways[gateway]!.clients, path, file);
  /** Retries as a bank does. */
  const ask = (path: string, file?: string) =>
    eventually(async () => {
      const response = await send(path, file);
      expect([429, 503], response.body.slice(0, 300)).not.toContain(response.status);
      return response;
    });
  /** Returns each payment's reason or status; without a report, the HTTP status. */
  async function outcomes(path: string, file?: string): Promise<string> {
    const { status, payments } = JSON.parse((await ask(path, file)).body);
    const listed = payments?.map(
      (one: { status: string; reason?: { code: string } }) => one.reason?.code ?? one.status,
    );
    return listed?.join(" ") || `${status}`;
  }
  const status = ({ uetr }: TestPayment) => outcomes(`/payments/${uetr}`);
  return {
    send,
    ask,
    status,
    pay: (file: string) => outcomes("/iso20022", file),
    reaches: (one: TestPayment, wanted: string, timeoutMs?: number) =>
      eventually(async () => expect(await status(one)).toBe(wanted), timeoutMs),
    /** Yields the entries of the netting feed up to now. */
    async *feed(): AsyncGenerator<Entry & { kind: string; messageId: string }> {
      for (let from = "0"; ; ) {
        const { body } = await ask(`/institutions/${bics[gateway % 3]}/netting?limit=8&from=${from}`);
        const entries = body.split("\n").flatMap((line) => (line ? JSON.parse(line) : []));
        if (entries.length === 0) return;
        yield* entries;
        from = entries.at(-1).cursor;
      }
    },
  };
}

/** Submits an ordinary payment of the first bank, as a validator that withheld it could. Returns its receipt's name. */
async function submitWithheld(
  { validators: [validator] }: Swarm,
  one: ReturnType<typeof payment>,
  fencingToken: number,
) {
  const { chainId, expiryWindow } = await validator!.getDirectory({});
  const [uetr, record] = [uuidToBytes(one.uetr), new Uint8Array(recordLength)];
  const valueDate = Number(new Date().toISOString().slice(0, 10).replaceAll("-", ""));
  const transfer = {
    debtor: 0,
    creditor: bics.indexOf(one.creditorAgent),
    amount: Number(one.amount.replace(".", "")),
  };
  writeRecord(record, 0, { ...transfer, uetr, currency: 978, valueDate, commitment: new Uint8Array(24) });
  const fields = {
    ...{ kind: creditTransfer, institution: 0, zone: 0, atomic: false, fencingToken, privateRoot: new Uint8Array(32) },
    messageKey: messageKey(randomUUID()),
    chainId: toHex(chainId) as Digest,
    // The longest that any gateway can be configured for.
    expiry: Date.now() + Math.floor(0.9 * Number(expiryWindow)),
  };
  await validator!.submit({ message: buildMessage(fields, record, ed25519Signer(seedOf(bics[0]!)).sign) });
  return eventually(async () => {
    const { state, reason } = await validator!.getPayment({ institution: 0, uetr });
    expect(state).toBe(GetMessageResponse_State.SETTLED);
    return receiptOf(reason)?.name;
  });
}

async function openGroup({ validators, admins }: Swarm, address: string, prover: ProverPaths | undefined) {
  const validator = validators[0]!;
  const chainId = toHex((await validator.getDirectory({})).chainId) as Digest;
  const signerOf = (name: string) => {
    const { publicKey, sign } = ed25519Signer(seedOf(name));
    return { key: toHex(publicKey), sign };
  };
  const terms = {
    members: bics.map((bic) => ({ bic, paymentLimit: 2 * prefunding, cycleLimit: 2 * prefunding })),
    noticeSeconds: 4,
    ...(prover && { verifyingKey: readFileSync(join(prover.keys, "verifying.key"), "base64") }),
  };
  const auditorKey = Buffer.from(await hpkePublicKey(seedOf("auditor"))).toString("base64");
  const agent = { key: signerOf("agent").key, address };
  const action = { kind: "open-netting-group", group, currency: "EUR", agent, auditorKey, terms } as const;
  const expiresAt = Date.now() + 3_600_000;
  const opening = buildProposalTransaction(chainId, "governance", { action, expiresAt, nonce: 0 }, [
    signerOf("governance"),
  ]);
  await admins[0]!.submitGovernance({ transaction: opening.bytes });
  const state = async () => decodeGroups((await validator.getNetting({})).groups)![0]!;
  async function order(
    member: number,
    what: { kind: "prefund-netting"; amount: number } | { kind: "give-netting-notice"; withdraw: number },
  ) {
    const { bic, sequence } = (await state()).members[member]!;
    const { bytes } = buildInstitutionTransaction(
      chainId,
      { ...what, group, bic, sequence, expiresAt },
      signerOf(bic).sign,
    );
    await validator.submitNetting({ transaction: bytes });
    await eventually(async () => expect((await state()).members[member]!.sequence).toBeGreaterThan(sequence));
  }
  await eventually(async () => expect((await state()).members.filter(({ writer }) => writer)).toHaveLength(3));
  await Promise.all(bics.map((_, member) => order(member, { kind: "prefund-netting", amount: prefunding })));
  return { state, order };
}

/** Uses 30 ports. */
export async function startNettingSwarm(
  directory: string,
  portBase: number,
  defer: Defer,
  prover?: ProverPaths,
  webhook: (bic: string) => object | undefined = () => undefined,
) {
  const [writerPort, agentPort] = [portBase + 25, portBase + 29];
  const swarm = await startSwarm(directory, portBase, ["banks", "banks", "banks", "delegate"], {
    webhook,
    gateway: (config, index) => ({
      ...config,
      institutions: [config.institutions[index % 3]],
      netting: index < 3 ? { port: writerPort + index } : { writerUrl: `https://127.0.0.1:${writerPort}` },
    }),
  });
  defer(swarm.close);
  const key = join(directory, "agent.key");
  writeFileSync(key, toHex(seedOf("agent")));
  const settings = {
    group,
    key,
    dataDir: join(directory, "agent"),
    listen: { host: "127.0.0.1", port: agentPort },
    metricsPort: agentPort - 1,
    validators: swarm.urls.map((url) => ({ seat: url, url })),
    tls: swarm.tls,
    prover,
  };
  const client = (gateway: number) => clientOf(swarm, gateway, defer);
  return {
    ...swarm,
    ...(await openGroup(swarm, `https://127.0.0.1:${agentPort}`, prover)),
    writerPort,
    submitWithheld: submitWithheld.bind(undefined, swarm),
    clients: [client(0), client(1), client(2)] as const,
    replica: client(3),
    account: async (institution: number) => (await swarm.validators[0]!.getAccounts({ institution })).accounts[0]!,
    /** Resolves once the agent has accepted that many entries that have not settled. */
    agentHolds: (count: number, timeoutMs?: number) =>
      eventually(async () => {
        const text = await (await fetch(`http://127.0.0.1:${settings.metricsPort}/metrics`)).text();
        const values = text.matchAll(/^swarm_netting_unsettled_payments\S* (\d+)/gm);
        expect(values.reduce((sum, [, value]) => sum + Number(value), 0)).toBe(count);
      }, timeoutMs),
    async startAgent(more: Partial<AgentSettings>) {
      const agent = startAgentProcess({ folder: directory, settings: { ...settings, ...more } });
      defer(() => agent.stop("SIGKILL"));
      await agent.until("following");
      const until: typeof agent.until = (event, matches) =>
        withScaledTimeout(180_000, () => `the agent does not log ${event}`, agent.until(event, matches));
      return { ...agent, until };
    },
  };
}
