/** The sample's banks: they pay through gateways, and fetch proofs with their own certificates. */
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { expect } from "vitest";
import { fetchProofWithArchives } from "../../../cli/client/fetch-payment-proof.ts";
import { connectValidators } from "../../../cli/cluster/validator-client.ts";
import type { Output } from "../../../cli/output/output.ts";
import { updateAnchor } from "../../../cli/payments/trust-anchor-commands.ts";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { type Bank, openBank } from "../../payments/gateways/bank-client.ts";
import { eventually, pathTo } from "./environment.ts";
import type { ProductionSwarm } from "./production-swarm.ts";

export const [frankfurt, stockholm, newYork, singapore] = [
  "QSWADEFFXXX",
  "QSWDSESSXXX",
  "QSWBUS33XXX",
  "QSWCSGSGXXX",
] as const;
const routes = {
  [frankfurt]: { creditorAgent: stockholm, currency: "EUR", debtorIban: "DE02120300000000202051" },
  [stockholm]: { creditorAgent: frankfurt, currency: "EUR", debtorIban: "SE3550000000054910000003" },
  [newYork]: { creditorAgent: singapore, currency: "USD", debtorIban: "GB33BUKB20201555555555" },
  [singapore]: { creditorAgent: newYork, currency: "USD", debtorIban: "NL02ABNA0123456789" },
};
type Bic = keyof typeof routes;

/** A payment of 1.00 in a file of its own. It has no IBAN, because it is saved on a disk that is searched. */
export interface Payment {
  readonly from: Bic;
  readonly uetr: string;
  /** ms since the Unix epoch. */
  readonly time: number;
}

export const newPayment = (from: Bic): Payment => ({ from, uetr: randomUUID(), time: Date.now() });
export const ibanOf = ({ from }: Payment): string => routes[from].debtorIban;
export const messageIdOf = ({ uetr }: Payment): string => uetr.replaceAll("-", "");

function fileOf(payment: Payment): string {
  const { from, uetr, time } = payment;
  return writeFile({
    messageId: messageIdOf(payment),
    creationTime: new Date(time).toISOString(),
    instructingAgent: from,
    payments: [{ ...routes[from], debtorAgent: from, uetr, amount: "1.00", date: utcDayOf(time) }],
  });
}

const noCluster = () => expect.unreachable("banks have no access to the cluster");

function rpcFiles(bic: Bic) {
  const file = pathTo(`${bic}-rpc`);
  return { cert: `${file}.crt`, key: `${file}.key`, ca: `${file}.ca` };
}

/** Runs `swarm anchor update` as a bank, without starting a process. */
export async function moveAnchor(swarm: ProductionSwarm): Promise<void> {
  const options = { ...rpcFiles(frankfurt), validator: await swarm.validatorUrls() };
  const output: Output = {
    json: true,
    line() {},
    redraw() {},
    error: console.log,
    fail: (_, reason) => expect.fail(reason),
  };
  expect(await updateAnchor(noCluster, pathTo("anchor.json"), options, output)).toBe(0);
}

export function openBanks(swarm: ProductionSwarm, defer: (cleanup: () => unknown) => void) {
  const clients = new Map<string, Bank>();
  for (const bic of Object.keys(routes)) {
    const pem = (suffix: string) => readFileSync(pathTo(`${bic}.${suffix}`), "utf8");
    const bank = openBank(pem("ca"), { cert: pem("crt"), key: pem("key") });
    clients.set(bic, bank);
    defer(bank.close);
  }

  /** Gateways are numbered in a circle. */
  async function send(bic: string, gateway: number, path: string, file?: string): Promise<string> {
    const { status, body } = await clients.get(bic)!.send(swarm.gatewayPort(gateway % 3), path, file);
    expect(status, `${path}: ${body}`).toBe(file === undefined ? 200 : 202);
    return body;
  }
  const get = async (bic: string, gateway: number, path: string) =>
    JSON.parse((await send(bic, gateway, path)).split("\n")[0]!);
  const submit = (payment: Payment, gateway: number) => send(payment.from, gateway, "/iso20022", fileOf(payment));
  const statusOf = ({ from, uetr }: Payment, gateway: number) => get(from, gateway, `/payments/${uetr}`);

  async function connect(bic: Bic) {
    const endpoints = { validator: await swarm.validatorUrls(), archive: swarm.archiveUrl };
    const found = await connectValidators(noCluster, { ...rpcFiles(bic), ...endpoints });
    if (found.kind === "failed") throw new Error(found.reason);
    return [found.validators.map((each) => each.settlement), found.archives.map((each) => each.settlement)] as const;
  }

  return {
    get,
    submit,
    statusOf,
    connect,
    /** Returns the first entry in the feed of the bank that is paid. */
    firstDelivery({ from }: Payment, gateway: number) {
      const to = routes[from].creditorAgent;
      return get(to, gateway, `/institutions/${to}/feed?from=0&wait=30&limit=1`);
    },
    async settle(payment: Payment, gateway: number): Promise<void> {
      await eventually(() => submit(payment, gateway));
      await eventually(async () => expect(await statusOf(payment, gateway)).toMatchObject({ status: "ACSC" }));
    },
    /** Does what `swarm proof` does, without starting a process. */
    async proofOf({ from, uetr }: Payment): Promise<Uint8Array> {
      const [validators, archives] = await connect(from);
      const proof = await fetchProofWithArchives(validators, uetr, from, archives);
      if (proof.kind !== "proof") throw new Error(JSON.stringify(proof));
      return proof.bytes;
    },
    /** Returns the options with which the bank's commands reach the validators. */
    rpcOptions: async (bic: Bic) =>
      `--cert ${bic}-rpc.crt --key ${bic}-rpc.key --ca ${bic}-rpc.ca --validator ${(await swarm.validatorUrls()).join(" ")}`,
  };
}
