/** Watches the swarm's status, and measures commit gaps. */

import { connectValidator } from "../../client/connect.ts";
import { readStatus } from "../../operator/api/status.ts";
import type { ValidatorSwarmStatus } from "../../operator/api/validator-swarm.ts";
import { bodyOf } from "../../operator/contract/api-server-fixture.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import { pods, secrets, validatorSwarms } from "../../operator/kube/kinds.ts";
import { startListWatch } from "../../operator/kube/list-watch.ts";
import {
  arrayAt,
  pathOf,
  readObject,
  type StoredObject,
  textAt,
} from "../../operator/kube/object-types-and-accessors.ts";
import { seatLabel, tlsSecretOf } from "../../operator/objects/names.ts";
import { portAddress } from "../../operator/objects/pod.ts";
import { isSteady } from "../../testkit/swarm/status.ts";
import { subscribeTo, waitForCondition } from "../../testkit/wait.ts";
import { allInstitutions } from "../../validator/rpc/services/settlement.ts";
import type { Suite } from "./api-clients-fixture.ts";
import { namespace, swarm } from "./production-manifest-fixture.ts";

export interface SwarmWatcher {
  readonly status: () => ValidatorSwarmStatus | undefined;
  /** Waits at most `ms` on the patient clock for a matching status; returns the elapsed milliseconds. */
  readonly waitFor: (what: string, ms: number, holds: (status: ValidatorSwarmStatus) => boolean) => Promise<number>;
  readonly stop: () => Promise<void>;
}

export function watchSwarm({ client }: Suite, namespace: string, swarm: string): SwarmWatcher {
  const stop = new AbortController();
  const waiting = new Set<() => void>();
  const watch = startListWatch({
    api: client("e2e-status"),
    selection: { kind: validatorSwarms, namespace },
    clock: systemClock,
    random: Math.random,
    signal: stop.signal,
    onChange: () => {
      for (const check of waiting) check();
    },
  });
  function status(): ValidatorSwarmStatus | undefined {
    const read = readStatus(watch.store.get(`${namespace}/${swarm}`)?.["status"]);
    return read.kind === "ok" ? read.status : undefined;
  }
  return {
    status,
    async waitFor(what, ms, holds) {
      const matches = (now = status()) => now !== undefined && holds(now);
      return waitForCondition(subscribeTo(waiting), matches, ms, () => `${what}. ${describeStatus(status())}`);
    },
    async stop() {
      stop.abort();
      await watch.done;
    },
  };
}

/** Whether the spec is met, every seat votes, and nothing is under way. */
export const isReconciled =
  (seats: number) =>
  (status: ValidatorSwarmStatus): boolean =>
    isSteady(status) && status.seats.length === seats && status.seats.every(({ voting }) => voting === "yes");

function describeStatus(status: ValidatorSwarmStatus | undefined): string {
  if (!status) return "It has no status.";
  const conditions = status.conditions.map(({ type, status: is, message }) => `${type} ${is}: ${message}`);
  const seats = status.seats.map(({ name, identity, role, voting }) => `${name} ${identity} ${role} ${voting}`);
  return [...conditions, ...seats, status.rollout?.waitingFor ?? ""].join("\n        ");
}

/** Measures pauses of the chain by the times of its blocks. */
export interface BlockTimes {
  /** Longest time between consecutive blocks since the last call, ms. */
  readonly longestGap: () => Promise<number>;
}

export function watchBlocks(suite: Suite): BlockTimes {
  let last = { height: 0, time: 0 };
  return {
    async longestGap() {
      using validator = await connectToOldestValidator(suite);
      const from = { fromHeight: BigInt(last.height + 1), institution: allInstitutions };
      const now = Date.now();
      let longest = 0;
      for await (const { height, time } of validator.settlement.watchSettlements(from, { timeoutMs: 60_000 })) {
        const at = Number(time);
        if (last.time > 0) longest = Math.max(longest, at - last.time);
        last = { height: Number(height), time: at };
        if (at >= now) break;
      }
      return longest;
    },
  };
}

/** Connects to the validator with the longest history, as a reader. */
async function connectToOldestValidator(suite: Suite) {
  const { data } = bodyOf(await suite.send("GET", pathOf(secrets, namespace, tlsSecretOf(swarm, "reader"))));
  const text = (name: string) => Buffer.from(textAt(data, name), "base64").toString("utf8");
  const oldest = (await listValidatorPods(suite)).find(
    ({ status, metadata }) => textAt(status, "phase") === "Running" && metadata.deletionTimestamp === undefined,
  );
  const address = oldest && portAddress(oldest, "rpc");
  if (address === undefined) throw new Error("no validator runs");
  const tls = {
    ca: text("ca.crt"),
    cert: text("tls.crt"),
    key: text("tls.key"),
    // The certificate contains names, while the connection uses an address.
    checkServerIdentity: () => undefined,
  };
  return connectValidator(`https://${address}`, { tls: () => tls });
}

/** The validators' pods, oldest first. */
export async function listValidatorPods({ send }: Suite): Promise<readonly StoredObject[]> {
  const listed = bodyOf(await send("GET", pathOf(pods, namespace), undefined, { labelSelector: seatLabel }));
  return arrayAt(listed, "items")
    .flatMap((item) => readObject(pods, item) ?? [])
    .toSorted((a, b) => ((a.metadata.creationTimestamp ?? "") < (b.metadata.creationTimestamp ?? "") ? -1 : 1));
}
