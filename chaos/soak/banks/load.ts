/** The banks' work: random operations at a steady rate, the desks' stories, and a payment each second that is timed. */
import { sleep } from "../../../lib/async/sleep.ts";
import { messageOf } from "../../../operator/kube/api-client.ts";
import { stockholm } from "../../../testkit/swarm/manifests.ts";
import {
  type Answered,
  newTransfer,
  Operations,
  operationKinds,
  pick,
  writeTransfers,
} from "../../../testkit/swarm/operations.ts";
import type { Books } from "../record/books.ts";
import type { RunRecord } from "../record/run-record.ts";
import { funder } from "../target/manifest.ts";
import type { Target } from "../target/target.ts";
import { deskActions, deskStories, screeningActions, typeOf } from "./desks.ts";

/** Each must be accepted at least once, so that a load which is only ever rejected cannot pass. */
const messageTypes = "pacs.002 pacs.004 pacs.008 pacs.009 pacs.028 camt.007 camt.029 camt.050 camt.056".split(" ");
const maxUnderWay = 32;
const probeIntervalMs = 1_000;
const storyIntervalMs = 20_000;

/** Netting and screening need programs beside the swarm, which only the runner's own devnet has. */
const kindsFor = (isOwnDevnet: boolean) => operationKinds.filter((kind) => isOwnDevnet || kind !== "netted file");

/** Returns the names under which the load counts what it does. */
export const operationNames = (isOwnDevnet: boolean): string[] => [
  ...new Set(kindsFor(isOwnDevnet)),
  ...messageTypes,
  ...deskActions,
  ...(isOwnDevnet ? screeningActions : []),
];

export interface LoadOptions {
  /** Random operations in a second. */
  readonly rate: number;
  readonly isOwnDevnet: boolean;
}

/** Whatever goes wrong becomes a finding, until `signal` aborts. */
export class Load {
  readonly #target: Target;
  readonly #books: Books;
  readonly #record: RunRecord;
  readonly #options: LoadOptions;
  readonly #signal: AbortSignal;
  readonly #operations: Operations;
  readonly #stories: readonly (() => Promise<unknown>)[];
  #latencies: number[] = [];
  /** When the timed payments last began to wait for a settlement; undefined while the banks pause. */
  #waitingSince: number | undefined;

  constructor(target: Target, books: Books, record: RunRecord, options: LoadOptions, signal: AbortSignal) {
    this.#target = target;
    this.#books = books;
    this.#record = record;
    this.#options = options;
    this.#signal = signal;
    this.#operations = new Operations({ swarm: target, now: Date.now }, (bic) => books.of(bic));
    Object.assign(this.#operations, { funder, isNetting: options.isOwnDevnet });
    const today = () => this.#operations.days[0];
    const count = (action: string) => record.countOperation(action);
    this.#stories = deskStories({ target, books, today, count, hasScreening: options.isOwnDevnet });
  }

  /** Sends again what an earlier stretch has left without an answer, as a bank must, and begins to decide instant payments. */
  async resume(): Promise<void> {
    await this.readDays();
    void this.#guard(() => this.#operations.decide());
    await Promise.all(
      this.#books.unanswered().map(({ bic, document }) => this.#guard(() => this.#post(bic, document))),
    );
  }

  /** Returns the open business day, which the banks name from now on. */
  async readDays(): Promise<string> {
    const [{ businessDate, nextBusinessDate }] = await this.#target.bank(stockholm).accounts();
    this.#operations.days = [businessDate, nextBusinessDate];
    return businessDate;
  }

  /** Works until `pause` aborts, and resolves when everything has been answered. */
  async work(pause: AbortSignal): Promise<void> {
    const repeat = async (intervalMs: number, step: () => Promise<unknown>) => {
      for (; !pause.aborted; await sleep(intervalMs, pause)) await this.#guard(step);
    };
    const underWay = new Set<Promise<void>>();
    const begin = async () => {
      if (underWay.size >= maxUnderWay) return;
      const operation = this.#guard(() => this.#operate()).finally(() => underWay.delete(operation));
      underWay.add(operation);
    };
    await Promise.all([
      repeat(1_000 / this.#options.rate, begin),
      ...this.#stories.map((story) => repeat(storyIntervalMs, story)),
      repeat(probeIntervalMs, () => this.#probe()),
    ]);
    await Promise.all(underWay);
    this.#noteStall();
    this.#waitingSince = undefined;
  }

  /** Returns the milliseconds that the timed payments have taken since the last call. */
  takeLatencies(): number[] {
    this.#noteStall();
    return this.#latencies.splice(0);
  }

  async #operate(): Promise<void> {
    const kind = pick(kindsFor(this.#options.isOwnDevnet));
    await this.#operations.next(kind).finally(() => {
      for (const answer of this.#operations.takeAnswers()) this.#noteAnswer(answer);
    });
    this.#record.countOperation(kind);
  }

  async #probe(): Promise<void> {
    const began = performance.now();
    this.#waitingSince ??= began;
    const body = await this.#post(
      stockholm,
      writeTransfers([newTransfer(stockholm, 1)], Date.now(), this.#operations.days[0]),
    );
    this.#latencies.push(performance.now() - began);
    this.#noteStall();
    if (body.includes("Sts>ACSC<")) this.#waitingSince = undefined;
  }

  async #post(from: string, document: string): Promise<string> {
    this.#books.of(from).sending(document);
    const answer = await this.#target.bank(from).post(document);
    if (answer.status >= 500) throw new Error(`${answer.status} ${answer.body} for ${document}`);
    this.#noteAnswer({ ...answer, from, document });
    return answer.body;
  }

  #noteAnswer({ from, document, status, body }: Answered): void {
    this.#books.answered(from, document, status === 200 || status === 422 ? body : undefined);
    if (status === 200 && !body.includes(">RJCT<")) this.#record.countOperation(typeOf(document));
  }

  #noteStall(): void {
    const stallMs = Math.round(performance.now() - (this.#waitingSince ?? Infinity));
    if (stallMs > (this.#record.get("longestStallMs") ?? 0)) this.#record.set("longestStallMs", stallMs);
  }

  async #guard(step: () => Promise<unknown>): Promise<void> {
    try {
      await step();
    } catch (error) {
      if (!this.#signal.aborted) this.#record.addFinding("answers", messageOf(error));
    }
  }
}
