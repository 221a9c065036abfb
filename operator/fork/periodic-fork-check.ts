/** Compares the final blocks of a swarm's validators every minute, for the metric that alerts on a fork. */

import { type TrustResult, trustGenesis } from "../../client/trusted-chain.ts";
import { type Clock, sleep } from "../kube/clock.ts";
import type { ValidatorTarget } from "../observe/validator-client-interface.ts";
import { compareChains, createHttpMember } from "./compare-chains.ts";

export interface ForkWatch {
  /** Sets the genesis document and the validators to ask from now on. */
  readonly follow: (genesis: string, targets: readonly Pick<ValidatorTarget, "identity" | "metrics">[]) => void;
  /** Height of the first blocks that differ; undefined while none were seen. Once set it stays. */
  readonly forkedAt: () => number | undefined;
  readonly close: () => Promise<void>;
}

const intervalMs = 60_000;

export function createForkWatch(clock: Clock): ForkWatch {
  const stop = new AbortController();
  const { signal } = stop;
  let document = "";
  let trusted: TrustResult | undefined;
  let asked: Parameters<ForkWatch["follow"]>[1] = [];
  let forkedAt: number | undefined;

  async function run(): Promise<void> {
    while (forkedAt === undefined) {
      await sleep(clock, intervalMs, signal);
      if (signal.aborted) return;
      if (trusted?.kind !== "trusted") continue;
      const members = asked.flatMap(({ identity, metrics }) =>
        metrics === undefined ? [] : [createHttpMember(identity, `http://${metrics}`, signal)],
      );
      const { verdict } = await compareChains(members, [], trusted.genesis.anchor);
      if (verdict.kind === "forked") forkedAt = verdict.height;
    }
  }
  const ended = run();

  return {
    follow(genesis, targets) {
      if (genesis !== document) trusted = trustGenesis(genesis);
      document = genesis;
      asked = targets;
    },
    forkedAt: () => forkedAt,
    close() {
      stop.abort();
      return ended;
    },
  };
}
