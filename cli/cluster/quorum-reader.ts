/** Asks the validators of any swarm. An answer counts if more than a third of them give it. */
import type { Connection, SettlementClient } from "../../client/connect.ts";
import { believedReplies } from "../../client/trust.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { tryParseJson } from "../../lib/json.ts";
import { type Links, linksSchema } from "../../protocol/ledger/state/links/state.ts";
import { exitCodes } from "../output/exit-codes.ts";
import { type Failed, failed } from "./api-error-messages.ts";
import { noSignal } from "./api-reads.ts";
import type { ClusterAccess } from "./select-api-server.ts";
import { connectValidators, trustIn } from "./validator-client.ts";

export const callOptions = { timeoutMs: 5_000 };
/** Validators differ for a moment after each block. */
const agreement = { attempts: 20, pauseMs: 100 };

export interface LinkEnds {
  readonly kind: "links";
  readonly chainId: string;
  readonly links: Links | undefined;
}

export class QuorumReader implements Disposable {
  protected readonly cluster: ClusterAccess;
  private readonly connected = new Map<string, readonly Connection[]>();

  constructor(cluster: ClusterAccess) {
    this.cluster = cluster;
  }

  /** Returns the answer on which a swarm's validators agree. `identity`: the part that must match; default: all. */
  async ask<Answer>(
    swarm: string,
    call: (settlement: SettlementClient) => Promise<Answer>,
    identity: (answer: Answer) => unknown = (answer) => answer,
  ): Promise<{ readonly kind: "agreed"; readonly answer: Answer } | Failed> {
    if (!this.connected.has(swarm)) {
      const found = await connectValidators(() => ({ kind: "found", cluster: this.cluster }), { swarm });
      // The hint at its end names an option that these commands lack.
      if (found.kind === "failed") return failed(found.code, found.reason.replace(/ You can name .*$/, ""));
      this.connected.set(swarm, found.validators);
    }
    const validators = this.connected.get(swarm) ?? [];
    const trust = trustIn(validators);
    let cause = "their answers differ";
    for (let attempt = 0; attempt < agreement.attempts; attempt++) {
      const results = await Promise.allSettled(
        validators.map(async ({ url, settlement }) => {
          const answer = await call(settlement);
          return { seat: url, identity: JSON.stringify(identity(answer)), answer };
        }),
      );
      const replies = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
      const [believed] = believedReplies(trust, replies);
      if (believed) return { kind: "agreed", answer: believed.answer };
      cause = results.find((result) => result.status === "rejected")?.reason.message ?? cause;
      if (replies.length <= trust.faultPower) break;
      await sleep(agreement.pauseMs, noSignal);
    }
    // The pods may have been replaced.
    this.disconnect(swarm);
    return failed(exitCodes.unreachable, `Too few validators of swarm ${swarm} gave the same answer: ${cause}.`);
  }

  /** Returns the id of a swarm's chain, and its ends of links. */
  async links(swarm: string): Promise<LinkEnds | Failed> {
    const linked = await this.ask(
      swarm,
      (settlement) => settlement.getLinks({ withTotals: true }, callOptions),
      ({ chainId, links }) => [chainId, links],
    );
    if (linked.kind === "failed") return linked;
    const { chainId, links: text } = linked.answer;
    const links = linksSchema.safeParse(tryParseJson(text)).data;
    if (text !== "" && !links) return failed(exitCodes.failed, `This release cannot read the links of swarm ${swarm}.`);
    return { kind: "links", chainId, links };
  }

  private disconnect(swarm: string): void {
    for (const connection of this.connected.get(swarm) ?? []) connection.close();
    this.connected.delete(swarm);
  }

  [Symbol.dispose](): void {
    for (const swarm of this.connected.keys()) this.disconnect(swarm);
  }
}
