/** `swarm status --watch`: shows the status again whenever it changes. */
import { pause, systemClock } from "../../operator/kube/clock.ts";
import { pods, validatorSwarms } from "../../operator/kube/kinds.ts";
import { startListWatch } from "../../operator/kube/list-watch.ts";
import type { ClusterAccess } from "../cluster/cluster.ts";
import { type ExitCode, exitCodes } from "../output/exit.ts";
import { type Output, writeJson } from "../output/output.ts";
import { sayTrouble } from "./follow.ts";
import { askValidators, type LiveFigures } from "./live.ts";
import { instanceLabel, reportAll } from "./report.ts";
import { statusLines } from "./tree.ts";

/** Interval between requests for heights, ms; the API server reports everything else. */
const liveMs = 2_000;
/** Changes within this time are shown together, ms. */
const gatherMs = 100;

/**
 * Shows the status until it is interrupted, or until the named swarm is gone; the caller has checked that it exists.
 * `withPods` says whether pods may be listed.
 */
export async function watchStatus(
  cluster: ClusterAccess,
  name: string | undefined,
  withPods: boolean,
  output: Output,
): Promise<ExitCode> {
  const stop = new AbortController();
  const { promise: gone, resolve: end } = Promise.withResolvers<void>();
  let live: ReadonlyMap<string, LiveFigures> = new Map();
  let shown = "";
  let cancel = () => {};
  /** The first output waits for the complete lists and the validators' answers. */
  let begun = false;
  let pending = false;

  const common = {
    api: cluster.api,
    clock: systemClock,
    random: Math.random,
    signal: stop.signal,
    onChange: () => {
      if (!begun || pending) return;
      pending = true;
      cancel = systemClock.after(gatherMs, show);
    },
  };
  const label = name === undefined ? instanceLabel : `${instanceLabel}=${name}`;
  const swarms = startListWatch({
    ...common,
    selection: {
      kind: validatorSwarms,
      namespace: cluster.namespace,
      ...(name === undefined ? {} : { fieldSelector: `metadata.name=${name}` }),
    },
    onObservation: sayTrouble(cluster, output),
  });
  const owned = withPods
    ? startListWatch({ ...common, selection: { kind: pods, namespace: cluster.namespace, labelSelector: label } })
    : undefined;
  const ownPods = () => owned?.store.list() ?? [];

  function show(): void {
    pending = false;
    const found = swarms.store.list().filter(({ metadata }) => name === undefined || metadata.name === name);
    if (name !== undefined && found.length === 0) return end();
    const reports = reportAll(found, ownPods(), live);
    const text = output.json ? JSON.stringify(reports) : statusLines(reports, name, cluster).join("\n");
    if (text === shown) return;
    shown = text;
    if (output.json) writeJson(output, { swarms: reports });
    else output.picture(text);
  }

  async function keepAsking(swarm: string): Promise<void> {
    while (!stop.signal.aborted) {
      await pause(systemClock, liveMs, stop.signal);
      live = await askValidators(cluster, swarm, ownPods());
      if (!stop.signal.aborted) show();
    }
  }

  await Promise.all([swarms.synced, owned?.synced]);
  if (name !== undefined) live = await askValidators(cluster, name, ownPods());
  begun = true;
  show();
  const asking = name === undefined ? undefined : keepAsking(name);
  await gone;
  cancel();
  stop.abort();
  await Promise.all([swarms.done, owned?.done, asking]);
  output.error(`Swarm ${name} was deleted.`);
  return exitCodes.notFound;
}
