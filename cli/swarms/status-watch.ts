/** `swarm status --watch`: shows the status again whenever it changes. */
import { sleep, systemClock } from "../../operator/kube/clock.ts";
import { extensionKinds, pods, validatorSwarms } from "../../operator/kube/kinds.ts";
import { startListWatch } from "../../operator/kube/list-watch.ts";
import { instanceLabel } from "../cluster/pods.ts";
import type { ClusterAccess } from "../cluster/select-api-server.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { type LiveMetrics, scrapeValidators } from "./live-metrics.ts";
import { statusLines } from "./status-format.ts";
import { buildSwarmReports } from "./status-report.ts";
import { createOutageReporter } from "./wait-helpers.ts";

/** Interval between requests for heights, ms; the API server reports everything else. */
const scrapeIntervalMs = 2_000;
/** Changes within this time are shown together, ms. */
const debounceMs = 100;

/**
 * Shows the status until it is interrupted, or until the named swarm is gone; the caller has checked that it exists.
 * `listable` says what else may be listed.
 */
export async function watchStatus(
  cluster: ClusterAccess,
  name: string | undefined,
  listable: { readonly pods: boolean; readonly extensions: boolean },
  output: Output,
): Promise<ExitCode> {
  const stop = new AbortController();
  const { promise: gone, resolve: end } = Promise.withResolvers<void>();
  let live: ReadonlyMap<string, LiveMetrics> = new Map();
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
      cancel = systemClock.after(debounceMs, show);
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
    onObservation: createOutageReporter(cluster, output),
  });
  const owned = listable.pods
    ? startListWatch({ ...common, selection: { kind: pods, namespace: cluster.namespace, labelSelector: label } })
    : undefined;
  const ownPods = () => owned?.store.list() ?? [];
  const extensions = (listable.extensions ? extensionKinds : []).map((kind) =>
    startListWatch({ ...common, selection: { kind, namespace: cluster.namespace } }),
  );
  const allExtensions = () => (listable.extensions ? extensions.flatMap(({ store }) => store.list()) : undefined);

  function show(): void {
    pending = false;
    const found = swarms.store.list().filter(({ metadata }) => name === undefined || metadata.name === name);
    if (name !== undefined && found.length === 0) return end();
    const reports = buildSwarmReports(found, ownPods(), live, allExtensions());
    const text = output.json ? JSON.stringify(reports) : statusLines(reports, name, cluster).join("\n");
    if (text === shown) return;
    shown = text;
    if (output.json) writeJson(output, { swarms: reports });
    else output.redraw(text);
  }

  async function pollValidators(swarm: string): Promise<void> {
    while (!stop.signal.aborted) {
      await sleep(systemClock, scrapeIntervalMs, stop.signal);
      live = await scrapeValidators(cluster, swarm, ownPods());
      if (!stop.signal.aborted) show();
    }
  }

  await Promise.all([swarms.synced, owned?.synced, ...extensions.map(({ synced }) => synced)]);
  if (name !== undefined) live = await scrapeValidators(cluster, name, ownPods());
  begun = true;
  show();
  const polling = name === undefined ? undefined : pollValidators(name);
  await gone;
  cancel();
  stop.abort();
  await Promise.all([swarms.done, owned?.done, ...extensions.map(({ done }) => done), polling]);
  return output.fail(exitCodes.notFound, `Swarm ${name} was deleted.`);
}
