/** A swarm with two gateways, and banks that exchange XML with them. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { parse } from "yaml";
import { sample } from "../../../gateway/testing/sample-documents.ts";
import { startQuickstart } from "../../faults/rollouts/harness.ts";

export const patience = { timeout: 30_000, interval: 50 };

/** The reasons in a response of any profile or, without any, its last status. */
export function outcomeIn(xml: string): string {
  const reasons = xml.match(/(?<=<Rsn><(?:Cd|Prtry|RjctgPtyRsn)>)\w+/g);
  return reasons?.join(" ") ?? xml.match(/(?<=<(?:GrpSts|TxSts|StsCd|Conf)>)\w+/g)?.at(-1) ?? xml;
}

/** Returns the first payment as one of FedNow, which is held for up to 20 s from now. */
export const instantSample = (changes: Record<string, string>): string =>
  sample("first-payment", {
    ...changes,
    "2026-11-23T08:30:00Z": new Date().toISOString(),
    "</SttlmMtd>": "</SttlmMtd><ClrSys><Cd>FDN</Cd></ClrSys>",
  });

interface Bank {
  readonly bic: string;
  readonly reachableParties?: readonly string[];
  readonly [gatewaySetting: string]: unknown;
}

/** Each bank has 100 million in its main accounts in euros and dollars, and an empty account `reserve` in euros. */
export async function startBanks(directory: string, portBase: number, banks: readonly Bank[]) {
  const { spec } = parse(readFileSync(join(import.meta.dirname, "../../../manifests/quickstart.yaml"), "utf8"));
  const genesis = {
    ...spec.genesis,
    institutions: banks.map(({ bic, reachableParties = [] }) => ({ bic, name: bic, reachableParties })),
    accounts: banks.flatMap(({ bic: institution }) => [
      { institution, currency: "EUR", name: "reserve", balance: "0.00" },
      ...["EUR", "USD"].map((currency) => ({ institution, currency, balance: "100000000.00", confirmInstant: true })),
    ]),
  };
  const gateway = { replicas: 2, institutions: banks.map(({ reachableParties: _, ...settings }) => settings) };
  const devnet = await startQuickstart({ portBase, directory, direct: true }, { genesis, gateway });
  const { ports } = JSON.parse(readFileSync(join(directory, "ports.json"), "utf8"));
  const urls = [String(devnet.view.endpoints.gateway), `http://127.0.0.1:${ports["quickstart-gateway-1 clients"]}`];
  /** Every XML document that a bank got. */
  const written: { readonly bic: string; readonly xml: string }[] = [];

  /** Repeats the request while the gateway asks for that. */
  async function call(bic: string, path: string, at = 0, body?: string): Promise<string> {
    const headers = { "x-institution": bic, "content-type": "application/xml", accept: "application/xml" };
    let xml = "";
    const attempt = async () => {
      const response = await fetch(new URL(path, urls[at]), { headers, ...(body && { method: "POST", body }) });
      xml = await response.text();
      return response.status === 503 && xml;
    };
    await expect.poll(attempt, patience).toBe(false);
    if (xml.startsWith("<")) written.push({ bic, xml });
    return xml;
  }
  const post = (bic: string, xml: string, at = 0) => call(bic, "/iso20022", at, xml);

  return {
    urls,
    written,
    call,
    post,
    close: devnet.close,
    /** Sends a document, and returns its final outcome. */
    async send(bic: string, xml: string, at = 0): Promise<string> {
      const open = /^(ACTC|ACSP|PDNG)$/;
      let outcome = outcomeIn(await post(bic, xml, at));
      const id = /<(?:\w+:)?(?:MsgId|Id)>(?!NONREF)([^<]+)/.exec(xml.replace(/<BizMsgIdr>(?=.*NONREF)/s, "<Id>"))?.[1];
      const ask = async () => (outcome = outcomeIn(await call(bic, `/messages/${id}`, at)));
      if (open.test(outcome)) await expect.poll(ask, patience).not.toMatch(open);
      return outcome;
    },
    async feed(bic: string, name = "feed", at = 0): Promise<readonly { kind: string; xml: string }[]> {
      const lines = (await call(bic, `/institutions/${bic}/${name}`, at)).split("\n").filter(Boolean);
      const entries = lines.map((line) => JSON.parse(line));
      written.push(...entries.map(({ xml }) => ({ bic, xml })));
      return entries;
    },
    /** Of the main account in euros, the reserve, and the account in dollars. */
    balances: async (bic: string): Promise<number[]> =>
      JSON.parse(await call(bic, "/accounts")).accounts.map(({ balance }: { balance: string }) => Number(balance)),
  };
}

export type Banks = Awaited<ReturnType<typeof startBanks>>;
