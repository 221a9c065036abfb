/** The banks of the suite: they send files, ask for statuses, read their feeds, and record all that they are told. */
import type { BankResponse, FeedEntry } from "../../../testkit/bank/connection.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { banks, openingBalance } from "../../../testkit/swarm/three-banks.ts";
import type { Answer, Delivery, Observations } from "./oracle.ts";
import { createFile, type Payment, type PaymentFile, statusRequestXml, toXml } from "./payment-files.ts";

/** Gateways are named by their index in the swarm. */
export class RecordingBanks {
  readonly answers: Answer[] = [];
  /** Requests that have no answer yet. */
  readonly waiting = new Map<object, string>();
  private readonly deliveries: Delivery[] = [];
  private readonly lastEntries = new Map<string, FeedEntry>();
  private readonly firstContents = new Map<string, string>();
  private readonly reusedIds = new Set<string>();
  private readonly swarm: Swarm;
  private readonly now: () => number;

  constructor(swarm: Swarm, now: () => number) {
    this.swarm = swarm;
    this.now = now;
  }

  /** Sends a file and awaits its outcome. Returns true if it is reported as settled. */
  async submit(gateway: number, file: PaymentFile, how: string): Promise<boolean> {
    const { from, messageId, entries } = file;
    const id = `${from}/${messageId}`;
    const xml = toXml(file);
    if (!this.firstContents.has(id)) this.firstContents.set(id, xml);
    if (this.firstContents.get(id) !== xml) this.reusedIds.add(id);
    const response = await this.request(gateway, from, "/iso20022", xml);
    const request = `${messageId} (${how}) at gateway ${gateway}: ${response.body}`;
    for (const { payment } of entries) {
      const verdict = verdictOf(response, payment);
      this.answers.push({ payment, verdict, messageId, isSubmission: true, time: this.now(), request });
    }
    return entries.every(({ payment }) => verdictOf(response, payment) === "ACSC");
  }

  /** Asks about a file's last payment in every way, as its sender and as its receiver. */
  async query(gateway: number, { from, messageId, entries }: PaymentFile): Promise<void> {
    const { payment, uetr } = entries.at(-1)!;
    const ask = async (bank: string, path: string, messageId?: string, body?: string) => {
      const response = await this.request(gateway, bank, path, body);
      const request = `${bank} asks ${path} at gateway ${gateway}: ${response.body}`;
      const verdict = verdictOf(response, payment);
      this.answers.push({ payment, verdict, messageId, isSubmission: false, time: this.now(), request });
    };
    await ask(from, `/messages/${messageId}`, messageId);
    await ask(from, "/iso20022", undefined, statusRequestXml(payment, this.now()));
    if (uetr !== undefined) for (const bank of [from, payment.to]) await ask(bank, `/payments/${uetr}`);
  }

  /** Returns a bank's balance in cents, and the height and time (ms) of the block that it is from. */
  async account(gateway: number, bank: string): Promise<{ cents: number; height: number; time: number }> {
    const { accounts, height, time } = JSON.parse((await this.request(gateway, bank, "/accounts")).body);
    return { cents: toCents(accounts[0].balance), height, time: Date.parse(time) };
  }

  /** Returns everything so far. Feeds are in chain order, so each is complete once it has a last payment to itself. */
  async observe(gateway: number): Promise<Observations> {
    const gains = new Map<string, number>();
    for (const bank of banks) {
      const marker = createFile({ kind: "plain", from: bank, to: bank, cents: 1, created: this.now() });
      if (!(await this.submit(gateway, marker, "end of the feed"))) throw new Error(this.answers.at(-1)?.request);
      while (!this.deliveries.some(({ id }) => id === marker.entries[0]?.payment.id))
        await this.readFeed(gateway, bank);
      gains.set(bank, (await this.account(gateway, bank)).cents - openingBalance);
    }
    return { answers: this.answers, deliveries: this.deliveries, reusedIds: this.reusedIds, gains };
  }

  private async readFeed(gateway: number, bank: string): Promise<void> {
    for (const entry of await this.swarm.bank(bank).at(gateway).feed("feed", this.lastEntries.get(bank))) {
      this.lastEntries.set(bank, entry);
      for (const [, id = "", amount = ""] of entry.xml.matchAll(
        /<EndToEndId>([^<]*).*?<IntrBkSttlmAmt Ccy="EUR">([^<]*)/g,
      ))
        this.deliveries.push({ id, to: bank, cents: toCents(amount) });
    }
  }

  private async request(gateway: number, bank: string, path: string, xml?: string): Promise<BankResponse> {
    const request = { headers: { accept: "application/json, */*" }, ...(xml && { body: xml }) };
    this.waiting.set(request, `${bank} ${path} at gateway ${gateway}`);
    const response = await this.swarm.bank(bank).at(gateway).send(path, request);
    this.waiting.delete(request);
    return response;
  }
}

const toCents = (amount: string): number => Number(amount.replace(".", ""));

function verdictOf({ status, body }: BankResponse, { id }: Payment): string {
  if (status === 404) return "not found";
  if (status === 410) return "no longer known";
  const report = JSON.parse(body);
  if (report.detail?.startsWith("DU01")) return "DU01";
  const payments: { endToEndId?: string }[] = report.payments ?? [];
  const own = payments.find(({ endToEndId = id }) => endToEndId === id) ?? (payments.length === 0 ? report : {});
  if (own.status !== "RJCT") return String(own.status);
  return String((own.reason ?? report.reasons?.[0])?.code);
}
