import { expect } from "vitest";
import { sample } from "../../../gateway/testing/sample-documents.ts";
import { startSwarm } from "../../../testkit/swarm/swarm.ts";

export const patience = { timeout: 30_000, interval: 50 };

/** The reasons in a response of any profile or, without any, its last status. */
export function outcomeIn(xml: string): string {
  const reasons = xml.match(/(?<=<Rsn><(?:Cd|Prtry|RjctgPtyRsn)>)\w+/g);
  return reasons?.join(" ") ?? xml.match(/(?<=<(?:GrpSts|TxSts|StsCd|Conf)>)\w+/g)?.at(-1) ?? xml;
}

/** Returns the first payment as one of FedNow, which is held for up to 20 s from now. `startBanks` admits it in euros. */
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
export async function startBanks(directory: string, banks: readonly Bank[]) {
  const genesis = {
    institutions: banks.map(({ bic, reachableParties = [] }) => ({ bic, name: bic, reachableParties })),
    accounts: banks.flatMap(({ bic: institution }) => [
      { institution, currency: "EUR", name: "reserve", balance: "0.00" },
      ...["EUR", "USD"].map((currency) => ({ institution, currency, balance: "100000000.00", confirmInstant: true })),
    ]),
  };
  const gateway = {
    replicas: 2,
    schemeReleases: {
      payments: [{ scheme: "FedNow", release: "in euros", source: "a test", rules: { currencies: ["USD", "EUR"] } }],
    },
    institutions: banks.map(({ reachableParties: _, ...settings }) => settings),
  };
  const swarm = await startSwarm("quickstart", { genesis, gateway }, { directory });
  /** Every XML document that a bank got. */
  const written: { readonly bic: string; readonly xml: string }[] = [];

  async function call(bic: string, path: string, at = 0, body?: string): Promise<string> {
    const request = { headers: { accept: "application/xml" }, ...(body && { body }) };
    const { body: xml } = await swarm.bank(bic).at(at).send(path, request);
    if (xml.startsWith("<")) written.push({ bic, xml });
    return xml;
  }
  const post = (bic: string, xml: string, at = 0) => call(bic, "/iso20022", at, xml);

  return {
    cli: swarm.cli,
    written,
    call,
    post,
    close: swarm.close,
    /** Sends a document, and returns its final outcome. */
    async send(bic: string, xml: string, at = 0): Promise<string> {
      const open = /^(ACSP|PDNG)$/;
      let outcome = outcomeIn(await post(bic, xml, at));
      const id = /<(?:\w+:)?(?:MsgId|Id)>(?!NONREF)([^<]+)/.exec(xml.replace(/<BizMsgIdr>(?=.*NONREF)/s, "<Id>"))?.[1];
      const ask = async () => (outcome = outcomeIn(await call(bic, `/messages/${id}`, at)));
      if (open.test(outcome)) await expect.poll(ask, patience).not.toMatch(open);
      return outcome;
    },
    async feed(bic: string, name = "feed", at = 0): Promise<readonly { kind: string; xml: string }[]> {
      const entries = await swarm.bank(bic).at(at).feed(name);
      written.push(...entries.map(({ xml }) => ({ bic, xml })));
      return entries;
    },
    /** Of the main account in euros, the reserve, and the account in dollars. */
    balances: async (bic: string): Promise<number[]> =>
      JSON.parse(await call(bic, "/accounts")).accounts.map(({ balance }: { balance: string }) => Number(balance)),
  };
}

export type Banks = Awaited<ReturnType<typeof startBanks>>;
