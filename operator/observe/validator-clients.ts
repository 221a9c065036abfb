/**
 * Connects the reconciler to every swarm's validators: creates a report collector and a governance client for each
 * swarm when it is first seen.
 */

import { hybridSigner } from "../../lib/keys/hybrid.ts";
import type { Submission } from "../api/governance-status.ts";
import { type Clock, systemClock } from "../kube/clock.ts";
import type { ObjectId } from "../kube/object-types-and-accessors.ts";
import { directoryOf } from "../sites/directory.ts";
import { type CorruptSeats, createCorruptSeats } from "./corrupt-seats.ts";
import { createForkWatch, type ForkWatch } from "./fork/periodic-fork-check.ts";
import { createGovernanceClient, type GovernanceClient } from "./governance-client.ts";
import type { Credentials, ReportTarget } from "./reports/connection.ts";
import { seatsOfOthers } from "./reports/other-sites.ts";
import {
  createReportCollector,
  type ReportCollector,
  type ReportCollectorOptions,
  untried,
} from "./reports/report-collector.ts";
import { prometheusSource } from "./samples/prometheus.ts";
import { createSampler, type Sampler, type SamplerConfig } from "./samples/sampler.ts";
import { readEndpoints } from "./samples/scrape-validator-endpoints.ts";
import type {
  CallResult,
  SampleWatch,
  Subscription,
  Validators,
  ValidatorTarget,
} from "./validator-client-interface.ts";

export interface ValidatorClientsOptions extends Omit<ReportCollectorOptions, "site" | "onChange" | "credentials"> {
  /** Called when a swarm's reports have changed in a way that the planner acts on. */
  readonly onChange: (swarm: ObjectId) => void;
  /** Credentials for connections to other machines. */
  readonly credentials?: ((swarm: ObjectId) => ReturnType<Credentials>) | undefined;
}

export interface ValidatorClients extends Validators {
  /** Closes every connection. */
  readonly close: () => Promise<void>;
}

interface SwarmClients {
  readonly key: string;
  readonly collector: ReportCollector;
  readonly governor: GovernanceClient;
  readonly sampler: Sampler;
  readonly forks: ForkWatch;
  readonly corrupt: CorruptSeats;
  /** Time when each validator last accepted its genesis, by identity, ms since the Unix epoch. */
  readonly provided: Map<string, number>;
}

export function createValidatorClients(options: ValidatorClientsOptions): ValidatorClients {
  const { onChange, clock = systemClock, credentials, ...shared } = options;
  const swarms = new Map<ObjectId, SwarmClients>();
  const credentialsOf = (swarm: ObjectId) => credentials && (() => credentials(swarm));
  const closings = new Set<Promise<void>>();

  function forget(swarm: ObjectId): void {
    const followed = swarms.get(swarm);
    if (!followed) return;
    swarms.delete(swarm);
    const closing = Promise.all([followed.collector.close(), followed.sampler.close(), followed.forks.close()])
      .then(() => {})
      .finally(() => closings.delete(closing));
    closings.add(closing);
  }

  function getOrCreateClients(swarm: ObjectId, { key }: Subscription): SwarmClients {
    const known = swarms.get(swarm);
    if (known?.key === key.publicKey) return known;
    // The governance client holds the key, so a changed key starts over.
    forget(swarm);
    const collector = createReportCollector({
      ...shared,
      clock,
      credentials: credentialsOf(swarm),
      site: nameOf(swarm),
      onChange: () => onChange(swarm),
    });
    const governor = createGovernanceClient(nameOf(swarm), hybridSigner(key.seed, key.secondSeed), collector, clock);
    const sampler = createSampler(clock, () => onChange(swarm));
    const forks = createForkWatch(clock, nameOf(swarm), collector.lightClient);
    const corrupt = createCorruptSeats(() => clock.wall());
    const provided = new Map<string, number>();
    const followed = { key: key.publicKey, collector, governor, sampler, forks, corrupt, provided };
    swarms.set(swarm, followed);
    return followed;
  }

  return {
    follow(swarm, subscription) {
      const { collector, governor, sampler, forks, corrupt } = getOrCreateClients(swarm, subscription);
      const { genesis, targets, transaction, watch } = subscription;
      corrupt.note(targets, collector.reports());
      if (genesis) collector.setGenesis(Buffer.from(genesis).toString("utf8"), subscription.anchor);
      collector.setTargets(targets.map((target) => reportTarget(target, credentials !== undefined)));
      collector.setDirectory(subscription.directory);
      forks.follow({ targets, others: seatsOfOthers(nameOf(swarm), subscription.directory, credentialsOf(swarm)) });
      governor.follow(transaction);
      collector.keepTicking(watch !== undefined);
      sampler.measure(watch && { every: watch.every, targets, ...sourceOf(watch) });
    },
    samples: (swarm) => swarms.get(swarm)?.sampler.samples() ?? { windows: [], problem: "" },
    anchor: (swarm) => swarms.get(swarm)?.collector.lightClient()?.anchor() ?? "",
    directory: (swarm) => provenDirectory(swarms.get(swarm)?.collector),
    institutionKeys: async (swarm) => swarms.get(swarm)?.collector.institutionKeys() ?? new Map(),
    policies: (swarm) => swarms.get(swarm)?.collector.policies(),
    shards: (swarm) => swarms.get(swarm)?.collector.shards(),
    remote: (swarm) => swarms.get(swarm)?.collector.remote(),
    forkCheck: (swarm) => swarms.get(swarm)?.forks.result() ?? {},
    corruptSeats: (swarm) => swarms.get(swarm)?.corrupt.recent() ?? [],
    reports: (swarm) => reportsOf(swarms.get(swarm)),
    lastError: (swarm, identity) => lastErrorOf(swarms.get(swarm)?.collector, identity),
    async provideGenesis(swarm, identity, document) {
      const followed = swarms.get(swarm);
      return followed ? provideGenesis(followed, identity, document, clock) : notConnected;
    },
    async submit(swarm, transaction): Promise<CallResult> {
      const result = await swarms.get(swarm)?.governor.submit(transaction);
      return result ? toCallResult(result) : notConnected;
    },
    govern: (swarm, submissions) => govern(swarms.get(swarm), submissions),
    confirmDate: async (swarm, date) => swarms.get(swarm)?.collector.confirmDate(date) ?? notConnected,
    recordCommand: async (swarm, order) => swarms.get(swarm)?.collector.recordCommand(order) ?? notConnected,
    forget,
    async close() {
      for (const swarm of [...swarms.keys()]) forget(swarm);
      await Promise.all(closings);
    },
  };
}

async function provideGenesis(followed: SwarmClients, identity: string, document: Uint8Array, clock: Clock) {
  const { collector, provided } = followed;
  // A report from before the document was accepted does not show whether it took effect.
  const reportedAt = collector.report(identity)?.observedAt ?? 0;
  if (reportedAt <= (provided.get(identity) ?? Number.NEGATIVE_INFINITY)) return { kind: "done" } as const;
  const result = await collector.provideGenesis(identity, document);
  if (result.kind === "done") provided.set(identity, clock.wall());
  return result;
}

async function govern(followed: SwarmClients | undefined, submissions: readonly Submission[]) {
  const transactions = (await followed?.governor.relay(submissions)) ?? [];
  const known = followed?.collector.lightClient();
  const governance = known?.governance()?.governance;
  return { proven: known && governance && { governance, set: known.newest.set }, transactions };
}

function toCallResult(result: Awaited<ReturnType<GovernanceClient["submit"]>>): CallResult {
  switch (result.kind) {
    case "submitted":
      return { kind: "done" };
    case "no-authority":
    case "not-possible":
      return { kind: "refused", reason: result.message };
    case "other-epoch":
    case "unknown-chain":
    case "not-taken":
      return { kind: "failed", reason: result.message };
  }
}

const nameOf = (swarm: ObjectId) => swarm.slice(swarm.indexOf("/") + 1);

function provenDirectory(collector: ReportCollector | undefined) {
  const known = collector?.lightClient();
  const proven = known?.governance();
  if (!known || proven?.header.epoch !== known.newest.config.epoch) return undefined;
  return directoryOf({ chainId: known.chainId, set: known.newest.set, governance: proven.governance });
}

const reportsOf = (followed: SwarmClients | undefined) =>
  followed?.governor.withLocalOutcomes(followed.collector.reports()) ?? [];

function lastErrorOf(collector: ReportCollector | undefined, identity: string): string {
  const error = collector?.lastError(identity) ?? "";
  return error === untried ? "" : error;
}

const notConnected: CallResult = { kind: "failed", reason: "Its validators are not followed yet." };

function sourceOf({ prometheus }: SampleWatch): Pick<SamplerConfig, "source" | "sourceName"> {
  if (!prometheus) return { source: readEndpoints, sourceName: "" };
  const { url, namespace, route } = prometheus;
  return { source: prometheusSource(url, namespace, route), sourceName: `${namespace} ${url} ${route?.name ?? ""}` };
}

/**
 * Connections are unencrypted on the loopback address when the operator has no credentials, because validators use no
 * certificates there (validator/config.ts).
 */
function reportTarget({ identity, podUid, address, servername }: ValidatorTarget, secured: boolean): ReportTarget {
  const plain = !secured && /^(127\.|\[::1\])/.test(address);
  return plain
    ? { identity, podUid, url: `http://${address}` }
    : { identity, podUid, url: `https://${address}`, servername };
}
