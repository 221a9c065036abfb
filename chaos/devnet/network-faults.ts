/** Network faults: cuts, delays and limits on the links between validators (`devnet/links/`). */

import { parseDuration } from "../../cli/chaos/experiment/duration.ts";
import type { Fault } from "../../cli/chaos/experiment/steps.ts";
import { createMutex } from "../../lib/async/mutex.ts";
import { configMaps } from "../../operator/kube/kinds.ts";
import { apiVersionOf, isRecord, pathOf, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import {
  commonFields,
  type Devnet,
  findUnsupportedFields,
  type Inject,
  namesOf,
  type ValidateFault,
} from "./fault-types.ts";

const supportedFields = ["action", "direction", "target", "delay", "bandwidth", ...commonFields];
const deadlineMs = 10_000;
const { signal } = new AbortController();
/** Bytes a second by Chaos Mesh's units. */
const rates: Readonly<Record<string, number>> = { bps: 1, kbps: 2 ** 10, mbps: 2 ** 20, gbps: 2 ** 30 };

/** The fault as an entry of `docs/internals/devnet-cluster.md`; undefined when links do not support it. */
function impairmentOf({ spec }: Fault): string | undefined {
  switch (textAt(spec, "action")) {
    case "partition":
      return "cut";
    case "delay": {
      const ms = parseDuration(textAt(spec["delay"], "latency"));
      return ms === undefined ? undefined : `delay=${Math.round(ms)}ms`;
    }
    case "bandwidth": {
      const [, number, unit = ""] = /^(\d+)([a-z]+)$/.exec(textAt(spec["bandwidth"], "rate")) ?? [];
      const rate = Number(number) * (rates[unit] ?? Number.NaN);
      return rate >= 1 ? `rate=${rate}` : undefined;
    }
    default:
      return undefined;
  }
}

export const validateNetworkFault: ValidateFault = (fault) => {
  const { spec } = fault;
  const { delay } = spec;
  if (impairmentOf(fault) === undefined)
    return [`links of one machine have no ${textAt(spec, "action")} such as this, but partition, delay and bandwidth`];
  return [
    ...findUnsupportedFields(spec, supportedFields),
    ...(isRecord(delay) ? findUnsupportedFields(delay, ["latency"], "delay.") : []),
  ];
};

export function createNetworkInjector(devnet: Devnet): Inject {
  const applyImpairments = createImpairmentWriter(devnet);
  return async (fault, { pods, targets }) => {
    const impairment = impairmentOf(fault) ?? "";
    const direction = textAt(fault.spec, "direction") || "to";
    const pairs = pods.flatMap((pod) =>
      targets.filter((target) => target !== pod).map((target) => [pod.metadata.name, target.metadata.name] as const),
    );
    const outbound = direction === "from" ? [] : pairs.map(([from, to]) => `${from}.${to}`);
    const inbound = direction === "to" ? [] : pairs.map(([to, from]) => `${from}.${to}`);
    const end = await applyImpairments([...outbound, ...inbound].map((lane) => [lane, impairment]));
    const arrow = { to: "→", from: "←", both: "↔" }[direction] ?? "";
    return { description: `${impairment}: ${namesOf(pods)} ${arrow} ${namesOf(targets)}`, end };
  };
}

type Entries = readonly (readonly [lane: string, impairment: string])[];

/** Adds entries to the ConfigMap `<swarm>-links`, preserving those of concurrent faults and manual edits. */
function createImpairmentWriter({ api, namespace, swarm }: Devnet) {
  const name = `${swarm}-links`;
  const active = new Set<Entries>();
  // Writes are serialized, because each contains the entries of all current faults.
  const mutex = createMutex();

  async function write(changed: Entries): Promise<void> {
    const now = (lane: string) =>
      [...active]
        .flatMap((entries) => entries.filter(([each]) => each === lane).map(([, impairment]) => impairment))
        .join();
    // In a merge patch null removes an entry.
    const data = Object.fromEntries(changed.map(([lane]) => [lane, now(lane) || null]));
    const path = pathOf(configMaps, namespace, name);
    const patched = await api.request({
      ...{ method: "PATCH", path, signal, deadlineMs },
      body: { type: "application/merge-patch+json", value: { data } },
    });
    if (patched.kind === "ok") return;
    if (patched.failure.status !== 404) throw new Error(patched.failure.message);
    const value = { apiVersion: apiVersionOf(configMaps), kind: "ConfigMap", metadata: { name, namespace }, data };
    const body = { type: "application/json", value } as const;
    const made = await api.request({ method: "POST", path: pathOf(configMaps, namespace), body, signal, deadlineMs });
    if (made.kind === "failed") throw new Error(made.failure.message);
  }

  return async (entries: Entries): Promise<() => Promise<void>> => {
    active.add(entries);
    await mutex(() => write(entries));
    return async () => {
      active.delete(entries);
      await mutex(() => write(entries));
    };
  };
}
