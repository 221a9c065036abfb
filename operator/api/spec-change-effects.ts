/**
 * The parameter table: the effect of changing each field of the spec. An unlisted field has the class of its nearest
 * listed parent; a group is listed only if all its fields have the same class.
 */

import { isDeepStrictEqual } from "node:util";
import { parameterTable } from "../../protocol/consensus/parameters.ts";
import { isObject } from "./common.ts";
import { fieldOfParameter } from "./spec/consensus.ts";
import type { ValidatorSwarmSpec } from "./spec/spec.ts";

/**
 * Effect of a change. `live`: no validator restarts. `restart`: validators restart on their own volumes, one at a time
 * within the disruption budget, whatever `rollout.strategy` says. `rollout`: a new release is rolled out by that
 * strategy. `chain-governed`: a governance transaction, effective with an epoch. `immutable`: refused.
 */
export const changeClasses = ["live", "restart", "rollout", "chain-governed", "immutable"] as const;
export type ChangeClass = (typeof changeClasses)[number];

/** A field that differs between two specs. */
export interface Change {
  /** Path without positions: `regions[].weight`. */
  readonly field: string;
  readonly class: ChangeClass;
  /** A sentence that says what happens. */
  readonly reason: string;
}

type Row = readonly [field: string, takes: ChangeClass, reason: string];

const atStart = "Validators read it only when they start, so they restart one at a time.";
const ofPod = "A running pod cannot get it, so validators restart one at a time.";
const nextPods = "It counts whenever a pod is scheduled or its image is pulled. Running pods stay where they are.";
const metadata = "Running pods get it too.";
const resized = "Running pods are resized if the cluster and the node support it; others restart one at a time.";
const membership = "The validator set changes on chain, at most F power at a time.";
const ownObject = "The operator updates a Service or NetworkPolicy; no validator restarts.";
const restored = "Validators that still wait for their first state get it from there.";
const operatorOnly = "Only the operator uses it; no validator restarts.";

const rows: readonly Row[] = [
  ["image", "rollout", "The new release is rolled out as `rollout.strategy` says."],
  ["protocolVersion", "chain-governed", "Governance activates the new rules at a chosen height."],
  ["faultModel", "immutable", "The quorum of every signed block depends on it."],
  ["replicas", "chain-governed", membership],
  ["regions[].name", "chain-governed", membership],
  ["regions[].weight", "chain-governed", membership],
  ["regions[].role", "chain-governed", "Primary and Secondary are chain state. Audit moves the archiver."],
  ["regions[].zones", "chain-governed", "Residency is part of the validator set."],
  ["regions[].nodeSelector", "live", nextPods],
  ["regions[].affinity", "live", nextPods],
  ["regions[].tolerations", "live", nextPods],
  ["placement.surviveRegionLoss", "live", "The operator only checks the layout against it; no seat moves."],
  ["placement.topologyKey", "live", nextPods],
  ["genesis", "immutable", "The chain has started from it."],
  ["links", "restart", "Only `hub` can change, for a hub that was restored under another name."],
  ["authority.keySecretName", "live", "The operator signs with it from its next transaction on."],
  ["site", "live", "The operator publishes the site's addresses and authority on chain; no validator restarts."],
  ...parameterTable.map(
    ({ name, scope }): Row =>
      scope === "governed"
        ? [fieldOfParameter(name), "chain-governed", "It is chain state, equal on all members."]
        : [
            fieldOfParameter(name),
            "restart",
            "Each validator reads it from its configuration; validators may differ during the change.",
          ],
  ),
  ["consensus.advanced.gossip", "restart", atStart],
  ["consensus.coverage.requiredRegions", "chain-governed", "What settlement waits for is chain state."],
  ["rollout", "live", operatorOnly],
  ["canary.seats", "restart", "The pods of canary seats are replaced."],
  ...["image", "timeoutPolicy", "minTimeout", "tracingPercent"].map(
    (name): Row => [`canary.overrides.${name}`, "restart", "The pods of canary seats are replaced."],
  ),
  ["canary.overrides.logLevel", "live", "The canary seats change their level while they run."],
  ["canary.durationSeconds", "live", operatorOnly],
  ["canary.analysis", "live", operatorOnly],
  ["canary.description", "live", operatorOnly],
  ["outgoing.trustedAuthorities", "restart", ofPod],
  ["outgoing.proxy", "restart", atStart],
  ["outgoing.workloadIdentity", "restart", atStart],
  ["outgoing.kms.endpoint", "restart", atStart],
  ["outgoing.kms.validatorRoleArn", "restart", atStart],
  ["outgoing.kms.gatewayRoleArn", "live", "Gateways are replaced; no validator restarts."],
  ["outgoing.kms.archiverRoleArn", "live", "Archivers that use it restart; no validator does."],
  ["objectStores", "live", "Archivers that use a changed store restart, and the next checkpoint uses it."],
  ["checkpoints", "live", "It applies from the next checkpoint on."],
  ["archive", "live", "Archivers are Deployments of their own; no validator restarts."],
  ["restoreFrom.checkpoint", "live", restored],
  ["restoreFrom.objectStore", "live", restored],
  ["restoreFrom.manifest", "live", restored],
  ["restoreFrom.height", "live", restored],
  ["capacity.paymentsPerDay", "restart", atStart],
  ["capacity.duplicateWindowDays", "live", resized],
  ["storage.size", "live", "Volumes grow in place. A size that was not reached can be withdrawn."],
  [
    "storage.storageClassName",
    "live",
    "Seats move one at a time to new volumes, and the old ones are deleted. This waits for the end of a rollback window.",
  ],
  ["storage.retainPolicy", "live", operatorOnly],
  ["storage.wrappingKeySecretName", "immutable", "The volumes need its key. Rotate the key inside the Secret."],
  ["inheritedMetadata", "live", "Existing objects get it too; pods other than the validators' are replaced."],
  ["podTemplate.resources", "live", resized],
  ["podTemplate.nodeSelector", "live", nextPods],
  ["podTemplate.affinity", "live", nextPods],
  ["podTemplate.tolerations", "live", nextPods],
  ["podTemplate.labels", "live", metadata],
  ["podTemplate.annotations", "live", metadata],
  ["podTemplate.env", "restart", atStart],
  ["podTemplate.serviceAccountName", "restart", ofPod],
  ["podTemplate.priorityClassName", "restart", ofPod],
  ["podTemplate.terminationGracePeriodSeconds", "restart", ofPod],
  ["podTemplate.imagePullPolicy", "live", nextPods],
  ["podTemplate.topologySpreadConstraints", "live", nextPods],
  ["podTemplate.volumes", "restart", ofPod],
  ["podTemplate.sidecars", "restart", ofPod],
  ["imagePullSecrets", "live", nextPods],
  ["exposure.type", "live", ownObject],
  ["exposure.annotations", "live", ownObject],
  ["exposure.loadBalancerSourceRanges", "live", ownObject],
  ["exposure.loadBalancerClass", "live", "New load balancers get it; an existing one, once you delete its Service."],
  ["exposure.externalTrafficPolicy", "live", ownObject],
  ["exposure.port", "immutable", "Members connect to each other on this port."],
  ["exposure.announce", "live", "The operator publishes it on the chain; nothing restarts."],
  ["gateway", "live", "Gateways are a Deployment of their own; no validator restarts."],
  ["autoscaling", "live", operatorOnly],
  ["disruption", "live", operatorOnly],
  ["monitoring.logLevel", "live", "Validators, gateways and archivers change their level while they run."],
  ["monitoring.prometheus", "live", operatorOnly],
  ["monitoring.tracing", "restart", atStart],
  ["audit", "restart", atStart],
  ["tls.keyExchange", "restart", atStart],
  ["tls.issuerRef", "live", "Validators and gateways load the new certificate while they run."],
  ["tls.selfManaged", "live", "Validators and gateways load the new certificate while they run."],
  ["security.runAsUser", "restart", atStart],
  ["security.fsGroup", "restart", atStart],
  ["security.networkPolicy", "live", ownObject],
  ["paused", "live", operatorOnly],
  ["trialKeys", "live", "Keys that exist are kept, and a chain that has started gets no new ones."],
  ["hibernate", "live", "Pods stop, or start again on the same volumes; nothing else changes."],
];

/** The table, for documents and tests. */
export const parameterClasses: readonly Change[] = rows.map(([field, kind, reason]) => ({
  field,
  class: kind,
  reason,
}));

const byField = new Map(parameterClasses.map((row) => [row.field, row]));

/** The row that covers a field of the spec; undefined when no row does, and for a group of several classes. */
export function rowOf(field: string): Change | undefined {
  for (let path = field; path !== ""; path = path.replace(/(\[\]|\.?[^.[\]]+)$/, "")) {
    const row = byField.get(path);
    if (row) return row;
  }
  return undefined;
}

/** Whether a change affects only future pods, such as where they may run and who pulls their image. */
export const affectsOnlyNewPods = ({ reason }: Change): boolean => reason === nextPods;

/** Class of a field for the reference; "" for a group of several classes. */
export function classOf(field: string): ChangeClass | "" {
  return rowOf(field)?.class ?? "";
}

/** Every row that a change touches, once each, in the table's order. */
export function classifyChange(before: ValidatorSwarmSpec, now: ValidatorSwarmSpec): readonly Change[] {
  const fields = new Set(diffFields(before, now, ""));
  return parameterClasses.filter(({ field }) => [...fields].some((changed) => rowOf(changed)?.field === field));
}

/** Fields that identify the entries of lists, so that reordering a list changes no entry. */
export const entryKeys: Readonly<Record<string, string>> = {
  regions: "name",
};

function diffFields(before: unknown, now: unknown, path: string): readonly string[] {
  if (isDeepStrictEqual(before, now)) return [];
  if (byField.has(path)) return [path];
  if (Array.isArray(before) && Array.isArray(now)) return diffListEntries(before, now, path);
  if (isObject(before) && isObject(now)) {
    const names = new Set([...Object.keys(before), ...Object.keys(now)]);
    return [...names].flatMap((name) => diffFields(before[name], now[name], path === "" ? name : `${path}.${name}`));
  }
  // The group exists on one side only, so each of its fields was added or removed.
  return [before, now].flatMap((side) =>
    isObject(side) ? Object.keys(side).flatMap((name) => diffFields(side[name], undefined, `${path}.${name}`)) : [],
  );
}

function diffListEntries(before: readonly unknown[], now: readonly unknown[], path: string): readonly string[] {
  const key = entryKeys[path] ?? "";
  const named = (entries: readonly unknown[]) =>
    new Map(entries.filter(isObject).map((entry): [unknown, Readonly<Record<string, unknown>>] => [entry[key], entry]));
  const old = named(before);
  const next = named(now);
  const order = isDeepStrictEqual([...old.keys()], [...next.keys()]) ? [] : [`${path}[].${key}`];
  return [
    ...order,
    ...[...next].flatMap(([name, entry]) => {
      const earlier = old.get(name);
      return earlier ? diffFields(earlier, entry, `${path}[]`) : [];
    }),
  ];
}
