/** A bank that reaches its gateway only through a generated client. */
import assert from "node:assert/strict";
import { writeDecision } from "../../../gateway/testing/instant-fixtures.ts";
import type { FeedEntry } from "../../../testkit/bank/connection.ts";
import { eventually } from "../../../testkit/wait.ts";
import type { Connection, Driver, Parameters } from "./driver.ts";

const transientStatuses = [0, 429, 502, 503, 504];

export class ClientBank implements Disposable {
  /** The operations that had to be repeated. */
  readonly retried = new Set<string>();
  readonly deliveries: FeedEntry[] = [];
  readonly #driver: Driver;
  readonly #connection: Connection;
  #isClosed = false;

  constructor(driver: Driver, connection: Connection) {
    this.#driver = driver;
    this.#connection = connection;
  }

  /** Repeats the call after a transient failure. Rejects unless its result has this generated type. */
  async call(operation: string, parameters: Parameters, type: string) {
    const result = await eventually(async () => {
      if (this.#isClosed) return undefined;
      const attempt = await this.#driver.call(this.#connection, operation, parameters);
      if (!transientStatuses.includes(attempt.status)) return attempt;
      this.retried.add(operation);
      throw new Error(`${operation}: ${JSON.stringify(attempt)}`);
    });
    if (result?.type !== type) assert.fail(`${operation}: ${JSON.stringify(result)}`);
    return result.value;
  }

  /** Returns the outcome of the document's only payment: the reason of its rejection, or else its status. */
  async send(body: string): Promise<string> {
    const { reasons, payments } = await this.call("submitFile", { body, wait: 30 }, "StatusReport");
    return reasons[0]?.code ?? payments[0].reason?.code ?? payments[0].status;
  }

  /** Collects the deliveries after a cursor, and refuses requests that name `closedAccount`. It only ever rejects. */
  serve(cursor: string, closedAccount: string): Promise<never> {
    const decide = ({ messageId, xml }: FeedEntry) =>
      this.send(writeDecision({ messageId, reason: xml.includes(closedAccount) ? "AC04" : undefined }));
    return Promise.race([
      this.#follow("readFeed", cursor, (entry) => this.deliveries.push(entry)),
      this.#follow("readRequests", "0", decide),
    ]);
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
  }

  async #follow(operation: string, from: string, handle: (entry: FeedEntry) => unknown): Promise<never> {
    for (;;) {
      const { entries, next } = await this.call(operation, { bic: this.#connection.bic, from, wait: 30 }, "FeedPage");
      await Promise.all(entries.map(handle));
      from = next;
    }
  }
}
