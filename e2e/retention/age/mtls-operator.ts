/** The operator on the devnet's cluster, with a real cluster's host names and certificates. */
import { randomUUID } from "node:crypto";
import { appendFileSync } from "node:fs";
import { createDevelopmentKeys } from "../../../devnet/development-keys.ts";
import type { EmbeddedCluster } from "../../../devnet/embedded-cluster.ts";
import { createMtlsPlatform } from "../../../devnet/mtls-platform.ts";
import { dropLease } from "../../../devnet/operator.ts";
import { createCertificates } from "../../../operator/certificates/swarm-certificates.ts";
import { startOperator } from "../../../operator/controller.ts";
import { systemClock } from "../../../operator/kube/clock.ts";
import { operatorName } from "../../../operator/objects/names.ts";
import { createValidatorClients } from "../../../operator/observe/validator-clients.ts";
import { dayMs } from "../../../protocol/ledger/executed-keys/duplicate-window.ts";
import { pathTo } from "./environment.ts";

export const authoritySecret = "authority";
/** A jump of the date must not end the term. */
const times = { leaseDurationMs: 600 * dayMs, renewDeadlineMs: 500 * dayMs, retryMs: 5_000, stopMs: 60_000 };

const log = (...event: unknown[]) =>
  appendFileSync(pathTo("operator.log"), `${JSON.stringify([new Date(), ...event])}\n`);

/** `skipMinute` fires the timers of about a minute: an idle operator asks for chain reports only that often. */
function createSkippingClock() {
  const pending = new Set<() => void>();
  function after(ms: number, call: () => void): () => void {
    const stop = systemClock.after(ms, fire);
    function cancel(): void {
      stop();
      pending.delete(fire);
    }
    function fire(): void {
      cancel();
      call();
    }
    if (ms > 30_000 && ms <= 60_000) pending.add(fire);
    return cancel;
  }
  function skipMinute(): void {
    for (const fire of [...pending]) fire();
  }
  return { clock: { ...systemClock, after }, skipMinute };
}

export async function startMtlsOperator(cluster: EmbeddedCluster) {
  const { namespace, metrics } = cluster;
  const stop = new AbortController();
  const common = { api: cluster.api(operatorName), clock: systemClock, random: Math.random, signal: stop.signal };
  await dropLease(common.api, namespace);
  const platform = createMtlsPlatform(cluster);
  const certificates = createCertificates({ ...common, secret: { namespace, name: authoritySecret } });
  const { clock, skipMinute } = createSkippingClock();
  const validators = createValidatorClients({
    ...common,
    clock,
    statusEveryMs: 500,
    roundEveryMs: 1_000,
    credentials: certificates.credentials,
    onChange: (swarm) => operator.enqueue(swarm),
  });
  const operator = startOperator({
    ...common,
    ...{ metrics, platform, validators, certificates },
    scope: { kind: "cluster" },
    identity: `operator-${randomUUID()}`,
    lease: { namespace, name: operatorName, times },
    uniqueId: randomUUID,
    keys: createDevelopmentKeys(common.api, stop.signal),
    onAction: log,
    onProblem: log,
  });
  return {
    platform,
    skipMinute,
    async close(): Promise<void> {
      stop.abort();
      await operator.done;
      await validators.close();
    },
  };
}
